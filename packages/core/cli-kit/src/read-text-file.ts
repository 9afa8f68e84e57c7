import { readFile } from "node:fs/promises";
import { decodeTyped, errorMessage } from "@pi-controller/runtime";
import { UsageError } from "./usage-error.ts";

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
