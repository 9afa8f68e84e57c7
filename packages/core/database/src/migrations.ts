// Brings a database's tables up to date, in a way that lets the node go back to the previous release.
import type { DatabaseSync } from "node:sqlite";
import { MeshError } from "@pi-controller/schema";
import { findDamage, isDamage, isFull } from "./failures.ts";
import type { DatabaseFile } from "./files.ts";
import { inTransaction } from "./transaction.ts";

/** The `user_version` of a database that has had no breaking migration. */
const FIRST_VERSION = 1;

/** One change to a database's tables. The README lists the changes that earlier releases tolerate. */
export interface Migration {
  /** Recorded in the database, so it must be unique and never change. */
  readonly name: string;
  /** Runs once per database, in the transaction that records the name. */
  readonly apply: (database: DatabaseSync) => void;
  /** Marks a breaking change: the new schema version, from 2. Releases that do not support it refuse the database. */
  readonly raisesVersionTo?: number;
}

/** A database's tables, and how they have changed since. */
export interface Schema {
  /** Creates the tables as they were first released. Later changes belong in `migrations`. */
  readonly create: (database: DatabaseSync) => void;
  /** Applied in order, to new and existing databases alike. Only ever append. */
  readonly migrations?: readonly Migration[];
  /** A schema version that this release can already use, although only the next release will migrate to it. */
  readonly alsoSupportsVersion?: number;
}

/**
 * Creates the tables of a new database, and applies the migrations that it has not had. Writes nothing if it is up to date.
 * Migrations that only a later release knows are ignored, unless they raised the schema version.
 *
 * @throws MeshError FAILED_PRECONDITION if the schema version is too high; RESOURCE_EXHAUSTED (full disk) or UNAVAILABLE if a
 *   migration fails, which leaves those before it applied; SQLite's own error if the database is damaged or locked
 */
export function migrate(database: DatabaseSync, file: DatabaseFile, schema: Schema): void {
  // Takes the lock at once, so that a second peer fails here and not when it first writes.
  inTransaction(database, () => {
    const version = schemaVersion(database);
    checkVersion(version, file, schema);
    if (version !== 0) return;
    schema.create(database);
    database.exec(`PRAGMA user_version = ${FIRST_VERSION}`);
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

function checkVersion(version: number, { name, path }: DatabaseFile, schema: Schema): void {
  const { alsoSupportsVersion = FIRST_VERSION, migrations = [] } = schema;
  const supported = Math.max(alsoSupportsVersion, ...migrations.map((each) => each.raisesVersionTo ?? 0));
  if (version <= supported) return;
  throw new MeshError(
    "FAILED_PRECONDITION",
    `The ${name} ${path} was written by a newer version (schema version ${version}, this peer supports ${supported})`,
  );
}

function isApplied(database: DatabaseSync, { name }: Migration): boolean {
  return (
    database.prepare("SELECT 1 FROM sqlite_schema WHERE name = 'migrations'").get() !== undefined &&
    database.prepare("SELECT 1 FROM migrations WHERE name = ?").get(name) !== undefined
  );
}

/** The record is a table of its own, because every release refuses a `user_version` above the one that it knows. */
function apply(database: DatabaseSync, migration: Migration): void {
  migration.apply(database);
  database.exec("CREATE TABLE IF NOT EXISTS migrations (name TEXT PRIMARY KEY) STRICT, WITHOUT ROWID");
  database.prepare("INSERT INTO migrations (name) VALUES (?)").run(migration.name);
  const { raisesVersionTo = FIRST_VERSION } = migration;
  if (raisesVersionTo > schemaVersion(database)) database.exec(`PRAGMA user_version = ${raisesVersionTo}`);
}

function migrationFailure(error: unknown, { name, path }: DatabaseFile, migration: Migration): MeshError {
  const reason = error instanceof Error ? error.message : String(error);
  return new MeshError(
    isFull(error) ? "RESOURCE_EXHAUSTED" : "UNAVAILABLE",
    `Migration "${migration.name}" of the ${name} ${path} failed and was rolled back: ${reason}`,
    { cause: error },
  );
}
