import type { NodeId } from "@pi-controller/schema";
import { CongestionDetector } from "./congestion.ts";
import { Lateness } from "./lateness.ts";
import { TIMING } from "./timing.ts";

/** A timer that fires this late shows that the process is short of CPU or memory, or was blocked. */
const NOTABLE_LAG_MS = 100;
/** Each ms of lag is remembered for this many more. */
const HOLD_PER_LAG = 20;
/** Each second of overload is remembered for this long, which bridges the pauses of a build. */
const HOLD_PER_OVERLOAD_MS = 6_000;
/**
 * This peer becomes busy with this much evidence: a stall, two seconds of overload, or repeated lag. A garbage collection
 * or a brief burst of work stays below it, because idle machines have those too.
 */
const BUSY_FROM_HOLD_MS = TIMING.ownStallMs * HOLD_PER_LAG;
const MAXIMUM_HOLD_MS = 30_000;
/** How long a member counts as busy after it said so. Its predecessor on the ring asks far more often. */
const CLAIM_LIFETIME_MS = 5_000;

/**
 * Tracks whether this peer is busy, and which members say that they are. A busy process may stall for
 * seconds, and a busy observer may miss an answer, so both extend the timeout. Times are monotonic, in ms.
 */
export class LoadTracker {
  readonly congestion = new CongestionDetector();
  readonly lateness = new Lateness();
  #heldUntilMs = -Infinity;
  #busyUntilMs = -Infinity;
  readonly #claimedAtMs = new Map<NodeId, number>();

  isSelfBusy(nowMs: number): boolean {
    return nowMs < this.#busyUntilMs;
  }

  /** Refutations alone are no reason to back off, because a lossy network causes them too. */
  mustBackOff(nowMs: number): boolean {
    return (this.isSelfBusy(nowMs) && this.congestion.isActive(nowMs)) || this.lateness.ms(nowMs) > 0;
  }

  /** Records how late this process woke up. */
  lagged(lateMs: number, nowMs: number): void {
    if (lateMs >= NOTABLE_LAG_MS) this.#hold(lateMs * HOLD_PER_LAG, nowMs);
  }

  /** Records that the machine is overloaded, which usually shows before the first long stall. */
  overloaded(nowMs: number): void {
    this.#hold(HOLD_PER_OVERLOAD_MS, nowMs);
  }

  /** Records that a member said that it is busy. */
  claimed(id: NodeId, nowMs: number): void {
    this.#claimedAtMs.set(id, nowMs);
  }

  /** Whether a member said that it was busy shortly before it fell silent. */
  hasClaimed(id: NodeId, silentSinceMs: number): boolean {
    return silentSinceMs - (this.#claimedAtMs.get(id) ?? -Infinity) < CLAIM_LIFETIME_MS;
  }

  drop(id: NodeId): void {
    this.#claimedAtMs.delete(id);
  }

  /** Evidence adds up, so a brief burst is soon forgotten and a lasting load is not. */
  #hold(durationMs: number, nowMs: number): void {
    const holdMs = Math.min(Math.max(this.#heldUntilMs - nowMs, 0) + durationMs, MAXIMUM_HOLD_MS);
    this.#heldUntilMs = nowMs + holdMs;
    if (holdMs >= BUSY_FROM_HOLD_MS || this.isSelfBusy(nowMs)) this.#busyUntilMs = this.#heldUntilMs;
  }
}
