import { MIN_INTERVAL_MS } from "./metrics-budget.ts";

/** Covers several refreshes of an open page. */
const WATCH_MS = 10_000;
/** Outlasts two lost messages, and is long enough for a request to reach the others and their samples to come back. */
const REQUEST_MS = 3.5 * MIN_INTERVAL_MS;

/**
 * Tracks whether anybody is looking at the mesh's metrics. If so, peers send each sample at once; otherwise they send
 * batches. All times are monotonic.
 */
export class MetricsDemand {
  #watchedSinceMs = 0;
  #watchedUntilMs = Number.NEGATIVE_INFINITY;
  #requestedUntilMs = Number.NEGATIVE_INFINITY;

  /** Somebody reads other nodes' metrics at this peer. */
  watch(nowMs: number): void {
    if (!this.isWatched(nowMs)) this.#watchedSinceMs = nowMs;
    this.#watchedUntilMs = nowMs + WATCH_MS;
  }

  /** Another peer has asked for live samples. */
  request(nowMs: number): void {
    this.#requestedUntilMs = nowMs + REQUEST_MS;
  }

  /** Whether this peer asks the others for live samples. */
  isWatched(nowMs: number): boolean {
    return nowMs < this.#watchedUntilMs;
  }

  /** Whether this peer sends each sample at once. A watched peer does, because its messages carry the request. */
  sendsLive(nowMs: number): boolean {
    return this.isWatched(nowMs) || nowMs < this.#requestedUntilMs;
  }

  /** Whether this peer has asked for long enough that every reachable peer sends live samples. */
  expectsLive(nowMs: number): boolean {
    return this.isWatched(nowMs) && nowMs - this.#watchedSinceMs >= REQUEST_MS;
  }
}
