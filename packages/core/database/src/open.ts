import { DatabaseSync } from "node:sqlite";
import { MeshError } from "@pi-controller/schema";
import { isDamage } from "./failures.ts";
import { type DatabaseFile, makePrivate } from "./files.ts";

/** SQLite's default. */
const PAGE_BYTES = 4096;

/** A database's schema and storage settings. */
export interface Tables {
  /** From 1; a database with a higher one was written by a newer peer. */
  readonly version: number;
  /** Creates the tables of a new database, in the transaction that records the version. */
  readonly create: (database: DatabaseSync) => void;
  /**
   * `commit`: every commit is synced, and survives a power cut. `later`: no fsync, which spares an SD card; kill -9 loses
   * nothing, but a power cut loses the last moments.
   */
  readonly sync: "commit" | "later";
  /** Size limit. Beyond it, SQLite fails as on a full disk. */
  readonly maxBytes: number;
  /** Size of the page cache, and of the write-ahead log before a checkpoint. */
  readonly cacheBytes: number;
  /** Overwrites deleted data with zeros, so that it cannot be recovered from a stolen card. */
  readonly overwriteDeleted?: boolean;
}

/**
 * Opens a database, creates its tables if it is new, and locks it against other processes until it is closed. Only the
 * file's owner can read it.
 *
 * @param use wraps the database for the caller; if it throws, the database is closed
 * @returns the result of `use`
 * @throws Error from SQLite or the file system, see `describeFailure`; MeshError FAILED_PRECONDITION when a newer peer wrote
 *   it
 */
export function openDatabase<T>(file: DatabaseFile, tables: Tables, use: (database: DatabaseSync) => T): T {
  if (file.path !== ":memory:") makePrivate(file.path);
  const database = new DatabaseSync(file.path);
  try {
    configure(database, tables);
    // Takes the lock at once, so that a second peer fails here and not when it first writes.
    inTransaction(database, () => prepareTables(database, file, tables));
    return use(database);
  } catch (error) {
    database.close();
    throw error;
  }
}

/**
 * Opens an expendable database, and starts a new one if it is damaged.
 *
 * @param replace called with the damage; must move or remove the file
 * @throws the errors of `open`, except for damage at the first attempt
 */
export function openOrReplace<T>(open: () => T, replace: (damage: unknown) => void): T {
  try {
    return open();
  } catch (error) {
    if (!isDamage(error)) throw error;
    replace(error);
  }
  return open();
}

/** Runs `work` in one transaction. @throws the errors of `work` and SQLite */
export function inTransaction<T>(database: DatabaseSync, work: () => T): T {
  database.exec("BEGIN IMMEDIATE");
  try {
    const result = work();
    database.exec("COMMIT");
    return result;
  } catch (error) {
    // SQLite rolls back by itself on some failures, such as a full disk.
    if (database.isTransaction) database.exec("ROLLBACK");
    throw error;
  }
}

function configure(database: DatabaseSync, { sync, maxBytes, cacheBytes, overwriteDeleted }: Tables): void {
  database.exec(`
    PRAGMA locking_mode = EXCLUSIVE;
    PRAGMA journal_mode = WAL;
    PRAGMA synchronous = ${sync === "commit" ? "FULL" : "NORMAL"};
    PRAGMA secure_delete = ${overwriteDeleted === true ? "ON" : "OFF"};
    PRAGMA cache_size = -${Math.ceil(cacheBytes / 1024)};
    PRAGMA wal_autocheckpoint = ${Math.ceil(cacheBytes / PAGE_BYTES)};
    PRAGMA max_page_count = ${Math.ceil(maxBytes / PAGE_BYTES)};
  `);
}

function prepareTables(database: DatabaseSync, { name, path }: DatabaseFile, tables: Tables): void {
  const version = Number(database.prepare("PRAGMA user_version").get()?.["user_version"]);
  if (version > tables.version) {
    throw new MeshError(
      "FAILED_PRECONDITION",
      `The ${name} ${path} was written by a newer version (schema version ${version}, this peer supports ${tables.version})`,
    );
  }
  if (version !== 0) return;
  tables.create(database);
  database.exec(`PRAGMA user_version = ${tables.version}`);
}
