import { abortable, type Service, Subscriptions, type Unsubscribe } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import { diskError } from "./disk-error.ts";
import { Download } from "./download.ts";
import { FileDirectory, missing } from "./file-directory.ts";
import { serveFiles } from "./file-server.ts";
import {
  type ExpectedFile,
  type FileRoom,
  type FileStore,
  type MeshFileStoreComponents,
  progressOf,
  type StoredFile,
  type TransferOptions,
  throwIfCancelled,
} from "./file-store.ts";
import { fileHolders, type Holders } from "./holders.ts";
import { pieceCount } from "./pieces.ts";

export interface MeshFileStoreOptions {
  /** The directory, which nothing else uses. */
  readonly path: string;
  readonly bootEpoch: number;
  /** Disk space that the store always leaves free. */
  readonly reservedBytes?: number;
}

/** A running download, and the callers that wait for it. */
interface Transfer {
  readonly download: Download;
  readonly done: Promise<void>;
  readonly cancel: AbortController;
  readonly listeners: Set<(doneBytes: number) => void>;
}

/** Creates this node's store of large files, which it serves to other members and fetches from them. */
export function meshFileStore(
  components: MeshFileStoreComponents,
  options: MeshFileStoreOptions,
): FileStore & Service {
  return new MeshFileStore(components, options);
}

class MeshFileStore implements FileStore, Service {
  readonly name = "large files";
  readonly #components: MeshFileStoreComponents;
  readonly #directory: FileDirectory;
  readonly #holders: Holders;
  /** By the file's SHA-256. */
  readonly #transfers = new Map<string, Transfer>();
  /** Predicates that protect files from `trim`. */
  readonly #needs = new Set<(file: StoredFile) => boolean>();
  readonly #subscriptions = new Subscriptions();

  constructor(components: MeshFileStoreComponents, options: MeshFileStoreOptions) {
    this.#components = components;
    this.#directory = new FileDirectory({ ...components, onLost: () => this.#holders.announce() }, options);
    this.#holders = fileHolders({ ...components, own: () => this.#directory.list() }, options.bootEpoch);
  }

  has(sha256: string): boolean {
    return this.#directory.get(sha256) !== undefined;
  }

  list(): readonly StoredFile[] {
    return this.#directory.list();
  }

  room(): Promise<FileRoom> {
    return this.#directory.room();
  }

  holders(sha256: string): readonly NodeId[] {
    return [...(this.has(sha256) ? [this.#components.network.self] : []), ...this.#holders.of(sha256)];
  }

  async start(): Promise<void> {
    await this.#directory.open();
    const coming = (sha256: string) => this.#transfers.get(sha256)?.download.coming();
    this.#subscriptions.add(...serveFiles({ ...this.#components, directory: this.#directory, coming }));
    this.#holders.start(this.#subscriptions);
    if (this.#directory.list().length > 0) this.#holders.announce();
  }

  async stop(): Promise<void> {
    this.#subscriptions.end();
    this.#directory.close();
    const ending = [...this.#transfers.values()];
    for (const { cancel } of ending) cancel.abort(new MeshError("CANCELLED", "This peer is shutting down"));
    await Promise.allSettled(ending.map(({ done }) => done));
  }

  async add(
    content: AsyncIterable<Uint8Array>,
    expected: ExpectedFile,
    transfer: TransferOptions,
  ): Promise<StoredFile> {
    const file = await this.#directory.add(content, expected, transfer);
    this.#holders.announce();
    return file;
  }

  async fetch(file: StoredFile, { onProgress, signal }: TransferOptions): Promise<string> {
    throwIfCancelled(signal);
    if (!(await this.#directory.check(file.sha256, signal))) {
      await this.#awaitTransfer(file, progressOf(this.#components.clock, onProgress), signal);
    }
    return this.pathOf(file.sha256);
  }

  async *read(file: StoredFile, { signal }: Pick<TransferOptions, "signal">): AsyncIterable<Uint8Array> {
    const { bytes, sha256 } = file;
    if (this.#directory.get(sha256)?.bytes !== bytes) {
      yield* this.#createDownload(file).read(signal);
      return;
    }
    for (let piece = 0; piece < pieceCount(bytes); piece++) {
      throwIfCancelled(signal);
      yield await this.#directory.read(sha256, piece);
    }
  }

  keep(isNeeded: (file: StoredFile) => boolean): Unsubscribe {
    // Wrapped, because two features may pass the same function.
    const need = (file: StoredFile) => isNeeded(file);
    this.#needs.add(need);
    return () => void this.#needs.delete(need);
  }

  async trim(maxBytes: number, isNeeded: (file: StoredFile) => boolean): Promise<readonly StoredFile[]> {
    const others = this.#directory
      .list()
      .filter((file) => ![isNeeded, ...this.#needs].some((need) => need(file)));
    let bytes = others.reduce((sum, file) => sum + file.bytes, 0);
    const removed: StoredFile[] = [];
    for (const file of others) {
      if (bytes <= maxBytes) break;
      await this.remove(file.sha256);
      bytes -= file.bytes;
      removed.push(file);
    }
    return removed;
  }

  pathOf(sha256: string): string {
    if (!this.has(sha256)) throw missing(sha256);
    return this.#directory.pathOf(sha256);
  }

  async remove(sha256: string): Promise<void> {
    await this.#directory.remove(sha256);
    this.#holders.announce();
  }

  /** Callers share one transfer per file. It is cancelled when the last of them stops waiting. */
  async #awaitTransfer(
    file: StoredFile,
    onProgress: (doneBytes: number) => void,
    signal: AbortSignal,
  ): Promise<void> {
    const transfer = this.#transfers.get(file.sha256) ?? this.#startTransfer(file);
    // Wrapped, because the same listener may wait twice.
    const listener = (doneBytes: number) => onProgress(doneBytes);
    transfer.listeners.add(listener);
    try {
      await abortable(transfer.done, signal);
    } catch (error) {
      throwIfCancelled(signal);
      throw error;
    } finally {
      transfer.listeners.delete(listener);
      if (transfer.listeners.size === 0) {
        this.#transfers.delete(file.sha256);
        transfer.cancel.abort();
      }
    }
  }

  #startTransfer(file: StoredFile): Transfer {
    const listeners = new Set<(doneBytes: number) => void>();
    const cancel = new AbortController();
    const download = this.#createDownload(file, (doneBytes) => {
      for (const listener of listeners) listener(doneBytes);
    });
    const done = download.run(cancel.signal).then(
      () => this.#holders.announce(),
      (error: unknown) => {
        throw diskError(error);
      },
    );
    // Avoids an unhandled rejection when no caller waits any more.
    done.catch(() => {});
    const transfer = { download, done, cancel, listeners };
    this.#transfers.set(file.sha256, transfer);
    return transfer;
  }

  #createDownload(file: StoredFile, onProgress: (doneBytes: number) => void = () => {}): Download {
    return new Download(
      { ...this.#components, directory: this.#directory, holders: this.#holders },
      file,
      onProgress,
    );
  }
}
