import { mkdirSync, statSync } from "node:fs";
import type { FileHandle } from "node:fs/promises";
import { dirname } from "node:path";

/** Resolves with the result of a file operation, or undefined if the file does not exist. @throws any other error */
export async function ifThere<T>(reading: Promise<T>): Promise<T | undefined> {
  return reading.catch((error: unknown) => {
    if (error instanceof Error && "code" in error && error.code === "ENOENT") return undefined;
    throw error;
  });
}

/** Reads `bytes` bytes at `position` into a new buffer; fewer if the file ends before that. */
export async function readAt(file: FileHandle, position: number, bytes: number): Promise<Buffer> {
  const content = Buffer.alloc(bytes);
  let done = 0;
  while (done < bytes) {
    const { bytesRead } = await file.read(content, done, bytes - done, position + done);
    if (bytesRead === 0) break;
    done += bytesRead;
  }
  return content.subarray(0, done);
}

/**
 * Creates a directory and its parents, unless it exists. Node's `recursive` option loops forever on file systems such as
 * /proc, which keep answering ENOENT although the parent exists.
 *
 * @throws file system errors
 */
export function makeDirectory(path: string, mode: number): void {
  if (isMade(path, mode)) return;
  makeDirectory(dirname(path), mode);
  mkdirSync(path, { mode });
}

/** @returns false if the parent directory does not exist */
function isMade(path: string, mode: number): boolean {
  try {
    mkdirSync(path, { mode });
    return true;
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === "ENOENT" && dirname(path) !== path) return false;
    if (statSync(path, { throwIfNoEntry: false })?.isDirectory() === true) return true;
    throw error;
  }
}
