// Which of a node's numbered events a log has received, and which it lacks.
import type { Database } from "@pi-controller/database";
import type { EventGap, NodeId } from "@pi-controller/schema";
import * as z from "zod";
import type { Stamp } from "../event-codec.ts";

/** Consecutive events of one run of a node. Both numbers are inclusive. */
export type Span = readonly [run: string, first: number, last: number];
/** The place of an event among those of its source. */
export type Place = readonly [run: string, number: number];

/** For each source. A span ends at a restart or a gap, so this is years of history. */
export const MAX_SPANS = 500;
const MAX_GAPS = 100;

export const SPANS_TABLE = `CREATE TABLE spans (
  source TEXT NOT NULL,
  run TEXT NOT NULL,
  first INTEGER NOT NULL,
  last INTEGER NOT NULL,
  first_ms INTEGER NOT NULL,
  last_ms INTEGER NOT NULL,
  PRIMARY KEY (source, run, first)
) STRICT, WITHOUT ROWID`;

const spanRowSchema = z.object({
  run: z.string(),
  first: z.int(),
  last: z.int(),
  first_ms: z.int(),
  last_ms: z.int(),
});
const gapRowSchema = z.object({
  source: z.string(),
  count: z.int(),
  since_ms: z.int().nullable(),
  until_ms: z.int(),
});

/** The spans in the event log's database. They outlast their events, so that nothing deleted is fetched again. */
export class SpanTable {
  readonly #database: Database;

  constructor(database: Database) {
    this.#database = database;
  }

  /** @returns oldest first */
  of(source: NodeId): Span[] {
    return this.#database
      .all("SELECT * FROM spans WHERE source = ? ORDER BY run, first", source)
      .map((row) => spanRowSchema.parse(row))
      .map(({ first, last, run }) => [run, first, last]);
  }

  /**
   * Records an event. Call it inside a transaction.
   *
   * @param timeMs the event's timestamp
   * @returns `known` if it was recorded before, and `after-gap` if the event before it is missing
   */
  add(source: NodeId, { number, run }: Stamp, timeMs: number): "after-gap" | "known" | "next" {
    const before = this.#one("first <= ? ORDER BY first DESC", source, run, number);
    if (before !== undefined && before.last >= number) return "known";
    const after = this.#one("first = ?", source, run, number + 1);
    if (after !== undefined) {
      this.#database.run(
        "DELETE FROM spans WHERE source = ? AND run = ? AND first = ?",
        source,
        run,
        after.first,
      );
    }
    const continued = before?.last === number - 1 ? before : undefined;
    this.#database.run(
      "INSERT OR REPLACE INTO spans (source, run, first, last, first_ms, last_ms) VALUES (?, ?, ?, ?, ?, ?)",
      ...[source, run, continued?.first ?? number, after?.last ?? number],
      ...[continued?.first_ms ?? timeMs, after?.last_ms ?? timeMs],
    );
    if (continued !== undefined) return "next";
    this.#trim(source);
    const previous = this.#database.get(
      "SELECT 1 FROM spans WHERE source = ? AND last = ?",
      source,
      number - 1,
    );
    return number === 1 || previous !== undefined ? "next" : "after-gap";
  }

  /**
   * The missing numbers between the spans of each source, and before its first one. A run may continue any earlier run, because
   * a restored card starts with its old time, and so sorts its run among those that it has lost.
   *
   * @param fromMs leaves out the gaps that ended earlier
   * @param toMs leaves out those that began then or later
   * @returns the newest ones, newest first
   */
  gaps(fromMs: number, toMs: number): EventGap[] {
    const rows = this.#database.all(
      `SELECT * FROM (
         SELECT source, run, first, run = LAG(run) OVER spans AS is_within_run,
           first - 1 - LAG(last, 1, 0) OVER spans AS count, LAG(last_ms) OVER spans AS since_ms, first_ms AS until_ms
         FROM spans WINDOW spans AS (PARTITION BY source ORDER BY run, first)
       ) AS gap WHERE count > 0 AND until_ms >= ? AND IFNULL(since_ms, 0) < ? AND (
         is_within_run OR NOT EXISTS (SELECT 1 FROM spans WHERE source = gap.source AND run < gap.run AND last = gap.first - 1)
       ) ORDER BY until_ms DESC LIMIT ?`,
      ...[fromMs, toMs, MAX_GAPS],
    );
    return rows
      .map((row) => gapRowSchema.parse(row))
      .map(({ count, since_ms, source, until_ms }) => ({
        source,
        count,
        since: since_ms === null ? null : new Date(since_ms).toISOString(),
        until: new Date(until_ms).toISOString(),
      }));
  }

  #one(condition: string, source: NodeId, run: string, number: number) {
    const sql = `SELECT * FROM spans WHERE source = ? AND run = ? AND ${condition} LIMIT 1`;
    return spanRowSchema.optional().parse(this.#database.get(sql, source, run, number));
  }

  #trim(source: NodeId): void {
    this.#database.run(
      `DELETE FROM spans WHERE source = ?1 AND (run, first) <= (
         SELECT run, first FROM spans WHERE source = ?1 ORDER BY run DESC, first DESC LIMIT 1 OFFSET ?2
       )`,
      source,
      MAX_SPANS,
    );
  }
}

/**
 * Cuts spans down to their newest events.
 *
 * @param spans oldest first
 * @returns `after` is the place before the first event that is kept, or null if there is room for older ones
 */
export function newestOf(spans: readonly Span[], count: number): { spans: Span[]; after: Place | null } {
  const kept: Span[] = [];
  let room = count;
  for (const [run, first, last] of spans.toReversed()) {
    const start = Math.max(first, last - room + 1);
    kept.unshift([run, start, last]);
    room -= last - start + 1;
    if (room === 0 || kept.length === MAX_SPANS) return { spans: kept, after: [run, start - 1] };
  }
  return { spans: kept, after: null };
}

/** The parts of `spans` that are newer than `after` and not in `held`. Both lists, and the result, are oldest first. */
export function subtract(spans: readonly Span[], held: readonly Span[], after: Place | null): Span[] {
  const heldByRun = Map.groupBy(held, ([run]) => run);
  return spans.flatMap(([run, first, last]) => {
    if (after !== null && run < after[0]) return [];
    const rest: Span[] = [];
    let next = run === after?.[0] ? Math.max(first, after[1] + 1) : first;
    for (const [, from, to] of heldByRun.get(run) ?? []) {
      if (from > last) break;
      if (from > next) rest.push([run, next, from - 1]);
      next = Math.max(next, to + 1);
    }
    return next <= last ? [...rest, [run, next, last] as const] : rest;
  });
}
