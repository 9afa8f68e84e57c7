import { RecentMap } from "./recent-map.ts";

export interface RateLimiterOptions {
  readonly perSecond: number;
  readonly burst: number;
  /** Beyond this number, the least recently seen sender is evicted. */
  readonly maxSenders: number;
}

interface Bucket {
  readonly tokens: number;
  readonly atMs: number;
}

/** A token bucket per sender, in bounded memory. */
export class RateLimiter {
  readonly #options: RateLimiterOptions;
  readonly #buckets: RecentMap<string, Bucket>;

  constructor(options: RateLimiterOptions) {
    this.#options = options;
    this.#buckets = new RecentMap(options.maxSenders);
  }

  /**
   * Takes one token.
   *
   * @param nowMs monotonic
   * @returns 0 if a token was available, otherwise the ms until there is one
   */
  take(sender: string, nowMs: number): number {
    const { perSecond, burst } = this.#options;
    const bucket = this.#buckets.get(sender) ?? { tokens: burst, atMs: nowMs };
    const tokens = Math.min(burst, bucket.tokens + ((nowMs - bucket.atMs) / 1_000) * perSecond);
    const granted = tokens >= 1;
    this.#buckets.set(sender, { tokens: granted ? tokens - 1 : tokens, atMs: nowMs });
    return granted ? 0 : ((1 - tokens) / perSecond) * 1_000;
  }

  get size(): number {
    return this.#buckets.size;
  }
}
