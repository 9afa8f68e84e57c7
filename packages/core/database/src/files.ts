import {
  chmodSync,
  closeSync,
  existsSync,
  fsyncSync,
  openSync,
  readdirSync,
  renameSync,
  rmSync,
} from "node:fs";
import { basename, dirname, join } from "node:path";

/** A database file, and how error messages refer to it. */
export interface DatabaseFile {
  /** Path in an existing folder, or `:memory:`. */
  readonly path: string;
  /** Such as `event log`. */
  readonly name: string;
  /** What to do when it is damaged, as a sentence without a full stop. */
  readonly remedy?: string;
}

const OWNER_ONLY = 0o600;
/** Suffixes of the files that SQLite keeps beside a database (sqlite.org/tempfiles.html). */
const COMPANIONS = ["-wal", "-shm", "-journal"];

/** Creates the file if necessary, readable only by its owner. SQLite gives the journal files the same mode. */
export function makePrivate(path: string): void {
  closeSync(openSync(path, "a", OWNER_ONLY));
  chmodSync(path, OWNER_ONLY);
}

/** Removes a closed database and its journal files. */
export function removeFiles(path: string): void {
  for (const suffix of ["", ...COMPANIONS]) rmSync(path + suffix, { force: true });
}

/**
 * Moves a closed database and its journal files aside. Only the latest such copy is kept, so that copies cannot fill a
 * failing SD card.
 *
 * @returns the new path
 */
export function moveAside(path: string, nowMs: number): string {
  const marked = `${path}.damaged-`;
  for (const name of readdirSync(dirname(path))) {
    if (name.startsWith(basename(marked))) rmSync(join(dirname(path), name));
  }
  const target = marked + new Date(nowMs).toISOString().replaceAll(/[:.]/g, "-");
  renameSync(path, target);
  for (const suffix of COMPANIONS) {
    if (existsSync(path + suffix)) renameSync(path + suffix, target + suffix);
  }
  return target;
}

/** Syncs the directory of `path`, so that new and renamed files survive a power cut. */
export function syncDirectory(path: string): void {
  const directory = openSync(dirname(path), "r");
  try {
    fsyncSync(directory);
  } finally {
    closeSync(directory);
  }
}
