// The layout of formats 1 to 3. A key is `<log>!<number>`. Its value is a CRC-32 of the key and of the rest of the value, one
// byte for the kind of change, and the entry. Replaced and dropped entries stayed until the next write.
import { join } from "node:path";
import { crc32 } from "node:zlib";
import { ClassicLevel } from "classic-level";
import { DATABASE } from "../store/level-directory.ts";
import { damagedError } from "../store/level-errors.ts";

const ENTRY_KEY = /^(?<log>[\w/.-]{1,512})!(?<number>[0-9a-z]{9})$/;
/** From format 2 on, it holds the sum of the logs' digests. A log's digest chains the checksums of its live entries. */
const DIGEST_KEY = "!";
const KINDS = ["append", "replace", "drop"] as const;
const CHECKSUM_BYTES = 4;

export type OldLogs = ReadonlyMap<string, readonly [Buffer, ...Buffer[]]>;

interface Log {
  readonly entries: Buffer[];
  /** The number of the entry that may be appended. */
  next: number;
  digest: number;
}

/**
 * @param format undefined if the store has no marker
 * @throws MeshError DATA_LOSS, and LevelDB's errors
 */
export async function readOldLogs(directory: string, format: number | undefined): Promise<OldLogs> {
  await using level = new ClassicLevel<string, Buffer>(join(directory, DATABASE), {
    valueEncoding: "buffer",
  });
  await level.open();
  const logs = new Map<string, Log>();
  let stored: Buffer | undefined;
  for await (const [key, value] of level.iterator()) {
    if (key === DIGEST_KEY) stored = value;
    else if (!addEntry(logs, key, value)) throw damagedError(directory);
  }
  const digest = [...logs.values()].reduce((sum, log) => (sum + log.digest) >>> 0, 0);
  const mayLackDigest = format === (logs.size === 0 ? undefined : 1);
  if (stored === undefined ? !mayLackDigest : !startsWith(stored, digest)) throw damagedError(directory);
  return new Map(
    [...logs].flatMap(([name, { entries }]) => {
      const [first, ...rest] = entries;
      return first === undefined ? [] : [[name, [first, ...rest]] as const];
    }),
  );
}

/** @returns false if the entry is damaged, or one before it is missing */
function addEntry(logs: Map<string, Log>, key: string, value: Buffer): boolean {
  const { log: name, number: digits = "" } = ENTRY_KEY.exec(key)?.groups ?? {};
  const number = Number.parseInt(digits, 36);
  const kind = KINDS[value[CHECKSUM_BYTES] ?? -1];
  if (name === undefined || kind === undefined) return false;
  if (!startsWith(value, crc32(value.subarray(CHECKSUM_BYTES), crc32(key)))) return false;
  const log = (kind === "append" ? logs.get(name) : undefined) ?? { entries: [], next: 0, digest: 0 };
  if (kind === "append" && number !== log.next) return false;
  log.next = number + 1;
  logs.set(name, log);
  if (kind === "drop") return true;
  log.entries.push(value.subarray(CHECKSUM_BYTES + 1));
  log.digest = crc32(value.subarray(0, CHECKSUM_BYTES), log.digest);
  return true;
}

function startsWith(bytes: Buffer, checksum: number): boolean {
  return bytes.length >= CHECKSUM_BYTES && bytes.readUInt32LE() === checksum;
}
