import type { Gossip, Network } from "@pi-controller/mesh";
import type { Clock, Logger, Random, Unsubscribe } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";

/** A file as everybody names it: by what is in it. */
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

/** What a file that is added has to be. */
export interface ExpectedFile {
  readonly sha256?: string | undefined;
  /** Of the whole file, where that is known: then room is checked before anything is written. */
  readonly bytes?: number | undefined;
  readonly maxBytes: number;
}

/** The disk that the files are on. */
export interface FileRoom {
  /** How much more can be stored; some of the disk is always left to others. */
  readonly freeBytes: number;
  /** What the files take now, those that are still coming included. */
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

/** No file is larger. */
export const MAX_FILE_BYTES = 8 * 1024 ** 3;

/** Large files of this node, each under its SHA-256, and the way to those of other nodes. */
export interface FileStore {
  has(sha256: string): boolean;
  /** Where a file lies, to be read only. It was whole when it was stored; `fetch` looks again. @throws MeshError NOT_FOUND */
  pathOf(sha256: string): string;
  /** Oldest first. */
  list(): readonly StoredFile[];
  /** Nodes that say they have a file, this one included; alive ones first. */
  holders(sha256: string): readonly NodeId[];
  /**
   * Stores what comes, hashed on the way; nothing of it is kept when it fails or is not what was expected.
   *
   * @throws MeshError INVALID_ARGUMENT (another hash or size, too long), RESOURCE_EXHAUSTED (disk full),
   *   FAILED_PRECONDITION (disk cannot be written), CANCELLED; what `content` throws
   */
  add(
    content: AsyncIterable<Uint8Array>,
    expected: ExpectedFile,
    options: TransferOptions,
  ): Promise<StoredFile>;
  /**
   * Has a file here, whole, from whichever nodes have it. Goes on where it broke off, with other nodes too. A copy that
   * is here already is read again, and replaced when it is damaged.
   *
   * @returns its path, as `pathOf`
   * @throws MeshError NOT_FOUND when nobody within reach has it, UNAVAILABLE when all who have it fell silent,
   *   DATA_LOSS when every copy is damaged, RESOURCE_EXHAUSTED, FAILED_PRECONDITION, CANCELLED
   */
  fetch(file: StoredFile, options: TransferOptions): Promise<string>;
  /**
   * What is in a file, to be read once, from here or as it comes from other nodes: this one's disk takes none of it. Each piece was
   * checked, and the last one comes only when the whole is right.
   *
   * @throws MeshError as `fetch`, but for what a full or broken disk does
   */
  read(file: StoredFile, options: Pick<TransferOptions, "signal">): AsyncIterable<Uint8Array>;
  /** Takes a file off this node's disk; no error when it is not there. */
  remove(sha256: string): Promise<void>;
  room(): Promise<FileRoom>;
  /** Has `trim` leave alone what a feature needs, no matter who calls it. */
  keep(isNeeded: (file: StoredFile) => boolean): Unsubscribe;
  /**
   * Removes the oldest of the files that nobody needs, until these take at most `maxBytes`.
   *
   * @returns those that were removed
   */
  trim(maxBytes: number, isNeeded: (file: StoredFile) => boolean): Promise<readonly StoredFile[]>;
}

const INTERVAL_MS = 250;

/** Tells of progress a few times a second at most. */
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
