import { watch } from "node:fs";
import { open, readlink } from "node:fs/promises";
import { dirname, resolve } from "node:path";
import {
  type Clock,
  decodeTyped,
  errorCode,
  type Logger,
  SerialQueue,
  type Service,
  SingleTimer,
  Subscriptions,
} from "@pi-controller/runtime";

export interface WatchedFileComponents {
  readonly clock: Clock;
  readonly logger: Logger;
}

export interface WatchedFileOptions {
  readonly name: string;
  /** Path of the file; it need not exist, which is the same as an empty one. */
  readonly file: string;
  /** From a change until the file is read, so that a writer who has emptied it can finish. */
  readonly delayMs: number;
  /** Anything beyond this is ignored. */
  readonly maxBytes: number;
  /** Called with the text whenever it has changed, and at the start unless it is empty. Must not throw. */
  readonly onText: (text: string) => void;
}

/** A text file through which another process controls this one. */
export interface WatchedFile extends Service {
  /** Reads the file immediately, so that its contents apply from the start. */
  start(): Promise<void>;
  /** Reads the file and calls `onText` if it changed. Never throws: a read error is logged and changes nothing. */
  look(): Promise<void>;
}

export function watchedFile(
  { clock, logger }: WatchedFileComponents,
  { name, file, delayMs, maxBytes, onText }: WatchedFileOptions,
): WatchedFile {
  // Serializes reads, so that an older one cannot override a newer one.
  const queue = new SerialQueue();
  const watchers = new Subscriptions();
  const nextLook = new SingleTimer(clock, () => void watchAndLook());
  let isRunning = false;
  let known = "";

  const look = () =>
    queue.always(async () => {
      const text = await read();
      if (text === undefined || text === known) return;
      known = text;
      onText(text);
    });

  /** Stops watching until then, because the databases in the same directory would report each of their writes. */
  function lookSoon(): void {
    watchers.end();
    nextLook.ensure(delayMs);
  }

  async function watchAndLook(): Promise<void> {
    const target = resolve(dirname(file), await readlink(file).catch(() => resolve(file)));
    if (!isRunning) return;
    try {
      // A watch of the file itself would miss its creation, and end when an editor replaces it.
      for (const directory of new Set([dirname(file), dirname(target)])) {
        const watcher = watch(directory, { persistent: false }, lookSoon).on("error", lookSoon);
        watchers.add(() => watcher.close());
      }
    } catch {
      // The directory is missing, or the system has no watches left. Poll until that changes.
      lookSoon();
    }
    await look();
  }

  async function read(): Promise<string | undefined> {
    try {
      await using handle = await open(file, "r");
      const { buffer, bytesRead } = await handle.read(Buffer.alloc(maxBytes), 0, maxBytes, 0);
      return decodeTyped(buffer.subarray(0, bytesRead));
    } catch (error) {
      if (errorCode(error) === "ENOENT") return "";
      logger.debug({ error, file }, "Failed to read a simulated board's file");
      return undefined;
    }
  }

  return {
    name,
    look,
    async start() {
      isRunning = true;
      known = "";
      await watchAndLook();
    },
    /** The last contents remain in effect. */
    async stop() {
      isRunning = false;
      watchers.end();
      nextLook.cancel();
    },
  };
}
