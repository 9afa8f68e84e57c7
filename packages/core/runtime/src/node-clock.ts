/**
 * The source of a node's time.
 *
 * - `mesh`: more than half of the members' clocks agree on it;
 * - `machine`: only this machine's clock, which nothing contradicts;
 * - `unknown`: none. The machine's clock is earlier than known past events, as on a first start in 1970.
 */
export type TimeBasis = "mesh" | "machine" | "unknown";

export interface NodeClockStatus {
  readonly basis: TimeBasis;
  /** How far this machine's clock is behind the trusted time, in ms; negative when ahead, and 0 within the tolerance. */
  readonly behindByMs: number;
}

/**
 * The port for a node's trusted time, which is used for timestamps and expiry checks because the machine's clock may be
 * years off. Measure durations with `Clock.monotonic` instead.
 */
export interface NodeClock {
  /** In ms since 1970. With basis `unknown`, this is a lower bound. */
  now(): number;
  /**
   * The current time according to another node, for timestamps that it will check. Differs from `now` only while the
   * mesh does not agree on the time.
   */
  nowAt(node: string): number;
  status(): NodeClockStatus;
}
