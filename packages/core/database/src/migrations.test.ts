import { cpSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import {
  type Database,
  type DatabaseFile,
  openDatabase,
  openOrReplace,
  removeFiles,
  type Tables,
} from "./index.ts";
import type { Migration } from "./migrations.ts";

const PAGE_BYTES = 4_096;
/** After a failed migration, the database is closed in the background. */
const CLOSING = { timeout: 20_000 };
let folder: string;
let file: DatabaseFile;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "pi-controller-migrations-"));
  file = { path: join(folder, "notes.db"), name: "notebook" };
});

afterEach(() => rmSync(folder, { recursive: true }));

const tables: Tables = {
  sync: "commit",
  maxBytes: 32 * PAGE_BYTES,
  cacheBytes: 2 ** 16,
  create: (database) => database.exec("CREATE TABLE notes (text TEXT NOT NULL) STRICT"),
};

const step = (name: string, sql: string): Migration => ({ name, apply: (database) => database.exec(sql) });
const addColour = step("add colour", "ALTER TABLE notes ADD COLUMN colour TEXT NOT NULL DEFAULT 'white'");
const indexColour = step("index colour", "CREATE INDEX notes_by_colour ON notes (colour)");
const renameText = step("rename text", "ALTER TABLE notes RENAME text TO body");

function open(migrations: readonly Migration[]): Database {
  return openDatabase(file, { ...tables, migrations }, (database) => database);
}

/** Opens the database with plain SQLite, which applies no migrations. */
function openPlainly(): DatabaseSync {
  const database = new DatabaseSync(file.path);
  database.exec("PRAGMA locking_mode = EXCLUSIVE; PRAGMA journal_mode = WAL");
  const [version] = column(database, "PRAGMA user_version");
  if (version === 0) {
    tables.create(database);
    database.exec("PRAGMA user_version = 1");
  }
  return database;
}

function writePlainly(text: string): void {
  using database = openPlainly();
  database.prepare("INSERT INTO notes (text) VALUES (?)").run(text);
}

function column(database: Database | DatabaseSync, sql: string): unknown[] {
  const rows = database instanceof DatabaseSync ? database.prepare(sql).all() : database.all(sql);
  return rows.map((row) => Object.values(row)[0]);
}

const columnNames = (database: Database | DatabaseSync) =>
  column(database, "SELECT name FROM pragma_table_info('notes')");

describe("migrations", () => {
  it("run in order on a new database", async () => {
    await using database = open([addColour, indexColour]);
    expect(column(database, "SELECT name FROM pragma_index_list('notes')")).toEqual(["notes_by_colour"]);
  });

  it("continue after those that have been applied", async () => {
    await open([addColour]).close();
    await using database = open([addColour, indexColour]);
    expect(column(database, "SELECT name FROM migrations")).toEqual(["add colour", "index colour"]);
  });

  it("leave a database with a higher schema version unchanged", () => {
    {
      using database = openPlainly();
      database.exec("PRAGMA user_version = 2");
    }
    const before = readFileSync(file.path);
    expect(() => open([addColour])).toThrow(
      expect.objectContaining({
        code: "FAILED_PRECONDITION",
        message: `The notebook ${file.path} was written by a newer version (schema version 2, this peer supports 1)`,
      }),
    );
    expect(readFileSync(file.path).equals(before)).toBe(true);
  });

  it.each([
    ["that has had them all", () => open([addColour, renameText]), [addColour, renameText]],
    ["that has had none if there are none", openPlainly, []],
  ])("write nothing to a database %s", async (_case, prepare, migrations) => {
    await prepare().close();
    const before = readFileSync(file.path);
    await using _database = open(migrations);
    expect(statSync(`${file.path}-wal`, { throwIfNoEntry: false })?.size ?? 0).toBe(0);
    expect(readFileSync(file.path).equals(before)).toBe(true);
  });

  it("leave a whole version wherever a power cut ends the write-ahead log", async () => {
    writePlainly("one");
    const migrations = [
      addColour,
      step("add two", "ALTER TABLE notes ADD a ANY; ALTER TABLE notes ADD b ANY"),
    ];
    const [before, copy] = [readFileSync(file.path), join(folder, "log")];
    {
      await using _database = open(migrations);
      cpSync(`${file.path}-wal`, copy);
    }
    const log = readFileSync(copy);
    const versions = new Set<string>();
    for (let length = 0; length < log.length + PAGE_BYTES; length += PAGE_BYTES / 2) {
      writeFileSync(file.path, before);
      writeFileSync(`${file.path}-wal`, log.subarray(0, length));
      {
        using database = openPlainly();
        versions.add(columnNames(database).join());
      }
      await using database = open(migrations);
      expect(columnNames(database)).toEqual(["text", "colour", "a", "b"]);
    }
    expect([...versions]).toEqual(["text", "text,colour", "text,colour,a,b"]);
  });
});

describe("a failing migration", () => {
  const failing = (sql: string) => step("faulty", `DELETE FROM notes; ${sql}`);
  // SQLite reports this limit as it reports a full disk.
  const FILL_DISK = "PRAGMA max_page_count = 32";
  // Deleting a row that a full-text index lacks makes SQLite report SQLITE_CORRUPT_VTAB.
  const FALSE_DAMAGE = `
    CREATE VIRTUAL TABLE search USING fts5(text, content=notes);
    INSERT INTO search (search, rowid, text) VALUES ('delete', 1, 'one')`;

  it.each([
    ["invalid SQL", "DROP TABLE missing", "UNAVAILABLE", "no such table: missing"],
    [
      "a full disk",
      `${FILL_DISK}; CREATE TABLE big AS SELECT zeroblob(1e6)`,
      "RESOURCE_EXHAUSTED",
      "database or disk is full",
    ],
    ["a false report of damage", FALSE_DAMAGE, "UNAVAILABLE", "database disk image is malformed"],
  ])("leaves the database usable after %s", async (_case, sql, code, reason) => {
    writePlainly("one");
    const upgrade = () => open([addColour, failing(sql), indexColour]);
    await expect(openOrReplace(upgrade, () => removeFiles(file.path))).rejects.toThrow(
      expect.objectContaining({
        code,
        message: `Migration "faulty" of the notebook ${file.path} failed and was rolled back: ${reason}`,
      }),
    );
    using database = await vi.waitFor(openPlainly, CLOSING);
    expect(column(database, "SELECT text FROM notes")).toEqual(["one"]);
    expect(column(database, "SELECT name FROM migrations")).toEqual(["add colour"]);
  });

  it("is tried again at the next start", async () => {
    const copy = "CREATE TABLE copies AS SELECT zeroblob(1e6)";
    expect(() => open([step("add copies", `${FILL_DISK}; ${copy}`)])).toThrow("full");
    await using database = await vi.waitFor(() => open([step("add copies", copy)]), CLOSING);
    expect(column(database, "SELECT COUNT(*) FROM copies")).toEqual([1]);
  });

  it("lets the caller replace a database that really is damaged", async () => {
    writePlainly("one");
    // The second page holds the notes, which nothing reads before the index is built.
    writeFileSync(file.path, readFileSync(file.path).fill(0xff, PAGE_BYTES, 2 * PAGE_BYTES));
    const upgrade = () => open([addColour, indexColour]);
    await using database = await openOrReplace(upgrade, () => removeFiles(file.path));
    expect(column(database, "SELECT text FROM notes")).toEqual([]);
  });
});
