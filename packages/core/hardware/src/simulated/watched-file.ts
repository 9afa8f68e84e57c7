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
  /** All that is read of the file. */
  readonly maxBytes: number;
  /** Called with the text whenever it has changed, and at the start unless it is empty. Must not throw. */
  readonly onText: (text: string) => void;
}

/** A text file by which somebody outside the process tells it something, looked at again and again. */
export interface WatchedFile extends Service {
  /** Looks at once, so that what the file says holds from the start. */
  start(): Promise<void>;
  /** Reads the file, and tells its text when that has changed. Never throws: a file that cannot be read is told, and changes nothing. */
  look(): Promise<void>;
}

export function watchedFile(
  { clock, logger }: WatchedFileComponents,
  { name, file, intervalMs, maxBytes, onText }: WatchedFileOptions,
): WatchedFile {
  // One look after the other: what was read earlier must not count later.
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
      logger.debug({ error, file }, "The file of a simulated board cannot be read");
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
    /** What the file said last goes on to hold. */
    stop: async () => timer?.cancel(),
  };
}
