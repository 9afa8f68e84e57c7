// SQLite database of a node's jobs and runs.
import {
  checkFile,
  type Database,
  type DatabaseFile,
  openDatabase,
  type Tables,
} from "@pi-controller/database";

const tables: Tables = {
  // The store syncs only the writes that must be durable, to reduce wear on the card.
  sync: "later",
  maxBytes: 256 * 2 ** 20,
  cacheBytes: 2 ** 20,
  create: (database) =>
    database.exec(`
      CREATE TABLE jobs (
        id TEXT PRIMARY KEY,
        name TEXT NOT NULL,
        state TEXT NOT NULL,
        expires_ms INTEGER,
        is_executing INTEGER NOT NULL DEFAULT 0,
        is_in_custody INTEGER NOT NULL DEFAULT 0,
        waiting_reason TEXT,
        progress TEXT,
        lease TEXT,
        signature TEXT NOT NULL,
        text TEXT NOT NULL
      );
      CREATE INDEX jobs_by_name ON jobs (name, id);
      CREATE INDEX standing_jobs ON jobs (id) WHERE expires_ms IS NULL;
      CREATE INDEX open_jobs ON jobs (id) WHERE is_executing OR is_in_custody;

      CREATE TABLE runs (
        sequence INTEGER PRIMARY KEY AUTOINCREMENT,
        id TEXT NOT NULL UNIQUE,
        job TEXT NOT NULL,
        node TEXT NOT NULL,
        slot INTEGER NOT NULL,
        attempt INTEGER NOT NULL,
        ended_ms INTEGER,
        output_bytes INTEGER NOT NULL,
        record TEXT NOT NULL
      );
      CREATE INDEX runs_by_attempt ON runs (job, node, slot, attempt);
      CREATE INDEX runs_by_change ON runs (job, sequence);
      CREATE INDEX runs_by_end ON runs (ended_ms, job);
      CREATE INDEX runs_with_output ON runs (sequence, output_bytes) WHERE output_bytes > 0;

      -- One-off jobs that have left the history, and must not be accepted again.
      CREATE TABLE spent_jobs (id TEXT PRIMARY KEY, expires_ms INTEGER NOT NULL) WITHOUT ROWID;
    `),
  // IF NOT EXISTS, because some builds created these two tables without recording a migration.
  migrations: [
    {
      // The latest run of a schedule that another node has started.
      name: "add witnessed_runs",
      apply: (database) =>
        database.exec(`
          CREATE TABLE IF NOT EXISTS witnessed_runs (
            job TEXT NOT NULL,
            node TEXT NOT NULL,
            slot INTEGER NOT NULL,
            attempt INTEGER NOT NULL,
            PRIMARY KEY (job, node)
          ) WITHOUT ROWID`),
    },
    {
      // See `HistoryAge`.
      name: "add history_marks",
      apply: (database) =>
        database.exec(`
          CREATE TABLE IF NOT EXISTS history_marks (
            age_ms INTEGER NOT NULL,
            run_sequence INTEGER NOT NULL,
            job_row INTEGER NOT NULL
          )`),
    },
    {
      // The column holds the lineage as JSON.
      name: "add jobs.lineage",
      apply: (database) => database.exec("ALTER TABLE jobs ADD COLUMN lineage TEXT"),
    },
    {
      // See `SignedJob.edit`. `text` keeps its form, because going back to the previous release leaves this database as it is.
      name: "add jobs.edit",
      apply: (database) => database.exec("ALTER TABLE jobs ADD COLUMN edit TEXT"),
    },
  ],
};

export function jobDatabaseFile(path: string): DatabaseFile {
  return { path, name: "job database" };
}

/** @param path in an existing directory, or `:memory:` */
export function openJobDatabase(path: string): Database {
  return openDatabase(jobDatabaseFile(path), tables, (database) => database);
}

/** @returns a description of the damage to a closed job database; undefined if it is sound */
export function checkJobDatabase(path: string): Promise<string | undefined> {
  return checkFile(jobDatabaseFile(path), tables);
}
