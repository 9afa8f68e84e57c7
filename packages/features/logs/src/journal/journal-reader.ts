import type { Batch } from "@pi-controller/procedures/contract";
import { type Clock, SerialQueue, sleep } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import type * as z from "zod";
import {
  type followJournal,
  type JournalEntry,
  type JournalPage,
  type JournalQuery,
  KERNEL_UNIT,
  priorities,
} from "../contract/index.ts";
import { momentOf } from "../moment.ts";
import { isCursor } from "./cursor.ts";
import { type Journal, type JournalRecord, newestCursor } from "./journal.ts";

type Query = Omit<JournalQuery, "id">;
type FollowQuery = Omit<z.output<typeof followJournal.input>, "id">;

/** The cursor before the first record. */
const START = "0";
/** Ends the cursor of a full batch, after which the next poll need not wait. */
const MORE = ".m";
const MAX_PAGE_CHARACTERS = 1_000_000;
/** After this time a search returns what it has found, with a cursor from which it can go on. */
const SEARCH_MS = 2_000;
/** Includes the wait for other readers, and is below the deadline of a call. */
const TIMEOUT_MS = 7_000;
const MAX_WAITING = 32;
const FOLLOW_INTERVAL_MS = 1_000;
/** How far a follower may fall behind before it loses entries. */
const FOLLOW_GRACE_MS = 10_000;

/**
 * Answers queries, one at a time. It keeps nothing between them: a reader's position is its cursor, so a slow or absent
 * reader costs nothing.
 *
 * Every method throws a MeshError: FAILED_PRECONDITION without a journal, RESOURCE_EXHAUSTED or UNAVAILABLE when it is too busy.
 */
