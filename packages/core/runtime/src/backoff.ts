import { jitter, type Random } from "./random.ts";

const LEAST_POLL_MS = 100;

interface BackoffRange {
  /** Wait after the first failure. */
  readonly initialMs: number;
  /** The wait never grows beyond this. */
  readonly maximumMs: number;
}

export interface BackoffOptions extends BackoffRange {
  /** Random variation of the wait, as a fraction from 0 to 1. */
  readonly jitterFraction: number;
}

/**
 * How long to wait before the next attempt: doubles with every failure up to the maximum. Without `random`, there is no jitter.
 *
 * @param failures how many attempts have failed in a row, at least 1
 * @returns ms
 */
export function backoffMs(
  failures: number,
  range: BackoffRange & { readonly jitterFraction?: never },
): number;
export function backoffMs(failures: number, options: BackoffOptions, random: Random): number;
export function backoffMs(
  failures: number,
  options: BackoffRange & Partial<BackoffOptions>,
  random?: Random,
): number {
  const exponent = Math.min(Math.max(failures, 1) - 1, 30);
  const waitMs = Math.min(options.initialMs * 2 ** exponent, options.maximumMs);
  return random === undefined ? waitMs : jitter(random, waitMs, options.jitterFraction ?? 0);
}

/**
 * The pause before the next poll for something that may happen at any time: a tenth of the time waited so far.
 * A quick result is noticed quickly, and a long wait needs few polls.
 *
 * @param waitedMs since the first poll
 * @returns ms, from 100 to the maximum
 */
export function pollPauseMs(waitedMs: number, maximumMs = 1_000): number {
  return Math.min(Math.max(waitedMs / 10, LEAST_POLL_MS), maximumMs);
}
