import type { DatabaseSync, SQLOutputValue } from "node:sqlite";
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

  jobIds(): string[] {
    return this.#rows("SELECT id FROM jobs").map(([id]) => String(id));
  }

  hasWaitingRuns(node: string): boolean {
    return (
      this.#rows(
        "SELECT 1 FROM runs WHERE node = ? AND record ->> 'startedAt' IS NULL AND ended_ms IS NULL",
        node,
      ).length > 0
    );
  }

  /** @returns writes the copy back; no peer may be running */
  copy(): () => void {
    const names = this.#rows(
      "SELECT name FROM sqlite_schema WHERE type = 'table' AND name NOT LIKE 'sqlite%' AND name != 'migrations'",
    );
    const tables = names.map(([name]) => ({ name, rows: this.#rows(`SELECT * FROM ${String(name)}`) }));
    return () => {
      this.#opened = undefined;
      for (const { name, rows } of tables) {
        for (const values of rows)
          this.open()
            .prepare(`INSERT INTO ${String(name)} VALUES (${values.map(() => "?").join()})`)
            .run(...values);
      }
      this.#commit();
    };
  }

  #commit(): void {
    this.#opened?.exec("COMMIT; BEGIN");
  }

  #rows(sql: string, ...values: string[]): SQLOutputValue[][] {
    return (this.#opened?.database.prepare(sql).all(...values) ?? []).map((row) => Object.values(row));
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
