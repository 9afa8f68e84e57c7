import { readFile } from "node:fs/promises";
import { UsageError } from "@pi-controller/cli-kit";
import { decodeTyped, errorMessage } from "@pi-controller/runtime";

/** Reads a file that a person wrote, in any encoding that common editors use. @throws UsageError */
export async function readTextFile(path: string): Promise<string> {
  try {
    return decodeTyped(await readFile(path));
  } catch (error) {
    throw unreadableFile(path, error);
  }
}

export function unreadableFile(path: string, cause: unknown): UsageError {
  return new UsageError(`Cannot read ${path}: ${errorMessage(cause)}`, { cause });
}
