import type { Clock, NodeClock, NodeClockStatus, TimeBasis } from "@pi-controller/runtime";
import { isByAuthority } from "./precedence.ts";
import type { SignedStatement } from "./signed-statement.ts";

/** Five years. Evidence that lies further beyond the making of this program says nothing. */
const MAX_AHEAD_MS = 5 * 365 * 86_400_000;
/**
 * Time goes on also while nobody knows it: else a token for minutes would be good for years. Slower, so that the
 * clock catches up when it is set.
 */
const RATE_WHILE_UNKNOWN = 0.5;
/** How long the comparison with other clocks is cached. */
const LOOK_AGAIN_MS = 5_000;

export interface MajorityClockComponents {
  readonly clock: Clock;
  /** The last time that was written down before this start, in ms since 1970; 0 for none. */
  readonly lastSeenMs: number;
}

export interface MajorityClockOptions {
  /** When this program was made, in ms since 1970: it is not earlier. */
  readonly buildDateMs: number;
  /** Whether a time server has set this machine's clock. */
  readonly isSynchronised?: () => boolean;
}

/**
 * Wall clocks of other members, by node, each as what it showed when this machine's monotonic clock was at 0, in ms since
 * 1970.
 */
export type OtherClocks = () => ReadonlyMap<string, number>;

const nobody: OtherClocks = () => new Map();

interface Comparison {
  readonly others: ReadonlyMap<string, number>;
  /** The time that most clocks agree on, in the same terms. Undefined without a majority. */
  readonly agreedMs: number | undefined;
  /** On the monotonic clock. */
  readonly untilMs: number;
}

interface Judgement {
  readonly nowMs: number;
  readonly machineMs: number;
  readonly basis: TimeBasis;
}

/**
 * Judges what time it is. What most members' clocks agree on counts, whatever this machine's own shows. Where there is no
 * majority, its own does, unless it is behind what this node has seen, as that of a Pi without a battery after a start:
 * then nobody knows the time, and the earliest that it can be counts.
 */
export class MajorityClock implements NodeClock {
  readonly #clock: Clock;
  readonly #buildDateMs: number;
  readonly #isSynchronised: () => boolean;
  #others: OtherClocks = nobody;
  #lastSeenMs: number;
  #newestIssuedMs = 0;
  /** It was not earlier than `atMs` at `sinceMs` of the monotonic clock. */
  #floor = { atMs: 0, sinceMs: 0 };
  /** Wall clock minus monotonic clock, at the last look. */
  #offsetMs: number | undefined;
  #comparison: Comparison | undefined;

  constructor(
    { clock, lastSeenMs }: MajorityClockComponents,
    { buildDateMs, isSynchronised }: MajorityClockOptions,
  ) {
    this.#clock = clock;
    this.#isSynchronised = isSynchronised ?? (() => false);
    this.#buildDateMs = buildDateMs;
    this.#lastSeenMs = this.#isCredible(lastSeenMs) ? lastSeenMs : 0;
  }

  compareWith(others: OtherClocks): void {
    this.#others = others;
    this.#comparison = undefined;
  }

  now(): number {
    return this.#judge().nowMs;
  }

  nowAt(node: string): number {
    const { basis, nowMs } = this.#judge();
    const theirsMs = basis === "mesh" ? undefined : this.#shownAt(node);
    return theirsMs !== undefined && theirsMs >= this.#buildDateMs ? theirsMs : nowMs;
  }

