import {
  decodeTyped,
  errorMessage,
  MAX_TYPED_FILE_BYTES,
  readLimitedFile,
  withinLimit,
} from "@pi-controller/runtime";
import type { Terminal } from "./terminal.ts";
import { UsageError } from "./usage-error.ts";

type Input = Pick<Terminal, "readInput">;

/** Reads a file that a person wrote, in any encoding that common editors use. @throws UsageError, also if it is too large */
export async function readTextFile(path: string, maxBytes = MAX_TYPED_FILE_BYTES): Promise<string> {
  try {
    return decodeTyped(await readLimitedFile(path, maxBytes));
  } catch (error) {
    throw unreadableFile(path, error);
  }
}

/** Like `readTextFile`, but `-` stands for standard input. */
export async function readText(path: string, input: Input, maxBytes = MAX_TYPED_FILE_BYTES): Promise<string> {
  return decodeTyped(await readBytes(path, input, maxBytes));
}

/** @param path `-` for standard input @throws UsageError if it cannot be read, or has more than `maxBytes` */
export async function readBytes(path: string, input: Input, maxBytes: number): Promise<Uint8Array> {
  try {
    return path === "-"
      ? withinLimit(await input.readInput(maxBytes), maxBytes)
      : await readLimitedFile(path, maxBytes);
  } catch (error) {
    throw unreadableFile(path === "-" ? "standard input" : path, error);
  }
}

export function unreadableFile(path: string, cause: unknown): UsageError {
  return new UsageError(`Cannot read ${path}: ${errorMessage(cause)}`, { cause });
}
