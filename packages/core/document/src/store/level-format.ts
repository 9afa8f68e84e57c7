import { existsSync } from "node:fs";
import { readFile, rename, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { crc32 } from "node:zlib";
import { syncPath } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import * as z from "zod";

/** `append` adds to the log. `replace` and `drop` invalidate all earlier entries. */
type EntryKind = "append" | "replace" | "drop";
const KINDS: readonly EntryKind[] = ["append", "replace", "drop"];

/** Checksum, then one byte for the kind. */
const CHECKSUM_BYTES = 4;
const HEADER_BYTES = CHECKSUM_BYTES + 1;
/** Base-36 digits in an entry number. 36^9 entries last 3,000 years at a thousand per second. */
const NUMBER_DIGITS = 9;
/** Sorts before every character allowed in a log name. */
const SEPARATOR = "!";
/** Key of the whole-store digest. Sorts before all entries, and is short because every write includes it. */
export const DIGEST_KEY = SEPARATOR;
const DIGEST_BYTES = 4;

/** The key of an entry: keys of one log sort by number. */
export function entryKey(log: string, number: number): string {
  return `${log}${SEPARATOR}${number.toString(36).padStart(NUMBER_DIGITS, "0")}`;
}

/** @throws MeshError DATA_LOSS */
export function parseEntryKey(key: string): { readonly log: string; readonly number: number } {
  const match = /^([A-Za-z0-9/._-]{1,512})!([0-9a-z]{9})$/.exec(key);
  if (match === null) throw new MeshError("DATA_LOSS", "The database contains an invalid key");
  return { log: match[1] as string, number: Number.parseInt(match[2] as string, 36) };
}

/**
 * LevelDB verifies its own blocks only partly. The checksum also covers the key, to detect misplaced entries.
 */
export function encodeEntry(key: string, kind: EntryKind, entry: Uint8Array): Buffer {
  const bytes = Buffer.allocUnsafe(HEADER_BYTES + entry.length);
  bytes[CHECKSUM_BYTES] = KINDS.indexOf(kind);
  bytes.set(entry, HEADER_BYTES);
  bytes.writeUInt32LE(checksum(key, bytes), 0);
  return bytes;
}

/** @throws MeshError DATA_LOSS */
export function decodeEntry(
  key: string,
  bytes: Buffer,
): { readonly kind: EntryKind; readonly entry: Uint8Array } {
  const kind = KINDS[bytes[CHECKSUM_BYTES] ?? -1];
  if (kind === undefined || bytes.readUInt32LE(0) !== checksum(key, bytes)) {
    throw new MeshError("DATA_LOSS", `The database entry ${key} has the wrong checksum`);
  }
  return { kind, entry: bytes.subarray(HEADER_BYTES) };
}

/**
 * A log's digest after adding an encoded entry. It chains the checksums of the live entries, so a missing,
 * altered or reordered entry changes it. An empty log has digest 0.
 *
 * @param previous the log's digest before this entry
 */
export function logDigest(previous: number, encoded: Buffer): number {
  const kind = KINDS[encoded[CHECKSUM_BYTES] ?? -1];
  if (kind === "drop") return 0;
  return crc32(encoded.subarray(0, CHECKSUM_BYTES), kind === "append" ? previous : 0);
}

/**
 * Updates the whole-store digest after one log changed. It is the sum of the log digests, so it updates
 * incrementally.
 */
export function digestWith(digest: number, log: { readonly before: number; readonly now: number }): number {
  return (digest - log.before + log.now) >>> 0;
}

export function encodeDigest(digest: number): Buffer {
  const bytes = Buffer.allocUnsafe(DIGEST_BYTES);
  bytes.writeUInt32LE(digest);
  return bytes;
}

function checksum(key: string, bytes: Buffer): number {
  return crc32(bytes.subarray(CHECKSUM_BYTES), crc32(key));
}

/** Format 2 added the whole-store digest. Format 3 has the same layout, and stops an earlier peer that is started on migrated data. */
export const FORMAT = 3;
const MARKER = "format.json";
const markerSchema = z.object({ format: z.int().positive() });

/**
 * Reads the marker file next to the database, which keeps a wiped database from being mistaken for a new one.
 *
 * @param directory the parent of the database directory
 * @returns the database format; 0 before the first write
 * @throws MeshError DATA_LOSS if it is damaged, FAILED_PRECONDITION if a newer version wrote it
 */
export async function readMarker(directory: string): Promise<number> {
  const path = join(directory, MARKER);
  if (!existsSync(path)) return 0;
  const text = await readFile(path, "utf8");
  let format: number;
  try {
    ({ format } = markerSchema.parse(JSON.parse(text)));
  } catch (error) {
    throw new MeshError("DATA_LOSS", `${path} is damaged`, { cause: error });
  }
  if (format <= FORMAT) return format;
  throw new MeshError(
    "FAILED_PRECONDITION",
    `The data in ${directory} was written by a newer version of Pi-Controller: upgrade this peer`,
  );
}

/** Records that a database exists in the current format. */
export async function writeMarker(directory: string): Promise<void> {
  const path = join(directory, MARKER);
  await writeFile(`${path}.new`, JSON.stringify({ format: FORMAT }));
  await syncPath(`${path}.new`);
  await rename(`${path}.new`, path);
}