export class JournalReader {
  readonly #clock: Clock;
  readonly #journal: Journal;
  readonly #queue = new SerialQueue({
    maxWaiting: MAX_WAITING,
    refusal: () => new MeshError("RESOURCE_EXHAUSTED", "Too many clients are reading this node's journal"),
  });

  constructor(clock: Clock, journal: Journal) {
    this.#clock = clock;
    this.#journal = journal;
  }

  /** @throws MeshError INVALID_ARGUMENT for an invalid cursor, or for two cursors */
  async read(query: Query): Promise<JournalPage> {
    const { after, before } = query;
    if (after !== undefined && before !== undefined) {
      throw new MeshError("INVALID_ARGUMENT", "after: cannot be combined with before");
    }
    if (after !== START) checkCursor("after", after);
    checkCursor("before", before);
    return this.#inTurn((signal) =>
      after === undefined ? this.#readOlder(query, signal) : this.#readNewer(query, after, signal),
    );
  }

  /** Answers one poll of `journal.follow`. */
  async follow(query: FollowQuery, signal?: AbortSignal): Promise<Batch<JournalEntry>> {
    const untilMs = this.#clock.monotonic() + query.waitMs;
    const hasMore = query.cursor?.endsWith(MORE) === true;
    let cursor = hasMore ? query.cursor?.slice(0, -MORE.length) : query.cursor;
    if (cursor !== START) checkCursor("cursor", cursor);
    cursor ??= (await this.#inTurn((timeout) => newestCursor(this.#journal, timeout))) ?? START;
    if (query.cursor === undefined && query.waitMs === 0) return { cursor, changes: [], coalesced: 0 };
    // The pause comes first, or the follower of a busy journal would start one process after another.
    if (!hasMore && query.waitMs > 0)
      await sleep(this.#clock, Math.min(query.waitMs, FOLLOW_INTERVAL_MS), signal);
    for (;;) {
      const after: string = cursor;
      const page = await this.#inTurn((timeout) => this.#readNewer(query, after, timeout, FOLLOW_GRACE_MS));
      cursor = page.cursor;
      if (page.items.length > 0 || this.#clock.monotonic() + FOLLOW_INTERVAL_MS >= untilMs) {
        const suffix = page.items.length === query.limit ? MORE : "";
        return { cursor: cursor + suffix, changes: page.items, coalesced: page.skipped };
      }
      await sleep(this.#clock, FOLLOW_INTERVAL_MS, signal);
    }
  }

  /** @returns the kernel, and then the units in alphabetical order */
  async units(): Promise<string[]> {
    const units = await this.#inTurn((signal) => this.#journal.units(signal));
    return [
      KERNEL_UNIT,
      ...units.toSorted((one, other) => (one.toLowerCase() < other.toLowerCase() ? -1 : 1)),
    ];
  }

  async #inTurn<T>(task: (signal: AbortSignal) => Promise<T>): Promise<T> {
    const timeout = new AbortController();
    const timer = this.#clock.setTimer(
      () => timeout.abort(new MeshError("UNAVAILABLE", "Reading this node's journal timed out")),
      TIMEOUT_MS,
    );
    try {
      return await this.#queue.run(() => task(timeout.signal));
    } finally {
      timer.cancel();
    }
  }

  async #readOlder(query: Query, signal: AbortSignal): Promise<JournalPage> {
    const { before, boot, limit, priority, unit } = query;
    const { matches, sinceMs, untilMs } = filterOf(query, this.#clock.now());
    const deadlineMs = this.#clock.monotonic() + SEARCH_MS;
    const found: JournalRecord[] = [];
    let characters = 0;
    let newest = before;
    const page = (older: string | null): JournalPage => ({
      items: found.toReversed().map(entryOf),
      cursor: newest ?? START,
      older,
      skipped: 0,
    });
    const scan = { direction: "backward", cursor: before, untilMs, boot, priority, unit } as const;
    for await (const batch of this.#journal.scan(scan, signal)) {
      for (const record of batch) {
        newest ??= record.cursor;
        if (record.timeMs < sinceMs) return page(null);
        if (!matches(record)) continue;
        found.push(record);
        characters += sizeOf(record);
        if (found.length === limit || characters > MAX_PAGE_CHARACTERS) return page(record.cursor);
      }
      if (this.#clock.monotonic() >= deadlineMs) return page(batch.at(-1)?.cursor ?? null);
    }
    return page(null);
  }

  /** @param graceMs entries younger than this are left for the next call instead of displacing each other */
  async #readNewer(query: Query, after: string, signal: AbortSignal, graceMs?: number): Promise<JournalPage> {
    const { boot, limit, priority, unit } = query;
    const nowMs = this.#clock.now();
    const { matches } = filterOf(query, nowMs);
    const deadlineMs = this.#clock.monotonic() + SEARCH_MS;
    const found: JournalRecord[] = [];
    let characters = 0;
    let cursor = after;
    let skipped = 0;
    const page = (): JournalPage => ({
      items: found.map(entryOf),
      cursor,
      older: found[0]?.cursor ?? null,
      skipped,
    });
    const scan = {
      direction: "forward",
      cursor: after === START ? undefined : after,
      boot,
      priority,
      unit,
    } as const;
    for await (const batch of this.#journal.scan(scan, signal)) {
      for (const record of batch) {
        if (matches(record)) {
          while (found[0] !== undefined && (found.length === limit || characters > MAX_PAGE_CHARACTERS)) {
            if (graceMs !== undefined && found[0].timeMs > nowMs - graceMs) return page();
            characters -= sizeOf(found[0]);
            found.shift();
            skipped++;
          }
          found.push(record);
          characters += sizeOf(record);
        }
        cursor = record.cursor;
      }
      if (this.#clock.monotonic() >= deadlineMs) break;
    }
    return page();
  }
}

function checkCursor(field: string, cursor: string | undefined): void {
  if (cursor === undefined || isCursor(cursor)) return;
  throw new MeshError("INVALID_ARGUMENT", `${field}: must be a cursor from an earlier response`);
}

interface Filter {
  readonly sinceMs: number;
  readonly untilMs: number | undefined;
  readonly matches: (record: JournalRecord) => boolean;
}

/** Text is searched here and not by `journalctl --grep`, which takes a pattern and would see the secrets that are redacted. */
function filterOf({ search, since, until }: Query, nowMs: number): Filter {
  const sinceMs = since === undefined ? Number.NEGATIVE_INFINITY : momentOf(since, nowMs);
  const untilMs = until === undefined ? undefined : momentOf(until, nowMs);
  const text = search?.toLowerCase();
  return {
    sinceMs,
    untilMs,
    matches: ({ identifier, message, timeMs }) =>
      timeMs >= sinceMs &&
      (untilMs === undefined || timeMs <= untilMs) &&
      (text === undefined || `${identifier ?? ""} ${message}`.toLowerCase().includes(text)),
  };
}

function sizeOf({ identifier, message, unit }: JournalRecord): number {
  return message.length + (identifier?.length ?? 0) + (unit?.length ?? 0);
}

function entryOf({ identifier, message, pid, severity, timeMs, unit }: JournalRecord): JournalEntry {
  const priority = priorities[severity] ?? "info";
  return { time: new Date(timeMs).toISOString(), priority, unit, identifier, pid, message };
}
