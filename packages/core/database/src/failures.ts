import type { DatabaseSync } from "node:sqlite";
import { type ErrorCode, MeshError } from "@pi-controller/schema";
import * as z from "zod";
import type { DatabaseFile } from "./files.ts";

/** SQLite's primary result codes (sqlite.org/rescode.html), in the low 8 bits of the extended ones. */
const BUSY = 5;
const LOCKED = 6;
const CORRUPT = 11;
const FULL = 13;
const NOT_A_DATABASE = 26;

/** Extended result codes for a card that returns too little or corrupt data. */
const UNREADABLE: ReadonlySet<number> = new Set([266, 522, 8_458]);

const sqliteErrorSchema = z.object({ code: z.literal("ERR_SQLITE_ERROR"), errcode: z.int() });

/** Whether SQLite reports that the file is damaged or not a database. */
export function isDamage(error: unknown): boolean {
  const code = resultCode(error);
  return code === CORRUPT || code === NOT_A_DATABASE;
}

/**
 * Checks the whole database, which reads every page.
 *
 * @returns a description of the first damage; undefined if the database is sound
 * @throws SQLite's errors, including damage that prevents the check
 */
export function findDamage(database: DatabaseSync): string | undefined {
  const verdict = String(database.prepare("PRAGMA quick_check(1)").get()?.["quick_check"]);
  return verdict === "ok" ? undefined : verdict;
}

/** Whether the disk is full, or the database has reached its size limit. */
export function isFull(error: unknown): boolean {
  return resultCode(error) === FULL;
}

/**
 * Translates a failure into an error that the peer's operator can act on.
 *
 * @param error from SQLite or the file system; a MeshError is returned unchanged
 * @returns FAILED_PRECONDITION (locked by another process), RESOURCE_EXHAUSTED (full), DATA_LOSS (damaged), or UNAVAILABLE
 *   (anything else, such as a read-only file)
 */
export function describeFailure(error: unknown, file: DatabaseFile): MeshError {
  if (error instanceof MeshError) return error;
  const [code, message] = description(error, file);
  return new MeshError(code, message, { cause: error, ...(isFull(error) && { reason: "DISK_FULL" }) });
}

/** Runs `work`, and translates its errors with `describeFailure`. */
export function describingFailures<T>(file: DatabaseFile, work: () => T): T {
  try {
    return work();
  } catch (error) {
    throw describeFailure(error, file);
  }
}

/** Awaits `work`, and translates its errors with `describeFailure`. */
export function describingRejection<T>(file: DatabaseFile, work: Promise<T>): Promise<T> {
  return work.catch((error: unknown) => {
    throw describeFailure(error, file);
  });
}

function description(error: unknown, { path, name, remedy }: DatabaseFile): [ErrorCode, string] {
  const reason = error instanceof Error ? error.message : String(error);
  const called = `${name} ${path}`;
  switch (resultCode(error)) {
    case BUSY:
    case LOCKED: {
      const question = "is another peer using this data directory?";
      return ["FAILED_PRECONDITION", `The ${called} is in use by another process: ${question}`];
    }
    case FULL:
      return ["RESOURCE_EXHAUSTED", `The disk that holds the ${called} is full`];
    case CORRUPT:
    case NOT_A_DATABASE:
      return [
        "DATA_LOSS",
        `The ${called} is damaged (${reason})${remedy === undefined ? "" : `. ${remedy}`}`,
      ];
    case undefined:
    default:
      return ["UNAVAILABLE", `Cannot use the ${called}: ${reason}`];
  }
}

/** @returns undefined if the error is not from SQLite */
function resultCode(error: unknown): number | undefined {
  const parsed = sqliteErrorSchema.safeParse(error);
  if (!parsed.success) return undefined;
  return UNREADABLE.has(parsed.data.errcode) ? CORRUPT : parsed.data.errcode & 0xff;
}
