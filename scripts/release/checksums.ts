// A release's list of files, in the format of sha256sum(1), and its signature.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { filesIn, sha256OfFile } from "../files.ts";
import type { SigningKey } from "../package/signing-key.ts";

export const CHECKSUMS = "SHA256SUMS";
export const CHECKSUMS_SIGNATURE = "SHA256SUMS.asc";

/** Lists every file that is in the folder, and signs the list. */
export async function writeChecksums(directory: string, key: SigningKey): Promise<void> {
  let text = "";
  for (const name of [...filesIn(directory)].sort())
    text += `${await sha256OfFile(join(directory, name))}  ${name}\n`;
  writeFileSync(join(directory, CHECKSUMS), text);
  writeFileSync(join(directory, CHECKSUMS_SIGNATURE), await key.signDetached(text));
}

/** @returns each file's SHA-256, by its name */
export function parseChecksums(text: string): Map<string, string> {
  const lines = [...text.matchAll(/^([0-9a-f]{64}) {2}(.+)$/gm)];
  return new Map(lines.map(([, sha256 = "", name = ""]) => [name, sha256]));
}
