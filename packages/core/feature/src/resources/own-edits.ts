import { existsSync } from "node:fs";
import { type Database, moveAside, openDatabase, openOrReplace, type Tables } from "@pi-controller/database";
import type { Clock, Logger, Service } from "@pi-controller/runtime";

/** How many edits of each part a node keeps, besides its heads. */
export const HISTORY_LENGTH = 9;

export interface OwnEdit {
  readonly digest: string;
  readonly id: string;
  readonly part: string;
  readonly version: number;
  readonly isHead: boolean;
  /** JSON. */
  readonly record: string;
}

/** Port: the edits that this node has accepted, stored where other members cannot change them. */
export interface OwnEdits {
  /** @returns the records */
  heads(kind: string): Promise<string[]>;
  /** @returns the records of one resource, with its heads */
  history(kind: string, id: string): Promise<string[]>;
  /** Replaces those with the same digests, and drops the oldest of their parts. Resolves once they are durable. */
  write(kind: string, edits: readonly OwnEdit[]): Promise<void>;
}

const tables: Tables = {
  sync: "later",
  maxBytes: 256 * 2 ** 20,
  cacheBytes: 256 * 2 ** 10,
  create: (database) =>
    database.exec(`
      CREATE TABLE edits (
        kind TEXT NOT NULL,
        id TEXT NOT NULL,
        digest TEXT NOT NULL,
        part TEXT NOT NULL,
        version INTEGER NOT NULL,
        is_head INTEGER NOT NULL,
        record TEXT NOT NULL,
        PRIMARY KEY (kind, id, digest)
      )`),
};

const DROP_OLDEST = `
  DELETE FROM edits WHERE rowid IN (
    SELECT rowid FROM edits WHERE kind = ? AND id = ? AND part = ? AND NOT is_head
    ORDER BY version DESC LIMIT -1 OFFSET ${HISTORY_LENGTH}
  )`;

interface Components {
  readonly clock: Pick<Clock, "now">;
  readonly logger: Logger;
}

/** Keeps the edits in an SQLite database, which the first write creates. */
export class EditDatabase implements OwnEdits, Service {
  readonly name = "resource database";
  readonly #components: Components;
  readonly #path: string;
  #database: Promise<Database> | undefined;

  constructor(components: Components, path: string) {
    this.#components = components;
    this.#path = path;
  }

  async start(): Promise<void> {}

  async stop(): Promise<void> {
    const database = await this.#database?.catch(() => undefined);
    await database?.close();
  }

  heads(kind: string): Promise<string[]> {
    return this.#records("SELECT record FROM edits WHERE kind = ? AND is_head", kind);
  }

  history(kind: string, id: string): Promise<string[]> {
    return this.#records("SELECT record FROM edits WHERE kind = ? AND id = ?", kind, id);
  }

  async write(kind: string, edits: readonly OwnEdit[]): Promise<void> {
    const database = await this.#open();
    database.transaction(() => {
      for (const { digest, id, isHead, part, record, version } of edits) {
        const values = [kind, id, digest, part, version, Number(isHead), record];
        database.run("INSERT OR REPLACE INTO edits VALUES (?, ?, ?, ?, ?, ?, ?)", ...values);
        database.run(DROP_OLDEST, kind, id, part);
      }
    });
    await database.sync();
  }

  async #records(query: string, ...values: string[]): Promise<string[]> {
    if (this.#database === undefined && !existsSync(this.#path)) return [];
    return (await this.#open()).all(query, ...values).map(({ record }) => String(record));
  }

  #open(): Promise<Database> {
    const { clock, logger } = this.#components;
    this.#database ??= openOrReplace(
      () => openDatabase({ path: this.#path, name: this.name }, tables, (database) => database),
      async (error) => {
        const movedTo = await moveAside(this.#path, clock.now());
        logger.warn(
          { error, movedTo },
          "The resource database is damaged, so all settings are verified again",
        );
      },
    ).catch((error: unknown) => {
      this.#database = undefined;
      throw error;
    });
    return this.#database;
  }
}
