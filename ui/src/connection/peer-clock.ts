/**
 * A reading of a peer's clock. A Pi has no battery-backed clock, so ages are calculated with the peer's clock and never
 * with the browser's.
 */
export interface PeerClock {
  /** The peer's wall clock, in ms since 1970. */
  readonly reportedMs: number;
  /** This page's monotonic time when the reading arrived, in ms. */
  readonly receivedAt: number;
}

/** The peer's wall clock now, in ms since 1970. */
export function peerTime(clock: PeerClock, now: number): number {
  return clock.reportedMs + (now - clock.receivedAt);
}

/** The age of a timestamp from the peer, in ms and never negative. Returns null for null. */
export function ageOf(timestamp: string | null, clock: PeerClock, now: number): number | null {
  return timestamp === null ? null : Math.max(0, peerTime(clock, now) - Date.parse(timestamp));
}
