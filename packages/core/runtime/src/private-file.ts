import { randomUUID } from "node:crypto";
import { open, rename, rm } from "node:fs/promises";
import { dirname } from "node:path";

const OWNER_ONLY = 0o600;

/**
 * Writes a file that nobody else may read. It appears under its name, in the place of an older one, only when all of it is on
 * the disk: a power cut leaves the old one or the new one.
 *
 * @throws errors of the file system, and leaves nothing behind then
 */
export async function writePrivateFile(path: string, content: string | Uint8Array): Promise<void> {
  const temporary = `${path}.${randomUUID()}`;
  try {
    {
      await using file = await open(temporary, "wx", OWNER_ONLY);
      await file.writeFile(content);
      await file.sync();
    }
    await rename(temporary, path);
  } catch (error) {
    await rm(temporary, { force: true });
    throw error;
  }
  await using directory = await open(dirname(path), "r");
  await directory.sync();
}

/** How the text of a file with a private key stands on the disk. */
export interface KeyCipher {
  /** Whether the files open on this machine alone. */
  readonly isBound: boolean;
  seal(text: string): string;
  /** Of a file that was written before it was sealed, the text as it is. @throws errors for what does not open */
  open(stored: string): string;
}

export const plainKeys: KeyCipher = { isBound: false, seal: (text) => text, open: (stored) => stored };
