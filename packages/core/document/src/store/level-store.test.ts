import { existsSync } from "node:fs";
import { mkdir, mkdtemp, readdir, readFile, rm, rmdir, stat, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { ClassicLevel } from "classic-level";
import { afterEach, describe, expect, test } from "vitest";
import { keyEncoding } from "y-leveldb";
import { describeStoreContract } from "../testing/store-contract.ts";
import { contentOf, entryOf } from "../testing/text-entries.ts";
import { levelStore } from "./level-store.ts";
import type { Store } from "./store.ts";

type Database = ClassicLevel<Buffer, Buffer>;

const entry = entryOf("x".repeat(20));
const updateKey = (log: string, clock: number) => keyEncoding.encode(["v1", log, "update", clock]);
const metaKey = (name: string) => keyEncoding.encode(["v1", "storage", "meta", name]);

const directories: string[] = [];
async function newDirectory(): Promise<string> {
  const parent = await mkdtemp(join(tmpdir(), "store-"));
  directories.push(parent);
  return join(parent, "document");
}
afterEach(async () => {
  for (const directory of directories.splice(0)) await rm(directory, { recursive: true, force: true });
});

/** A closed database with three entries of log `a` and one of `b`. */
async function filledDirectory(): Promise<string> {
  const directory = await newDirectory();
  const store = levelStore({ directory });
  await store.open();
  await contentOf(store);
  for (const log of ["a", "a", "a", "b"]) {
    await store.write([{ kind: "append", log, entry }]);
  }
  await store.close();
  return directory;
}

async function withDatabase(directory: string, change: (database: Database) => Promise<void>): Promise<void> {
  const encodings = { keyEncoding: "buffer", valueEncoding: "buffer" };
  const database: Database = new ClassicLevel(join(directory, "level"), encodings);
  await database.open();
  await change(database);
  await database.close();
}

async function openAndRead(directory: string): Promise<Record<string, readonly string[]>> {
  const store = levelStore({ directory });
  try {
    await store.open();
    return await contentOf(store);
  } finally {
    await store.close();
  }
}

describeStoreContract("LevelStore", async () => {
  const directory = await newDirectory();
  return { next: () => levelStore({ directory }) };
});

describe("LevelStore", () => {
  test("creates a directory that only its owner can read", async () => {
    const directory = join(await newDirectory(), "documents");
    const store = levelStore({ directory });
    await store.open();
    await store.close();
    expect((await stat(directory)).mode & 0o777).toBe(0o700);
  });

  test("detects a corrupted entry", async () => {
    const directory = await filledDirectory();
    await withDatabase(directory, async (database) => {
      const value = (await database.get(updateKey("a", 1))) as Buffer;
      value[9] = 255;
      await database.put(updateKey("a", 1), value);
    });
    await expect(openAndRead(directory)).rejects.toMatchObject({ code: "DATA_LOSS" });
  });

  test("detects a missing entry in the middle of a log", async () => {
    const directory = await filledDirectory();
    await withDatabase(directory, (database) => database.del(updateKey("a", 1)));
    await expect(openAndRead(directory)).rejects.toMatchObject({ code: "DATA_LOSS" });
  });

  test("detects an entry whose clock has changed", async () => {
    const directory = await filledDirectory();
    await withDatabase(directory, async (database) => {
      await database.del(updateKey("a", 2));
      await database.put(updateKey("a", 6), Buffer.from(entry));
    });
    await expect(openAndRead(directory)).rejects.toMatchObject({ code: "DATA_LOSS" });
  });

  test.each([
    ["the last entry of a log", updateKey("a", 2)],
    ["the only entry of a log", updateKey("b", 0)],
    ["the key that lists a log", keyEncoding.encode(["v1_sv", "b"])],
    ["the digest", metaKey("digest")],
  ])("detects that %s is missing", async (_what, key) => {
    const directory = await filledDirectory();
    await withDatabase(directory, (database) => database.del(key));
    await expect(openAndRead(directory)).rejects.toMatchObject({ code: "DATA_LOSS" });
  });

  test.each([
    ["metadata", metaKey("state")],
    ["a key", Buffer.concat([keyEncoding.encode(["v1_sv"]), Uint8Array.of(0, 0xff)])],
  ])("reports %s that y-leveldb cannot decode as damage", async (_what, key) => {
    const directory = await filledDirectory();
    await withDatabase(directory, (database) => database.put(key, Buffer.of(0)));
    await expect(openAndRead(directory)).rejects.toMatchObject({ code: "DATA_LOSS" });
  });

  test("detects a log that was rolled back to an earlier state", async () => {
    const directory = await filledDirectory();
    const store = levelStore({ directory });
    await store.open();
    await contentOf(store);
    await store.write([{ kind: "replace", log: "a", entry }]);
    await store.write([{ kind: "append", log: "b", entry }]);
    await store.close();
    await withDatabase(directory, async (database) => {
      await database.del(updateKey("a", 3));
      for (const clock of [0, 1, 2]) await database.put(updateKey("a", clock), Buffer.from(entry));
    });
    await expect(openAndRead(directory)).rejects.toMatchObject({ code: "DATA_LOSS" });
  });

  test("does not mistake an emptied database for a new one", async () => {
    const directory = await filledDirectory();
    await withDatabase(directory, (database) => database.clear());
    await expect(openAndRead(directory)).rejects.toMatchObject({ code: "DATA_LOSS" });
  });

  test("does not mistake a database without a CURRENT file for a new one", async () => {
    const directory = await filledDirectory();
    await rm(join(directory, "level", "CURRENT"));
    await expect(openAndRead(directory)).rejects.toMatchObject({ code: "DATA_LOSS" });
    expect((await readdir(join(directory, "level"))).some((file) => /\.(log|ldb)$/.test(file))).toBe(true);
  });

  test.each(["CURRENT", "MANIFEST"])(
    "detects a damaged %s file, and starts empty after moving it aside",
    async (name) => {
      const directory = await filledDirectory();
      const files = await readdir(join(directory, "level"));
      const file = files.find((file) => file.startsWith(name)) as string;
      const path = join(directory, "level", file);
      await writeFile(path, Buffer.alloc((await readFile(path)).length, 7));
      const store = levelStore({ directory });
      await expect(store.open()).rejects.toMatchObject({ code: "DATA_LOSS" });
      const aside = await store.setAside("corrupt-1");
      expect(existsSync(aside)).toBe(true);
      expect(await contentOf(store)).toEqual({});
      await store.close();
    },
  );

  describe("after a failed write that reached LevelDB", () => {
    /** The write has to create the marker file, and a folder is in its way. */
    async function failedStore(directory: string): Promise<Store> {
      const marker = join(directory, "format.json");
      await rm(marker);
      const store = levelStore({ directory });
      await store.open();
      await mkdir(marker);
      const writing = store.write([
        { kind: "replace", log: "a", entry },
        { kind: "drop", log: "b" },
        { kind: "append", log: "c", entry },
      ]);
      await expect(writing).rejects.toMatchObject({ code: "UNAVAILABLE" });
      await rmdir(marker);
      return store;
    }

    test.each<[string, (store: Store) => Promise<unknown> | undefined, Record<string, number>]>([
      ["the next process finds all of it", () => undefined, { a: 1, c: 1 }],
      ["a probe undoes it", (store) => store.probe?.(), { a: 3, b: 1 }],
      ["a read undoes it", contentOf, { a: 3, b: 1 }],
      [
        "the next write undoes it",
        (store) => store.write([{ kind: "append", log: "b", entry }]),
        { a: 3, b: 2 },
      ],
    ])("%s", async (_claim, goOn, lengths) => {
      const directory = await filledDirectory();
      const store = await failedStore(directory);
      await goOn(store);
      await store.close();
      const found = Object.entries(await openAndRead(directory));
      expect(Object.fromEntries(found.map(([log, { length }]) => [log, length]))).toEqual(lengths);
    });
  });

  test("rejects a whole write if y-leveldb fails on a part of it", async () => {
    const directory = await newDirectory();
    const store = levelStore({ directory });
    await store.open();
    const writing = store.write([
      { kind: "append", log: "a", entry },
      { kind: "append", log: "b", entry: Uint8Array.of(1, 2, 3) },
    ]);
    await expect(writing).rejects.toMatchObject({ code: "UNAVAILABLE" });
    await store.write([{ kind: "append", log: "c", entry }]);
    await store.close();
    expect(Object.keys(await openAndRead(directory))).toEqual(["c"]);
  });

  test("rejects data that a newer version wrote", async () => {
    const directory = await filledDirectory();
    await writeFile(join(directory, "format.json"), JSON.stringify({ format: 5 }));
    await expect(openAndRead(directory)).rejects.toMatchObject({
      code: "FAILED_PRECONDITION",
      message: expect.stringContaining("newer version"),
    });
  });

  test("reports UNAVAILABLE if the directory cannot be used", async () => {
    const directory = await newDirectory();
    await writeFile(directory, "a file");
    await expect(openAndRead(directory)).rejects.toMatchObject({ code: "UNAVAILABLE" });
  });
});
