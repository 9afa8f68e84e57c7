import type { ClusterReport } from "./unit-status.ts";

/** Longer than a change of leader, or the time that a restarted peer takes to hear from the others. */
export const ABSENT_AFTER_MS = 30_000;
/** How often a cluster that is waiting for its turn polls the others. No event signals that one is still unreachable. */
export const RECHECK_MS = 5_000;

/** Distinguishes clusters that have been unreachable for a while from those that are merely changing leaders. */
export class ClusterOutageTracker {
  readonly #unreachable = new Map<string, { readonly sinceMs: number; readonly lastSeenMs: number }>();

  /** @param nowMs monotonic. @returns the absent clusters */
  update(reports: readonly ClusterReport[], nowMs: number): Set<string> {
    const absent = new Set<string>();
    for (const { cluster, isReachable } of reports) {
      const before = this.#unreachable.get(cluster);
      this.#unreachable.delete(cluster);
      if (isReachable) continue;
      // Nothing is checked between rollouts, and the cluster may have been reachable in the meantime.
      const sinceMs =
        before !== undefined && nowMs - before.lastSeenMs <= 3 * RECHECK_MS ? before.sinceMs : nowMs;
      this.#unreachable.set(cluster, { sinceMs, lastSeenMs: nowMs });
      if (nowMs - sinceMs >= ABSENT_AFTER_MS) absent.add(cluster);
    }
    return absent;
  }
}
