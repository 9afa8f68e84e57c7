import { type Clock, pollPauseMs, sleep } from "@pi-controller/runtime";

const WITHIN_MS = 3_000;

/**
 * Polls briefly for a record that may still be replicating: it was just written on another node, or this node has just joined.
 *
 * @returns undefined if it does not arrive
 */
export async function waitForRecord<T>(
  clock: Clock,
  look: () => T | undefined | Promise<T | undefined>,
): Promise<T | undefined> {
  const startedMs = clock.monotonic();
  for (;;) {
    const found = await look();
    const waitedMs = clock.monotonic() - startedMs;
    if (found !== undefined || waitedMs >= WITHIN_MS) return found;
    await sleep(clock, pollPauseMs(waitedMs));
  }
}
