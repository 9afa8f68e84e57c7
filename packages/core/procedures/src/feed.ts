import { type Clock, sleep, sleepUntilWoken, type Unsubscribe } from "@pi-controller/runtime";
import type { Batch, Poll } from "./procedure.ts";

/**
 * The last changes of something, of bounded size: each reader has a cursor of their own and reads at their own pace. One
 * that is too slow is told how many they missed.
 */
export interface Feed<Change> {
  /** Where a new reader begins: now. */
  cursor(): string;
  /** At most `limit`; at once, empty or not. A cursor of another life of this peer begins anew (coalesced 0). */
  read(cursor: string, limit: number): Batch<Change>;
  /** Calls back, at most once until the next `read`, when there is something new. */
  observe(listener: () => void): Unsubscribe;
}

/**
 * Answers a call of a procedure that yields. What `wanted` leaves out is neither told nor counted; what was overwritten is
 * counted for all, since nobody knows any more whose it was.
 *
 * @param signal ends the waiting; its reason is thrown
 * @returns empty when nothing came in time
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
