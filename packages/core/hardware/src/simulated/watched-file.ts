import { open } from "node:fs/promises";
import {
  type Clock,
  decodeTyped,
  errorCode,
  type Logger,
  repeat,
  SerialQueue,
  type Service,
  type Timer,
} from "@pi-controller/runtime";

export interface WatchedFileComponents {
  readonly clock: Clock;
  readonly logger: Logger;
}

export interface WatchedFileOptions {
  readonly name: string;
  /** Path of the file; it need not exist, which is the same as an empty one. */
  readonly file: string;
  readonly intervalMs: number;
  /** Anything beyond this is ignored. */
  readonly maxBytes: number;
  /** Called with the text whenever it has changed, and at the start unless it is empty. Must not throw. */
  readonly onText: (text: string) => void;
}

/** A polled text file through which another process controls this one. */
export interface WatchedFile extends Service {
  /** Reads the file immediately, so that its contents apply from the start. */
  start(): Promise<void>;
  /** Reads the file and calls `onText` if it changed. Never throws: a read error is logged and changes nothing. */
  look(): Promise<void>;
}

export function watchedFile(
  { clock, logger }: WatchedFileComponents,
  { name, file, intervalMs, maxBytes, onText }: WatchedFileOptions,
): WatchedFile {
  // Serializes reads, so that an older one cannot override a newer one.
  const queue = new SerialQueue();
  let timer: Timer | undefined;
  let known = "";

  const look = () =>
    queue.always(async () => {
      const text = await read();
      if (text === undefined || text === known) return;
      known = text;
      onText(text);
    });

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
      timer?.cancel();
      known = "";
      await look();
      timer = repeat(clock, intervalMs, look, () => {});
    },
    /** The last contents remain in effect. */
    stop: async () => timer?.cancel(),
  };
}
