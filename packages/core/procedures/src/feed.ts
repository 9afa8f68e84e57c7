import { type Clock, sleep, sleepUntilWoken, type Unsubscribe } from "@pi-controller/runtime";
import type { Batch, Poll } from "./procedure.ts";

/** A bounded buffer of recent changes. Each reader has its own cursor, and a slow one learns how many changes it missed. */
export interface Feed<Change> {
  /** The current position, where a new reader starts. */
  cursor(): string;
  /** Returns up to `limit` changes without waiting. A cursor from an earlier run of this peer starts over, with `coalesced` 0. */
  read(cursor: string, limit: number): Batch<Change>;
  /** Calls back, at most once until the next `read`, when there is something new. */
  observe(listener: () => void): Unsubscribe;
}

/**
 * Answers one poll. Changes that `wanted` rejects are neither returned nor counted. Overwritten changes are counted for every
 * reader, because they can no longer be filtered.
 *
 * @param signal ends the wait; its reason is thrown
 * @returns an empty batch if nothing changed in time
 */
export async function pollFeed<Change>(
  feed: Feed<Change>,
  { cursor: from, limit, waitMs, gatherMs }: Poll,
  wanted: (change: Change) => boolean,
  { clock, signal }: { readonly clock: Clock; readonly signal?: AbortSignal | undefined },
): Promise<Batch<Change>> {
  let cursor = from ?? feed.cursor();
  const untilMs = clock.monotonic() + waitMs;
  if (gatherMs > 0) await sleep(clock, gatherMs, signal);
  for (;;) {
    signal?.throwIfAborted();
    const batch = feed.read(cursor, limit);
    cursor = batch.cursor;
    const changes = batch.changes.filter(wanted);
    if (changes.length > 0 || batch.coalesced > 0) return { cursor, changes, coalesced: batch.coalesced };
    if (batch.changes.length > 0) continue;
    const leftMs = untilMs - clock.monotonic();
    if (leftMs <= 0) return { cursor, changes: [], coalesced: 0 };
    await sleepUntilWoken(clock, leftMs, (wake) => feed.observe(wake), signal);
  }
}
