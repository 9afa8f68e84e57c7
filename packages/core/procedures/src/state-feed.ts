import { type Clock, sleep, sleepUntilWoken, type Unsubscribe } from "@pi-controller/runtime";
import type { Batch, Poll } from "./procedure.ts";

/**
 * A feed for readers that need only the latest state. Its cursor is a hash of what the reader has seen, so nothing is kept
 * or computed between polls.
 */
export interface StateFeed<Change> {
  /**
   * @param cursor undefined for a new reader
   * @returns the current cursor, and the change that brings the reader up to date. It is ignored if the cursor is the same
   */
  read(cursor: string | undefined): Promise<{ readonly cursor: string; readonly change: Change }>;
  /** Calls back when the state may have changed. A change that it misses is found by the next poll. */
  observe(listener: () => void): Unsubscribe;
}

/**
 * Answers one poll. A new reader gets the current state at once.
 *
 * @param signal ends the wait; its reason is thrown
 * @returns an empty batch if nothing changed in time
 */
export async function pollState<Change>(
  feed: StateFeed<Change>,
  { cursor: seen, waitMs, gatherMs }: Poll,
  { clock, signal }: { readonly clock: Clock; readonly signal?: AbortSignal | undefined },
): Promise<Batch<Change>> {
  const untilMs = clock.monotonic() + waitMs;
  if (gatherMs > 0) await sleep(clock, gatherMs, signal);
  let isStale = false;
  // Subscribed before the first read, because the state can change while it is being read.
  const unsubscribe = feed.observe(() => {
    isStale = true;
  });
  try {
    for (;;) {
      signal?.throwIfAborted();
      isStale = false;
      const { cursor, change } = await feed.read(seen);
      if (cursor !== seen) return { cursor, changes: [change], coalesced: 0 };
      const leftMs = untilMs - clock.monotonic();
      if (leftMs > 0 && !isStale) await sleepUntilWoken(clock, leftMs, (wake) => feed.observe(wake), signal);
      if (leftMs <= 0 || !isStale) return { cursor, changes: [], coalesced: 0 };
    }
  } finally {
    unsubscribe();
  }
}
