import type { Gossip, Network } from "@pi-controller/mesh";
import type { Clock, Logger, Random, Unsubscribe } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";

/** A file, identified by its contents. */
export interface StoredFile {
  /** Hexadecimal. */
  readonly sha256: string;
  readonly bytes: number;
}

export interface TransferOptions {
  readonly signal: AbortSignal;
  /** Called a few times a second at most. */
  readonly onProgress?: (doneBytes: number) => void;
}

/** Constraints that a file must meet to be added to the store. */
export interface ExpectedFile {
  readonly sha256?: string | undefined;
  /** The total size, if known. Free space is then checked before anything is written. */
  readonly bytes?: number | undefined;
  readonly maxBytes: number;
}

/** Space on the disk that holds the files. */
export interface FileRoom {
  /** How much more can be stored. Some of the disk is always reserved for other uses. */
  readonly freeBytes: number;
  /** The size of all files, including incomplete ones. */
  readonly usedBytes: number;
}

export interface MeshFileStoreComponents {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly random: Random;
  readonly network: Pick<Network, "self" | "request" | "handle" | "observe">;
  readonly gossip: Gossip;
  readonly isMember: (node: NodeId) => boolean;
  readonly isAlive: (node: NodeId) => boolean;
}

export const MAX_FILE_BYTES = 8 * 1024 ** 3;

/** This node's large files, addressed by SHA-256, and access to those of other nodes. */
export interface FileStore {
  has(sha256: string): boolean;
  /**
   * The path of a file, for reading only. It was verified when stored; `fetch` verifies it again. @throws MeshError
   * NOT_FOUND
   */
  pathOf(sha256: string): string;
  /** Oldest first. */
  list(): readonly StoredFile[];
  /** The nodes that claim to have a file, including this one; live ones first. */
  holders(sha256: string): readonly NodeId[];
  /**
   * Stores a stream while hashing it. Nothing is kept if it fails or does not match what was expected.
   *
   * @throws MeshError INVALID_ARGUMENT (wrong hash or size, or too large), RESOURCE_EXHAUSTED (disk full),
   *   FAILED_PRECONDITION (disk not writable), CANCELLED; or the error of `content`
   */
  add(
    content: AsyncIterable<Uint8Array>,
    expected: ExpectedFile,
    options: TransferOptions,
  ): Promise<StoredFile>;
  /**
   * Downloads a file from the nodes that have it, resuming an interrupted download. An existing local copy is verified, and
   * replaced if it is damaged.
   *
   * @returns its path, like `pathOf`
   * @throws MeshError NOT_FOUND when no reachable node has it, UNAVAILABLE when all its holders stopped answering, DATA_LOSS
   *   when every copy is damaged, RESOURCE_EXHAUSTED, FAILED_PRECONDITION, CANCELLED
   */
  fetch(file: StoredFile, options: TransferOptions): Promise<string>;
  /**
   * Streams a file once, from this node or from others, without storing it. Each chunk is verified, and the last one is
   * withheld until the whole file is.
   *
   * @throws MeshError like `fetch`, except for disk errors
   */
  read(file: StoredFile, options: Pick<TransferOptions, "signal">): AsyncIterable<Uint8Array>;
  /** Removes a file from this node, if it exists. */
  remove(sha256: string): Promise<void>;
  room(): Promise<FileRoom>;
  /** Protects the files that a feature needs from `trim`, whoever calls that. */
  keep(isNeeded: (file: StoredFile) => boolean): Unsubscribe;
  /**
   * Removes the oldest unprotected files until the rest of them take at most `maxBytes`.
   *
   * @returns the removed files
   */
  trim(maxBytes: number, isNeeded: (file: StoredFile) => boolean): Promise<readonly StoredFile[]>;
}

const INTERVAL_MS = 250;

/** Reports progress, a few times a second at most. */
export function progressOf(
  clock: Clock,
  onProgress: ((doneBytes: number) => void) | undefined,
): (doneBytes: number) => void {
  let toldAtMs = Number.NEGATIVE_INFINITY;
  return (doneBytes) => {
    if (onProgress === undefined || clock.monotonic() - toldAtMs < INTERVAL_MS) return;
    toldAtMs = clock.monotonic();
    onProgress(doneBytes);
  };
}

export function throwIfCancelled(signal: AbortSignal): void {
  if (signal.aborted) {
    throw new MeshError("CANCELLED", "The transfer was cancelled", { cause: signal.reason });
  }
}
