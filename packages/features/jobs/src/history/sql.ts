import type { DatabaseSync, SQLInputValue, StatementSync } from "node:sqlite";
import { inTransaction } from "@pi-controller/database";

/** Port: the job database, which does not exist until something is written to it. */
export interface DatabaseSource {
  exists(): boolean;
  /** Creates it if necessary. */
  open(): DatabaseSync;
}

/** Runs statements on a database that is created by the first write. */
export class Sql {
  readonly #source: DatabaseSource;
  readonly #statements = new Map<string, StatementSync>();
  #database: DatabaseSync | undefined;

  constructor(source: DatabaseSource) {
    this.#source = source;
  }

  all<Row>(sql: string, ...values: SQLInputValue[]): Row[] {
    if (this.#database === undefined && !this.#source.exists()) return [];
    return this.#prepare(sql).all(...values) as Row[];
  }

  run(sql: string, ...values: SQLInputValue[]): void {
    this.#prepare(sql).run(...values);
  }

  /** Runs `work` in one transaction. A durable one survives a power cut. */
  transaction(work: () => void, { isDurable }: { readonly isDurable: boolean }): void {
    const database = this.#open();
    if (isDurable) database.exec("PRAGMA synchronous = FULL");
    try {
      inTransaction(database, work);
    } finally {
      if (isDurable) database.exec("PRAGMA synchronous = NORMAL");
    }
  }

  #open(): DatabaseSync {
    this.#database ??= this.#source.open();
    return this.#database;
  }

  #prepare(sql: string): StatementSync {
    const statement = this.#statements.get(sql) ?? this.#open().prepare(sql);
    this.#statements.set(sql, statement);
    return statement;
  }
}
