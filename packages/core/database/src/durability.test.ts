import { existsSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { setImmediate } from "node:timers/promises";
import { type Random, randomInteger, seededRandom } from "@pi-controller/runtime";
import { describe, expect, it, onTestFinished } from "vitest";
import { SMALL_FILE_BYTES } from "./check-file.ts";
import { MAX_HELD_WRITES } from "./connection.ts";
import { FileDisk, PAGE_BYTES } from "./disk.ts";
import { checkFile, type Database, openDatabase, type Tables } from "./index.ts";

const SEED = Number(process.env.SEED ?? 1);
const LOG_PAGES = 12;
const tables: Tables = {
  sync: "later",
  maxBytes: 2 ** 22,
  cacheBytes: LOG_PAGES * PAGE_BYTES,
  create: (database) => database.exec("CREATE TABLE notes (id INTEGER PRIMARY KEY, text TEXT NOT NULL)"),
};

/** Real files whose syncs end when the test says so. It remembers what each sync has made durable. */
class ManualDisk extends FileDisk {
  readonly pending: ((error?: Error) => void)[] = [];
  readonly #path: string;
  readonly #durable = new Map<string, Buffer>();

  constructor(path: string) {
    super(path);
    this.#path = path;
    this.#durable.set("", readFileSync(path));
  }

  override syncLog = (): Promise<void> => this.#sync("-wal");
  override syncDatabase = (): Promise<void> => this.#sync("");

  async finishSync(error?: Error): Promise<void> {
    await setImmediate();
    this.pending.shift()?.(error);
    await setImmediate();
  }

  async finishAll(): Promise<void> {
    do await this.finishSync();
    while (this.pending.length > 0);
  }

  /** Copies the files as a power cut may leave them: with any subset of their unsynced blocks. */
  cutPower(random: Random): string {
    const copy = `${this.#path}.copy`;
    for (const suffix of ["", "-wal"]) {
      const content = existsSync(this.#path + suffix) ? readFileSync(this.#path + suffix) : Buffer.alloc(0);
      const durable = Buffer.concat([this.#durable.get(suffix) ?? Buffer.alloc(0)], content.length);
      const lostInTen = randomInteger(random, 11);
      for (let at = 0; at < content.length; at += PAGE_BYTES) {
        if (randomInteger(random, 10) < lostInTen) durable.copy(content, at, at, at + PAGE_BYTES);
      }
      writeFileSync(copy + suffix, content);
    }
    return copy;
  }

  async #sync(suffix: string): Promise<void> {
    const content = readFileSync(this.#path + suffix);
    const error = await new Promise<Error | undefined>((resolve) => void this.pending.push(resolve));
    if (error !== undefined) throw error;
    this.#durable.set(suffix, content);
  }
}

function open() {
  const folder = mkdtempSync(join(tmpdir(), "pi-controller-durability-"));
  const file = { path: join(folder, "notes.db"), name: "notebook" };
  let disk!: ManualDisk;
  const database = openDatabase(
    file,
    tables,
    (opened) => opened,
    (path) => (disk = new ManualDisk(path)),
  );
  const close = () => Promise.all([database.close(), disk.finishAll()]);
  onTestFinished(async () => {
    await close();
    rmSync(folder, { recursive: true });
  });
  return { close, database, disk, file };
}

/** Opens a database with `LOG_PAGES` notes, whose checkpoint is waiting for its first sync. */
async function openCheckpointing() {
  const opened = open();
  for (let index = 0; index < LOG_PAGES; index++) write(opened.database);
  await setImmediate();
  expect(opened.disk.pending).toHaveLength(1);
  return opened;
}

const write = (database: Database, length = 1) =>
  Number(database.run("INSERT INTO notes (text) VALUES (?)", "x".repeat(length)).lastInsertRowid);
const count = (database: Database) => database.all("SELECT id FROM notes").length;

/** Checks the file with plain SQLite, and counts its notes. */
function recover(path: string): number {
  using database = new DatabaseSync(path);
  database.exec("PRAGMA locking_mode = EXCLUSIVE; PRAGMA synchronous = OFF");
  expect(database.prepare("PRAGMA integrity_check").get()).toEqual({ integrity_check: "ok" });
  return database.prepare("SELECT id FROM notes").all().length;
}

describe("a database on a slow disk", () => {
  it(`stays sound and keeps every confirmed write, whenever the power is cut (seed ${SEED})`, async () => {
    const random = seededRandom(SEED);
    const { close, database, disk } = open();
    await Promise.all([database.sync(), disk.finishAll()]);
    let [written, confirmed] = [0, 0];
    const confirm = async (id: number) => {
      await database.sync();
      confirmed = Math.max(confirmed, id);
    };
    for (let step = 0; step < 500; step++) {
      const choice = randomInteger(random, 6);
      if (choice < 3) written = write(database, randomInteger(random, 3_000));
      else if (choice < 4) void confirm(written);
      else await disk.finishSync();
      expect(count(database)).toBe(written);
      expect(recover(disk.cutPower(random))).toBeGreaterThanOrEqual(confirmed);
    }
    await close();
    expect(confirmed).toBeGreaterThan(100);
    expect(recover(disk.cutPower(random))).toBe(written);
  });

  it("keeps its log short although writes never pause", async () => {
    const { database, disk, file } = open();
    for (let step = 0; step < 20 * LOG_PAGES; step++) {
      write(database);
      await disk.finishSync();
    }
    expect(statSync(`${file.path}-wal`).size).toBeLessThan(2 * LOG_PAGES * PAGE_BYTES);
  });

  it("confirms all writes that arrive during one sync with one more", async () => {
    const { database, disk } = open();
    const syncs: Promise<void>[] = [];
    for (let index = 0; index < 5; index++) {
      write(database);
      syncs.push(database.sync());
      await setImmediate();
    }
    await disk.finishSync();
    await disk.finishSync();
    expect(disk.pending).toEqual([]);
    await Promise.all(syncs);
  });

  it("undoes only the failed transaction during a checkpoint", async () => {
    const { close, database, file } = await openCheckpointing();
    write(database);
    expect(() => database.transaction(() => [write(database), write(database, tables.maxBytes)])).toThrow(
      "full",
    );
    await close();
    expect(recover(file.path)).toBe(LOG_PAGES + 1);
  });

  it("refuses writes beyond a limit until a hung checkpoint ends", async () => {
    const { database, disk } = await openCheckpointing();
    for (let index = 0; index < MAX_HELD_WRITES; index++) write(database);
    expect(() => write(database)).toThrow("The disk is not responding");
    await disk.finishAll();
    expect(write(database)).toBe(LOG_PAGES + MAX_HELD_WRITES + 1);
  });
});

describe("a database on a failing disk", () => {
  it("confirms a write whose sync failed only after copying it out of the log", async () => {
    const { database, disk, file } = open();
    write(database);
    await Promise.all([expect(database.sync()).rejects.toThrow("EIO"), disk.finishSync(new Error("EIO"))]);
    await Promise.all([database.sync(), disk.finishAll()]);
    writeFileSync(`${file.path}.alone`, readFileSync(file.path));
    expect(recover(`${file.path}.alone`)).toBe(1);
  });

  it("refuses writes and keeps its log if the database file cannot be synced", async () => {
    const { close, database, disk } = await openCheckpointing();
    await disk.finishSync();
    await disk.finishSync(new Error("EIO"));
    expect(() => write(database)).toThrow("EIO. Check the disk, and restart the peer");
    await close();
    const random = seededRandom(SEED);
    for (let cut = 0; cut < 10; cut++) expect(recover(disk.cutPower(random))).toBe(LOG_PAGES);
  });
});

describe("checkFile", () => {
  it.each([
    ["small", PAGE_BYTES],
    ["large", SMALL_FILE_BYTES],
  ])("tells a sound %s database from a damaged one", async (_size, length) => {
    const { close, database, file } = open();
    write(database, length);
    await close();
    expect(await checkFile(file, tables)).toBeUndefined();
    writeFileSync(file.path, readFileSync(file.path).fill(0xff, PAGE_BYTES, 2 * PAGE_BYTES));
    expect(await checkFile(file, tables)).toBeTypeOf("string");
    writeFileSync(file.path, readFileSync(file.path).fill(0xff));
    expect(await checkFile(file, tables)).toBe("file is not a database");
  });
});
