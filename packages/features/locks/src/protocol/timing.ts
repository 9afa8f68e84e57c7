import { MAX_TTL_MS } from "../limits.ts";

export interface LockTiming {
  readonly requestTimeoutMs: number;
  /** How long a promise may stay in memory only. Locks that are held for less cause no write. */
  readonly writeBehindMs: number;
  /** How often voters check on each other. */
  readonly checkIntervalMs: number;
  /** How long a voter may be unreachable before it is replaced. Long enough for a reboot. */
  readonly replaceAfterMs: number;
  /** The longest TTL that is granted, and so the time that a forced set waits. The same on all peers. */
  readonly maxTtlMs: number;
}

export const defaultTiming: LockTiming = {
  requestTimeoutMs: 3_000,
  writeBehindMs: 250,
  checkIntervalMs: 10_000,
  replaceAfterMs: 120_000,
  maxTtlMs: MAX_TTL_MS,
};

/** By how much the rates of two monotonic clocks may differ. Crystals drift a hundred times less. */
const DRIFT_ALLOWANCE = 0.01;

/** A time on this node's clock that lasts at least as long as `durationMs` on any other. */
export function withDrift(durationMs: number): number {
  return Math.ceil(durationMs * (1 + DRIFT_ALLOWANCE));
}
