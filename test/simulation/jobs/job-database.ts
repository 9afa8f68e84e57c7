import type { DatabaseSync } from "node:sqlite";
import { type DatabaseSource, openJobDatabase } from "@pi-controller/jobs/testing";

/**
 * A machine's job database, which outlives its peer and loses all unsynced writes when the power is cut. Those writes are
 * held in an outer transaction that only a synced commit ends, and the product's own transactions become savepoints.
 */
export class SimulatedJobDatabase implements DatabaseSource {
  #opened: { readonly database: DatabaseSync; readonly exec: (sql: string) => void } | undefined;
  #isSynced = false;

  exists(): boolean {
    return this.#opened !== undefined;
  }

  open(): DatabaseSync {
    if (this.#opened !== undefined) return this.#opened.database;
    const database = openJobDatabase(":memory:");
    const exec = database.exec.bind(database);
    exec("BEGIN");
    database.exec = (sql) => exec(this.#translate(sql));
    this.#opened = { database, exec };
    return database;
  }

  cutPower(): void {
    this.#opened?.exec("ROLLBACK; BEGIN");
  }

  #translate(sql: string): string {
    if (sql.startsWith("PRAGMA synchronous")) {
      this.#isSynced = sql.endsWith("FULL");
      return "";
    }
    if (sql === "BEGIN IMMEDIATE") return "SAVEPOINT product";
    if (sql === "COMMIT") return this.#isSynced ? "COMMIT; BEGIN" : "RELEASE product";
    return sql === "ROLLBACK" ? "ROLLBACK TO product; RELEASE product" : sql;
  }
}
