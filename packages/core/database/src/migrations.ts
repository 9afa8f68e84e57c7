// Brings a database's tables up to date.
import type { DatabaseSync } from "node:sqlite";
import { MeshError } from "@pi-controller/schema";
import { findDamage, isDamage, isFull } from "./failures.ts";
import type { DatabaseFile } from "./files.ts";
import { inTransaction } from "./transaction.ts";

/** The `user_version` of a database whose tables exist. */
const VERSION = 1;

/** One change to a database's tables. */
export interface Migration {
  /** Recorded in the database, so it must be unique and never change. */
  readonly name: string;
  /** Runs once per database, in the transaction that records the name. */
  readonly apply: (database: DatabaseSync) => void;
}

/** A database's tables, and how they have changed since. */
export interface Schema {
  /** Creates the tables as they were first released. Later changes belong in `migrations`. */
  readonly create: (database: DatabaseSync) => void;
  /** Applied in order, to new and existing databases alike. Only ever append. */
  readonly migrations?: readonly Migration[];
}

/**
 * Creates the tables of a new database, and applies the migrations that it has not had. Writes nothing if it is up to date.
 *
 * @throws MeshError FAILED_PRECONDITION if the schema version is too high; RESOURCE_EXHAUSTED (full disk) or UNAVAILABLE if a
 *   migration fails, which leaves those before it applied; SQLite's own error if the database is damaged or locked
 */
export function migrate(database: DatabaseSync, file: DatabaseFile, schema: Schema): void {
  // Takes the lock at once, so that a second peer fails here and not when it first writes.
  inTransaction(database, () => {
    const version = schemaVersion(database);
    checkVersion(version, file);
    if (version !== 0) return;
    schema.create(database);
    database.exec(`PRAGMA user_version = ${VERSION}`);
  });
  for (const migration of schema.migrations ?? []) {
    if (isApplied(database, migration)) continue;
    try {
      inTransaction(database, () => apply(database, migration));
    } catch (error) {
      // Callers replace a damaged database, and a faulty migration can make SQLite report damage in a sound one.
      if (isDamage(error) && findDamage(database) !== undefined) throw error;
      throw migrationFailure(error, file, migration);
    }
  }
}

function schemaVersion(database: DatabaseSync): number {
  return Number(database.prepare("PRAGMA user_version").get()?.["user_version"]);
}

function checkVersion(version: number, { name, path }: DatabaseFile): void {
  if (version <= VERSION) return;
  throw new MeshError(
    "FAILED_PRECONDITION",
    `The ${name} ${path} was written by a newer version (schema version ${version}, this peer supports ${VERSION})`,
  );
}

function isApplied(database: DatabaseSync, { name }: Migration): boolean {
  return (
    database.prepare("SELECT 1 FROM sqlite_schema WHERE name = 'migrations'").get() !== undefined &&
    database.prepare("SELECT 1 FROM migrations WHERE name = ?").get(name) !== undefined
  );
}

function apply(database: DatabaseSync, migration: Migration): void {
  migration.apply(database);
  database.exec("CREATE TABLE IF NOT EXISTS migrations (name TEXT PRIMARY KEY) STRICT, WITHOUT ROWID");
  database.prepare("INSERT INTO migrations (name) VALUES (?)").run(migration.name);
}

function migrationFailure(error: unknown, { name, path }: DatabaseFile, migration: Migration): MeshError {
  const reason = error instanceof Error ? error.message : String(error);
  return new MeshError(
    isFull(error) ? "RESOURCE_EXHAUSTED" : "UNAVAILABLE",
    `Migration "${migration.name}" of the ${name} ${path} failed and was rolled back: ${reason}`,
    { cause: error, ...(isFull(error) && { reason: "DISK_FULL" }) },
  );
}
