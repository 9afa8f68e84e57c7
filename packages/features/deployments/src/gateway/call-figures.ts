// A node's counters for the calls that it delivers, and calculations on them.
import * as z from "zod";

/** Upper bounds of the latency histogram. One more bucket counts everything slower. */
export const LATENCY_BOUNDS_MS: readonly number[] = [
  1, 2.5, 5, 10, 15, 25, 35, 50, 75, 100, 150, 250, 350, 500, 750, 1_000, 1_500, 2_500, 5_000, 10_000, 30_000,
];

/** Functions that a node keeps counters for. */
export const MAX_FUNCTIONS = 2_048;

const count = z.int().min(0);

export const callFiguresSchema = z.object({
  /** The deployment's name and the function's name, both as DNS labels. */
  deployment: z.string().max(63),
  function: z.string().max(63),
  requests: count,
  /** Requests that were refused for lack of capacity, got no answer, or got a 5xx status. */
  errors: count,
  /** Latency includes the wait for a free replica. */
  latencySumMs: z.number().min(0),
  /** Requests in each bucket of `LATENCY_BOUNDS_MS`; not cumulative. */
  buckets: z.array(count).length(LATENCY_BOUNDS_MS.length + 1),
});
export type CallFigures = z.infer<typeof callFiguresSchema>;

/** A node's counters since its peer started. */
export const nodeFiguresSchema = z.object({
  bootEpoch: count,
  functions: z.array(callFiguresSchema).max(MAX_FUNCTIONS),
});
export type NodeFigures = z.infer<typeof nodeFiguresSchema>;

export function noCalls(deployment: string, functionName: string): CallFigures {
  const buckets = Array.from({ length: LATENCY_BOUNDS_MS.length + 1 }, () => 0);
  return { deployment, function: functionName, requests: 0, errors: 0, latencySumMs: 0, buckets };
}

export function figuresKey(figures: Pick<CallFigures, "deployment" | "function">): string {
  return `${figures.deployment}/${figures.function}`;
}

/** Adds `other` to `one`, or subtracts it if `sign` is -1. No count falls below zero. */
export function combineFigures(one: CallFigures, other: CallFigures, sign: 1 | -1 = 1): CallFigures {
  const combine = (left: number, right = 0) => Math.max(0, left + sign * right);
  return {
    ...one,
    requests: combine(one.requests, other.requests),
    errors: combine(one.errors, other.errors),
    latencySumMs: combine(one.latencySumMs, other.latencySumMs),
    buckets: one.buckets.map((value, index) => combine(value, other.buckets[index])),
  };
}

/**
 * Estimates a latency quantile by linear interpolation within its bucket, like Prometheus' `histogram_quantile`.
 *
 * @param quantile such as 0.99
 * @returns undefined if there were no requests
 */
export function latencyQuantileMs(buckets: readonly number[], quantile: number): number | undefined {
  const rank = quantile * buckets.reduce((sum, value) => sum + value, 0);
  let below = 0;
  for (const [index, inBucket] of buckets.entries()) {
    if (inBucket > 0 && below + inBucket >= rank) {
      const lowerMs = LATENCY_BOUNDS_MS[index - 1] ?? 0;
      const upperMs = LATENCY_BOUNDS_MS[index] ?? lowerMs;
      return lowerMs + ((upperMs - lowerMs) * (rank - below)) / inBucket;
    }
    below += inBucket;
  }
  return undefined;
}
