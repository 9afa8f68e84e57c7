import { DatabaseSync } from "node:sqlite";
import { isDamage } from "./failures.ts";
import { type DatabaseFile, makePrivate } from "./files.ts";
import { migrate, type Schema } from "./migrations.ts";

/** SQLite's default. */
const PAGE_BYTES = 4096;

/** A database's schema and storage settings. */
export interface Tables extends Schema {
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
 * Opens a database, creates or migrates its tables, and locks it against other processes until it is closed. Only the
 * file's owner can read it.
 *
 * @param use wraps the database for the caller; if it throws, the database is closed
 * @returns the result of `use`
 * @throws Error from SQLite or the file system, see `describeFailure`; MeshError if a newer peer wrote it or a migration
 *   fails, see `migrate`
 */
export function openDatabase<T>(file: DatabaseFile, tables: Tables, use: (database: DatabaseSync) => T): T {
  if (file.path !== ":memory:") makePrivate(file.path);
  const database = new DatabaseSync(file.path);
  try {
    configure(database, tables);
    migrate(database, file, tables);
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
