import { homedir } from "node:os";
import { dirname, isAbsolute, join } from "node:path";
import {
  decodeTextFile,
  errorMessage,
  MAX_TYPED_FILE_BYTES,
  readLimitedFile,
  withinLimit,
} from "@pi-controller/runtime";
import type { Terminal } from "./terminal.ts";
import { UsageError } from "./usage-error.ts";

type Input = Pick<Terminal, "readInput">;

/** Reads a file that a person wrote. @throws UsageError, also if it is empty, binary or too large */
export async function readTextFile(path: string, maxBytes = MAX_TYPED_FILE_BYTES): Promise<string> {
  try {
    return decodeTextFile(await readLimitedFile(path, maxBytes));
  } catch (error) {
    throw unreadableFile(path, error);
  }
}

/** Like `readTextFile`, but `-` stands for standard input. */
export async function readText(path: string, input: Input, maxBytes = MAX_TYPED_FILE_BYTES): Promise<string> {
  const bytes = await readBytes(path, input, maxBytes);
  try {
    return decodeTextFile(bytes);
  } catch (error) {
    throw unreadableFile(path === "-" ? "standard input" : path, error);
  }
}

/** Locates a path that is written in `file`. It is relative to that file, and may start with `~/`, as in a shell. */
export function pathFrom(file: string, path: string): string {
  if (path.startsWith("~/")) return join(homedir(), path.slice(2));
  return isAbsolute(path) ? path : join(dirname(file), path);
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
