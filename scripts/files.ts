import { createHash } from "node:crypto";
import { chmodSync, createReadStream, lstatSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { pipeline } from "node:stream/promises";

/** @returns the file's SHA-256 in hexadecimal */
export async function sha256OfFile(path: string): Promise<string> {
  const hash = createHash("sha256");
  await pipeline(createReadStream(path), hash);
  return hash.digest("hex");
}

/** Yields everything in a folder and below it except folders, relative to it. Links are not followed. */
export function* filesIn(directory: string, below = ""): Generator<string> {
  for (const entry of readdirSync(join(directory, below), { withFileTypes: true })) {
    const name = join(below, entry.name);
    if (entry.isDirectory()) yield* filesIn(directory, name);
    else yield name;
  }
}

/** Makes a folder and its contents readable by all and writable by the owner, regardless of the umask. */
export function setPublicModes(path: string): void {
  const status = lstatSync(path);
  if (status.isSymbolicLink()) return;
  chmodSync(path, status.isDirectory() || (status.mode & 0o100) !== 0 ? 0o755 : 0o644);
  if (status.isDirectory()) for (const name of readdirSync(path)) setPublicModes(join(path, name));
}
