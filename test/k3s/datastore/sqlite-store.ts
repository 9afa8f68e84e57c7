import { mkdirSync } from "node:fs";
import { dirname } from "node:path";
import { DatabaseSync } from "node:sqlite";
import type { Entry, Store } from "./store.ts";

/** kine's table: one row per change. kine creates it; only a simulated control plane has to. */
const SCHEMA = `
  PRAGMA journal_mode = WAL;
  PRAGMA synchronous = NORMAL;
  CREATE TABLE IF NOT EXISTS kine (
    id INTEGER PRIMARY KEY AUTOINCREMENT,
    name TEXT, created INTEGER, deleted INTEGER, create_revision INTEGER, prev_revision INTEGER,
    lease INTEGER, value BLOB, old_value BLOB
  );
`;
const LIST = `SELECT name, value, id FROM kine
  WHERE id IN (SELECT MAX(id) FROM kine WHERE name >= ? AND name < ? GROUP BY name) AND deleted = 0 ORDER BY name`;
const CREATE = `INSERT INTO kine (name, created, deleted, create_revision, prev_revision, lease, value)
  VALUES (?, 1, 0, 0, 0, 0, ?)`;
const BUSY_TIMEOUT_MS = 10_000;

/** A SQLite file in kine's format. Writes keep no history, so they must not touch keys that kine manages. */
export class SqliteStore implements Store {
  readonly #database: DatabaseSync;

  constructor(file: string) {
    mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
    this.#database = new DatabaseSync(file, { timeout: BUSY_TIMEOUT_MS });
    this.#database.exec(SCHEMA);
  }

  async list(prefix: string): Promise<readonly Entry[]> {
    return this.#between(prefix, `${prefix}\u{10ffff}`);
  }

  async write(key: string, value: Buffer | undefined, expected: number): Promise<number | undefined> {
    this.#database.exec("BEGIN IMMEDIATE");
    try {
      const [current] = this.#between(key, `${key} `);
      if ((current?.revision ?? 0) !== expected) return undefined;
      this.#database.prepare("DELETE FROM kine WHERE name = ?").run(key);
      if (value === undefined) return expected;
      return Number(this.#database.prepare(CREATE).run(key, value).lastInsertRowid);
    } finally {
      this.#database.exec("COMMIT");
    }
  }

  close(): void {
    this.#database.close();
  }

  #between(from: string, to: string): Entry[] {
    const rows = this.#database.prepare(LIST).all(from, to) as {
      name: string;
      value: Uint8Array;
      id: number;
    }[];
    return rows.map(({ name, value, id }) => ({ key: name, value: Buffer.from(value), revision: id }));
  }
}
