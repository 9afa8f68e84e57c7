import { readFile, stat } from "node:fs/promises";
import { join } from "node:path";
import { decodeTyped } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";

/**
 * Browsers and file managers add to the name, as in `sha256sum-arm64 (1).txt`. Hidden files hold their metadata, and are
 * skipped.
 */
const CHECKSUM_FILE = /^(?!\.).*sha256sum/i;
const MAX_CHECKSUM_FILE_BYTES = 64 * 1024;

/**
 * Parses the output of `sha256sum`, which is the format of a K3s release's `sha256sum-*.txt`.
 *
 * @returns pairs of a file name, without its folder, and a lowercase hash; other lines are skipped
 */
export function parseChecksums(text: string): readonly (readonly [string, string])[] {
  return text.split(/[\r\n]+/).flatMap((line) => {
    const [, sha256, name] = /^([0-9a-f]{64})\s+\*?(?:.*[/\\])?([^/\\\s]+)$/i.exec(line.trim()) ?? [];
    return sha256 === undefined || name === undefined ? [] : [[name, sha256.toLowerCase()] as const];
  });
}

/**
 * Looks up files in the checksum files of their folder. Someone who copied a checksum file expects a check, so no file is
 * left unchecked beside one.
 *
 * @param names of everything in the folder
 * @param fileNames whose hashes are wanted
 * @returns hashes by file name; empty when the folder has no checksum file
 * @throws MeshError FAILED_PRECONDITION when a checksum file is unreadable, or a file has no hash or several
 */
export async function checksumsIn(
  folder: string,
  names: readonly string[],
  fileNames: readonly string[],
): Promise<ReadonlyMap<string, string>> {
  const sources = names.filter((name) => CHECKSUM_FILE.test(name));
  if (sources.length === 0) return new Map();
  const entries = (await Promise.all(sources.map((name) => readChecksumFile(join(folder, name))))).flat();
  const where = `${sources.join(", ")} in ${folder}`;
  return new Map(
    fileNames.map((fileName) => {
      const [sha256, other] = new Set(entries.filter(([name]) => name === fileName).map(([, hash]) => hash));
      if (sha256 === undefined) {
        throw refusal(`${fileName} is not listed in ${where}: copy the complete checksum file for it there`);
      }
      if (other !== undefined) {
        throw refusal(`${fileName} has different checksums in ${where}: keep only those of this version`);
      }
      return [fileName, sha256];
    }),
  );
}

async function readChecksumFile(path: string): Promise<ReturnType<typeof parseChecksums>> {
  const content = await readSmallFile(path).catch((error: NodeJS.ErrnoException) => {
    throw refusal(`Could not read ${path} (${error.code}): it must be a file that all users can read`);
  });
  const entries = content === undefined ? [] : parseChecksums(decodeTyped(content));
  if (entries.length > 0) return entries;
  throw refusal(
    `${path} is not a checksum file: expected lines with a SHA-256 hash and a file name. Download it again`,
  );
}

async function readSmallFile(path: string): Promise<Buffer | undefined> {
  return (await stat(path)).size > MAX_CHECKSUM_FILE_BYTES ? undefined : readFile(path);
}

function refusal(message: string): MeshError {
  return new MeshError("FAILED_PRECONDITION", message);
}
