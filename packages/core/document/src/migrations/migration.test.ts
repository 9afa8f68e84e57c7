// The real stores of all releases are migrated in test/compatibility.
import { existsSync } from "node:fs";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { crc32 } from "node:zlib";
import { silentLogger } from "@pi-controller/runtime";
import { ClassicLevel } from "classic-level";
import { afterEach, beforeEach, expect, test } from "vitest";
import { levelStore } from "../store/level-store.ts";
import { contentOf, entryOf } from "../testing/text-entries.ts";
import { migrate } from "./index.ts";

const [APPEND, REPLACE, DROP] = [0, 1, 2];
type Entry = readonly [key: string, kind: number, entry: Uint8Array];
type Database = ClassicLevel<string, Buffer>;

const ENTRIES: readonly Entry[] = [
  ["a!000000000", APPEND, entryOf("1")],
  ["a!000000001", APPEND, entryOf("2")],
  ["a!000000002", APPEND, entryOf("3")],
  ["b!00000000y", REPLACE, entryOf("obsolete")],
  ["b!00000000z", REPLACE, entryOf("snapshot")],
  ["b!000000010", APPEND, entryOf("later")],
  ["c!000000000", APPEND, entryOf("obsolete")],
  ["c!000000001", DROP, new Uint8Array()],
];
const CONTENT = { a: ["1", "2", "3"], b: ["snapshot", "later"] };

let directory: string;
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), "old-store-"));
});
afterEach(() => rm(directory, { recursive: true }));

async function withDatabase<Result>(use: (database: Database) => Promise<Result>): Promise<Result> {
  await using database: Database = new ClassicLevel(join(directory, "level"), { valueEncoding: "buffer" });
  return await use(database);
}

function uint32(value: number): Buffer {
  return Buffer.from(Uint32Array.of(value).buffer);
}

async function writeOldStore(entries: readonly Entry[], format = 2): Promise<void> {
  await withDatabase(async (database) => {
    const digests = new Map<string, number>();
    for (const [key, kind, entry] of entries) {
      const rest = Buffer.concat([Uint8Array.of(kind), entry]);
      const checksum = uint32(crc32(rest, crc32(key)));
      await database.put(key, Buffer.concat([checksum, rest]));
      const log = key.slice(0, key.indexOf("!"));
      digests.set(log, kind === DROP ? 0 : crc32(checksum, kind === APPEND ? (digests.get(log) ?? 0) : 0));
    }
    if (format > 1) await database.put("!", uint32([...digests.values()].reduce((sum, each) => sum + each)));
  });
  await writeFile(join(directory, "format.json"), JSON.stringify({ format }));
}

async function migratedContent(): Promise<Record<string, readonly string[]>> {
  await migrate(directory, silentLogger);
  const store = levelStore({ directory });
  await store.open();
  return contentOf(store).finally(() => store.close());
}

test.each([1, 2])("migrates the live entries of format %i, in their order", async (format) => {
  await writeOldStore(ENTRIES, format);
  expect(await migratedContent()).toEqual(CONTENT);
});

test("leaves no key of the old layout behind", async () => {
  await writeOldStore(ENTRIES);
  await migrate(directory, silentLogger);
  const oldKeys = ["!", ...ENTRIES.map(([key]) => key)];
  expect(await withDatabase((database) => database.hasMany(oldKeys))).not.toContain(true);
});

test("changes nothing when it runs again", async () => {
  await writeOldStore(ENTRIES);
  await migrate(directory, silentLogger);
  expect(await migratedContent()).toEqual(CONTENT);
});

test("creates no store where there was none", async () => {
  await migrate(directory, silentLogger);
  expect(existsSync(join(directory, "level"))).toBe(false);
});

test("keeps the first mark with content, of those that release 0.1.0 appended", async () => {
  const marks = [undefined, { mesh: 1 }, { own: "first" }, { own: "second" }];
  const entries = marks.map(
    (unchecked, index): Entry => [
      `storage!00000000${index}`,
      APPEND,
      Buffer.from(JSON.stringify({ unchecked })),
    ],
  );
  await writeOldStore(entries, 1);
  expect(await migratedContent()).toEqual({ storage: ['{"unchecked":{"own":"first"}}'] });
});

test("fails if another process has the old store open", async () => {
  await writeOldStore(ENTRIES);
  await withDatabase(async (database) => {
    await database.open();
    await expect(migrate(directory, silentLogger)).rejects.toMatchObject({ code: "FAILED_PRECONDITION" });
  });
});

const without = (key: string) => () => withDatabase((database) => database.del(key));
const withEntry = (entry: Entry) => () => writeOldStore([...ENTRIES, entry]);

async function flipBit(database: Database): Promise<void> {
  const value = (await database.get("a!000000001")) as Buffer;
  value.writeUInt8(value.readUInt8(9) ^ 1, 9);
  await database.put("a!000000001", value);
}

test.each<[string, number, () => Promise<unknown>]>([
  ["a flipped bit", 2, () => withDatabase(flipBit)],
  ["no first entry", 1, without("a!000000000")],
  ["a gap", 1, without("a!000000001")],
  ["no last entry", 2, without("a!000000002")],
  ["no digest", 2, without("!")],
  ["no keys", 1, () => withDatabase((database) => database.clear())],
  ["a gap and no marker", 2, () => without("a!000000001")().then(() => rm(join(directory, "format.json")))],
  ["an entry that is no Yjs update", 2, withEntry(["d!000000000", APPEND, Uint8Array.of(1, 2, 3)])],
  ["unreadable metadata", 2, withEntry(["storage!000000000", APPEND, Buffer.from("{")])],
])("leaves an old store with %s as it is, for the start to report", async (_damage, format, damage) => {
  await writeOldStore(ENTRIES, format);
  await damage();
  const entries = () => withDatabase((database) => database.iterator().all());
  const before = await entries();
  await migrate(directory, silentLogger);
  expect(await entries()).toEqual(before);
  await expect(migratedContent()).rejects.toMatchObject({ code: "DATA_LOSS" });
});
