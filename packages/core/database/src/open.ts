import { dirname } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { syncPath } from "@pi-controller/runtime";
import { Database } from "./database.ts";
import { type Disk, FileDisk, noDisk, PAGE_BYTES } from "./disk.ts";
import { describeFailure, isDamage } from "./failures.ts";
import { type DatabaseFile, makePrivate } from "./files.ts";
import { migrate, type Schema } from "./migrations.ts";

/** A database's schema and storage settings. */
export interface Tables extends Schema {
  /**
   * `commit`: every commit starts a sync in the background. `later`: only `Database.sync` and checkpoints do, which spares an SD
   * card, but a crash can lose the last moments.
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
 * @param diskOf replaced by tests
 * @returns the result of `use`
 * @throws Error from SQLite or the file system, see `describeFailure`; MeshError if a newer peer wrote it or a migration
 *   fails, see `migrate`
 */
export function openDatabase<T>(
  file: DatabaseFile,
  tables: Tables,
  use: (database: Database) => T,
  diskOf: (path: string) => Disk = (path) => new FileDisk(path),
): T {
  if (file.path !== ":memory:") makePrivate(file.path);
  const sqlite = new DatabaseSync(file.path);
  const options = {
    syncsEachCommit: tables.sync === "commit",
    logPages: Math.ceil(tables.cacheBytes / PAGE_BYTES),
  };
  let disk = noDisk;
  try {
    configure(sqlite, tables);
    // SQLite resolves symbolic links, and keeps the log beside their target.
    const path = sqlite.location();
    if (path !== null) disk = diskOf(path);
    migrate(sqlite, file, tables);
    // Only now, or a full database would keep the next release from starting.
    sqlite.exec(`PRAGMA max_page_count = ${Math.ceil(tables.maxBytes / PAGE_BYTES)}`);
    return use(new Database(sqlite, disk, options));
  } catch (error) {
    // A sound database's log must be synced first. A damaged one is closed at once, so that the caller can replace it.
    if (describeFailure(error, file).code === "DATA_LOSS") {
      sqlite.close();
      void disk.release();
    } else void new Database(sqlite, disk, options).close();
    throw error;
  }
}

/**
 * Opens an expendable database, and starts a new one if it is damaged.
 *
 * @param replace called with the damage; must move or remove the file
 * @throws the errors of `open`, except for damage at the first attempt
 */
export async function openOrReplace<T>(
  open: () => T,
  replace: (damage: unknown) => Promise<void>,
): Promise<T> {
  try {
    return open();
  } catch (error) {
    if (!isDamage(error)) throw error;
    await replace(error);
  }
  return open();
}

/**
 * Moves the log of a closed database into its main file, durably, so that one rename can move or replace the database. It works
 * with any schema.
 *
 * @param path of an existing database, and not of a link to it
 * @throws Error from SQLite or the file system, also if the database is in use; see `describeFailure`
 */
export async function checkpointFile(path: string): Promise<void> {
  using sqlite = new DatabaseSync(path);
  lock(sqlite);
  await new Database(sqlite, new FileDisk(path), { syncsEachCommit: false, logPages: 1 }).closeWithoutLog();
  // A power cut must not bring the log back.
  await syncPath(dirname(path));
}

/** Takes the exclusive lock, and opens the log without syncing. */
function lock(database: DatabaseSync): void {
  database.exec(`
    PRAGMA locking_mode = EXCLUSIVE;
    PRAGMA synchronous = OFF;
    PRAGMA journal_mode = WAL;
  `);
}

/** `Database` takes care of syncs and checkpoints, and relies on an open transaction writing to no file. */
function configure(database: DatabaseSync, { cacheBytes, overwriteDeleted }: Tables): void {
  lock(database);
  database.exec(`
    PRAGMA wal_autocheckpoint = 0;
    PRAGMA cache_spill = OFF;
    PRAGMA temp_store = MEMORY;
    PRAGMA secure_delete = ${overwriteDeleted === true ? "ON" : "OFF"};
    PRAGMA cache_size = -${Math.ceil(cacheBytes / 1024)};
  `);
  // The first read creates the log's file, which `FileDisk` has to open.
  database.exec("PRAGMA page_count");
}