  /**
   * By how much another node's own clock is behind the time of this one, in ms; negative when ahead. 0 for what is no
   * cause for alarm, and for a node that was not heard of lately.
   */
  behindByMsOf(node: string): number {
    const { nowMs } = this.#judge();
    const behindByMs = nowMs - (this.#shownAt(node) ?? nowMs);
    return Math.abs(behindByMs) > AGREEMENT_MS ? behindByMs : 0;
  }

  status(): NodeClockStatus {
    const { basis, machineMs, nowMs } = this.#judge();
    const referenceMs = basis === "unknown" ? this.#earliestMs() : nowMs;
    const behindByMs = referenceMs - machineMs;
    return { basis, behindByMs: Math.abs(behindByMs) > AGREEMENT_MS ? behindByMs : 0 };
  }

  /**
   * Takes note of what the authority has signed. It counts only while nobody knows the time: one admin's login at a node
   * whose clock is ahead would otherwise move the time of all.
   */
  noteIssued(statements: Iterable<SignedStatement>): void {
    for (const { envelope, issuedAtMs } of statements) {
      if (!isByAuthority(envelope) || !this.#isCredible(issuedAtMs)) continue;
      this.#newestIssuedMs = Math.max(this.#newestIssuedMs, issuedAtMs);
    }
  }

  /** @returns the time to write down for the next start */
  remember(): number {
    const { basis, nowMs } = this.#judge();
    // Not what has passed while the time was unknown: what was once too late is caught up with some day.
    this.#lastSeenMs = Math.floor(basis === "unknown" ? this.#earliestMs() : nowMs);
    return this.#lastSeenMs;
  }

  #judge(): Judgement {
    const machineMs = this.#clock.now();
    const monotonicMs = this.#clock.monotonic();
    this.#noticeSetting(machineMs, monotonicMs);
    const agreedMs = this.#agreedMs(machineMs, monotonicMs);
    if (agreedMs !== undefined) {
      // Any later time came from a wrong clock.
      if (this.#lastSeenMs > agreedMs) this.#lastSeenMs = agreedMs;
      const isRight = Math.abs(machineMs - agreedMs) <= AGREEMENT_MS;
      return { nowMs: isRight ? machineMs : agreedMs, machineMs, basis: "mesh" };
    }
    if (this.#isPossible(machineMs)) return { nowMs: machineMs, machineMs, basis: "machine" };
    return { nowMs: this.#floorMs(monotonicMs), machineMs, basis: "unknown" };
  }

  /** A person or a time server that sets the clock while this runs knows better than what was written down. */
  #noticeSetting(machineMs: number, monotonicMs: number): void {
    const offsetMs = machineMs - monotonicMs;
    const isSet = this.#offsetMs !== undefined && Math.abs(offsetMs - this.#offsetMs) > AGREEMENT_MS;
    this.#offsetMs = offsetMs;
    if (!isSet) return;
    this.#comparison = undefined;
    if (machineMs >= this.#buildDateMs) this.#lastSeenMs = Math.min(this.#lastSeenMs, machineMs);
  }

  #agreedMs(machineMs: number, monotonicMs: number): number | undefined {
    if (this.#comparison === undefined || monotonicMs >= this.#comparison.untilMs) {
      if (machineMs < this.#lastSeenMs && machineMs >= this.#buildDateMs && this.#isSynchronised()) {
        this.#lastSeenMs = machineMs;
      }
      const others = this.#others();
      // Clocks that cannot be right have no say.
      const theirs = [...others.values()].filter((clockMs) => clockMs + monotonicMs >= this.#buildDateMs);
      const own = this.#isPossible(machineMs) ? [machineMs - monotonicMs] : [];
      const agreedMs = theirs.length === 0 ? undefined : agreedTime([...own, ...theirs]);
      this.#comparison = { others, agreedMs, untilMs: monotonicMs + LOOK_AGAIN_MS };
    }
    const { agreedMs } = this.#comparison;
    return agreedMs === undefined ? undefined : Math.floor(monotonicMs + agreedMs);
  }

  /** The current time on another node's own clock. */
  #shownAt(node: string): number | undefined {
    const clockMs = this.#comparison?.others.get(node);
    return clockMs === undefined ? undefined : Math.floor(this.#clock.monotonic() + clockMs);
  }

  #isPossible(machineMs: number): boolean {
    return machineMs >= Math.max(this.#buildDateMs, this.#lastSeenMs);
  }

  #floorMs(monotonicMs: number): number {
    const { atMs, sinceMs } = this.#floor;
    const passedMs = (monotonicMs - sinceMs) * RATE_WHILE_UNKNOWN;
    const earliestMs = this.#earliestMs();
    // Only what lies ahead of it counts: time does not go back when something new is learned.
    if (earliestMs > atMs + passedMs) this.#floor = { atMs: earliestMs, sinceMs: monotonicMs };
    return Math.max(earliestMs, Math.floor(atMs + passedMs));
  }

  #earliestMs(): number {
    return Math.max(this.#buildDateMs, this.#lastSeenMs, this.#newestIssuedMs);
  }

  #isCredible(timeMs: number): boolean {
    return timeMs <= this.#buildDateMs + MAX_AHEAD_MS;
  }
}

/** Clocks within this time of each other agree: more than unsynchronised ones drift apart in a week. */
export const AGREEMENT_MS = 60_000;

/**
 * Pure: what more than half of some clocks agree on, so that a minority of wrong or lying ones changes nothing.
 *
 * @param clocks what each shows at one moment, in ms
 * @returns the median of those that agree; undefined when no majority does
 */
export function agreedTime(clocks: readonly number[]): number | undefined {
  const sorted = clocks.toSorted((one, other) => one - other);
  const needed = Math.floor(sorted.length / 2) + 1;
  let best: readonly number[] = [];
  let start = 0;
  for (const [end, time] of sorted.entries()) {
    while (time - (sorted[start] ?? time) > AGREEMENT_MS) start++;
    if (end - start + 1 > best.length) best = sorted.slice(start, end + 1);
  }
  return best.length >= needed ? best[Math.floor(best.length / 2)] : undefined;
}
