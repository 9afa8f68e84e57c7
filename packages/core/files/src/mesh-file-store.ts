import { abortable, type Service, Subscriptions } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { diskError } from "./disk-error.ts";
import { type Download, fileDownload } from "./download.ts";
import { FileDirectory, missing } from "./file-directory.ts";
import { serveFiles } from "./file-server.ts";
import {
  type FileStore,
  type MeshFileStoreComponents,
  progressOf,
  type StoredFile,
  throwIfCancelled,
} from "./file-store.ts";
import { fileHolders } from "./holders.ts";
import { pieceCount } from "./pieces.ts";

export interface MeshFileStoreOptions {
  /** The directory, which nothing else uses. */
  readonly path: string;
  readonly bootEpoch: number;
  /** Of the disk, always left to others. */
  readonly reservedBytes?: number;
}

/** A transfer, and all who wait for it. */
interface Transfer {
  readonly download: Download;
  readonly done: Promise<void>;
  readonly cancel: AbortController;
  readonly listeners: Set<(doneBytes: number) => void>;
}

/** The files of this node, given to and taken from other members. */
export function meshFileStore(
  components: MeshFileStoreComponents,
  options: MeshFileStoreOptions,
): FileStore & Service {
  const directory: FileDirectory = new FileDirectory(
    { ...components, onLost: () => holders.announce() },
    options,
  );
  const holders = fileHolders({ ...components, own: () => directory.list() }, options.bootEpoch);
  const transfers = new Map<string, Transfer>();
  const needs = new Set<(file: StoredFile) => boolean>();
  const subscriptions = new Subscriptions();
  const has = (sha256: string) => directory.get(sha256) !== undefined;
  return {
    name: "large files",
    has,
    pathOf,
    remove,
    list: () => directory.list(),
    room: () => directory.room(),
    holders: (sha256) => [...(has(sha256) ? [components.network.self] : []), ...holders.of(sha256)],

    async start() {
      await directory.open();
      const coming = (sha256: string) => transfers.get(sha256)?.download.coming();
      subscriptions.add(...serveFiles({ ...components, directory, coming }));
      holders.start(subscriptions);
      if (directory.list().length > 0) holders.announce();
    },

    async stop() {
      subscriptions.end();
      directory.close();
      const ending = [...transfers.values()];
      for (const { cancel } of ending) cancel.abort(new MeshError("CANCELLED", "The peer stops"));
      await Promise.allSettled(ending.map(({ done }) => done));
    },

    async add(content, expected, transfer) {
      const file = await directory.add(content, expected, transfer);
      holders.announce();
      return file;
    },

    async fetch(file, { onProgress, signal }) {
      throwIfCancelled(signal);
      if (!(await directory.check(file.sha256, signal))) {
        await transferHere(file, progressOf(components.clock, onProgress), signal);
      }
      return pathOf(file.sha256);
    },

    async *read(file, { signal }) {
      const { bytes, sha256 } = file;
      if (directory.get(sha256)?.bytes !== bytes) {
        yield* downloadOf(file).read(signal);
        return;
      }
      for (let piece = 0; piece < pieceCount(bytes); piece++) {
        throwIfCancelled(signal);
        yield await directory.read(sha256, piece);
      }
    },

    keep(isNeeded) {
      // Its own function each time: two features may bring the same.
      const need = (file: StoredFile) => isNeeded(file);
      needs.add(need);
      return () => void needs.delete(need);
    },

    async trim(maxBytes, isNeeded) {
      const others = directory.list().filter((file) => ![isNeeded, ...needs].some((need) => need(file)));
      let bytes = others.reduce((sum, file) => sum + file.bytes, 0);
      const removed: StoredFile[] = [];
      for (const file of others) {
        if (bytes <= maxBytes) break;
        await remove(file.sha256);
        bytes -= file.bytes;
        removed.push(file);
      }
      return removed;
    },
  };

  function pathOf(sha256: string): string {
    if (!has(sha256)) throw missing(sha256);
    return directory.pathOf(sha256);
  }

  async function remove(sha256: string): Promise<void> {
    await directory.remove(sha256);
    holders.announce();
  }

  /** One transfer a file, however many wait for it; it ends when nobody does any more. */
  async function transferHere(
    file: StoredFile,
    onProgress: (doneBytes: number) => void,
    signal: AbortSignal,
  ): Promise<void> {
    const transfer = transfers.get(file.sha256) ?? begin(file);
    // Its own function each time: the same listener may wait twice.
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
        transfers.delete(file.sha256);
        transfer.cancel.abort();
      }
    }
  }

  function begin(file: StoredFile): Transfer {
    const listeners = new Set<(doneBytes: number) => void>();
    const cancel = new AbortController();
    const download = downloadOf(file, (doneBytes) => {
      for (const listener of listeners) listener(doneBytes);
    });
    const done = download.run(cancel.signal).then(
      () => holders.announce(),
      (error: unknown) => {
        throw diskError(error);
      },
    );
    // Also when nobody waits any more.
    done.catch(() => {});
    const transfer = { download, done, cancel, listeners };
    transfers.set(file.sha256, transfer);
    return transfer;
  }

  function downloadOf(file: StoredFile, onProgress: (doneBytes: number) => void = () => {}): Download {
    return fileDownload({ ...components, directory, holders }, file, onProgress);
  }
}
