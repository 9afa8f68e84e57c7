import type { Priority } from "../contract/index.ts";

/** An entry of the journal. Its texts are safe to show; see `cleanText`. */
export interface JournalRecord {
  /** See `cursor.ts`. */
  readonly cursor: string;
  /** Unix time. */
  readonly timeMs: number;
  /** Syslog's severity, from 0 (emerg) to 7 (debug). */
  readonly severity: number;
  /** Syslog's facility, from 0 to 23. */
  readonly facility: number;
  readonly unit: string | null;
  readonly identifier: string | null;
  readonly pid: number | null;
  readonly message: string;
}

export interface JournalScan {
  /** `follow` reads forward, and then waits for new records. */
  readonly direction: "backward" | "forward" | "follow";
  /** The scan starts next to this record, or next to where it was. By default it starts at an end of the journal. */
  readonly cursor?: string | undefined;
  /** A hint for a backward scan without a cursor: later records may be left out. Unix time. */
  readonly untilMs?: number | undefined;
  readonly unit?: string | undefined;
  /** The least severe priority to include. */
  readonly priority?: Priority | undefined;
  /** 0 is the latest boot, -1 the one before. By default all boots are read. Not for `follow`. */
  readonly boot?: number | undefined;
}

/**
 * Port: this machine's journal. Every method rejects with the signal's reason when that aborts, and with a MeshError
 * FAILED_PRECONDITION if there is no journal that the peer can read.
 */
export interface Journal {
  /** Yields non-empty batches, no faster than they are taken. Nothing is left running once the iteration has ended. */
  scan(scan: JournalScan, signal: AbortSignal): AsyncIterable<readonly JournalRecord[]>;
  /** Whether the record is still in the journal. */
  has(cursor: string, signal: AbortSignal): Promise<boolean>;
  /** The units that have written to the journal, in any order. */
  units(signal: AbortSignal): Promise<readonly string[]>;
}

const UNIT_TYPE = /\.(service|socket|target|device|mount|automount|swap|timer|path|slice|scope)$/;

/** Whether a record belongs to a unit. As in `journalctl`, `ssh` stands for `ssh.service`. */
export function isOfUnit(record: Pick<JournalRecord, "unit">, name: string): boolean {
  return record.unit === name || (!UNIT_TYPE.test(name) && record.unit === `${name}.service`);
}

/** @returns the cursor of the newest record, or undefined if the journal is empty */
export async function newestCursor(journal: Journal, signal: AbortSignal): Promise<string | undefined> {
  for await (const [newest] of journal.scan({ direction: "backward" }, signal)) return newest?.cursor;
  return undefined;
}
