// Call figures for tests of scaling.
import { type CallFigures, LATENCY_BOUNDS_MS, noCalls } from "../../gateway/call-figures.ts";

export interface Traffic {
  /** Including the failed calls. */
  readonly rps: number;
  /** Every call takes this long. */
  readonly latencyMs: number;
  readonly errorFraction?: number;
}

/** Returns the gateway's counters for this traffic to the function `web` of the deployment `app`. */
export function callsOf({ errorFraction = 0, latencyMs, rps }: Traffic, durationMs: number): CallFigures {
  const requests = Math.round((rps * durationMs) / 1_000);
  const bucket = LATENCY_BOUNDS_MS.filter((boundMs) => boundMs < latencyMs).length;
  const none = noCalls("app", "web");
  return {
    ...none,
    requests,
    errors: Math.round(requests * errorFraction),
    latencySumMs: requests * latencyMs,
    buckets: none.buckets.with(bucket, requests),
  };
}
