import { type Clock, sleep } from "./clock.ts";
import { RecentMap } from "./recent-map.ts";

/** Short, so that a flood of one request cannot hold up another, and few requests wait at a time. */
const MAX_WAIT_MS = 250;
const MAX_SENDERS = 1_024;

/** Slows each sender down by making requests wait their turn, for those that a `RateLimiter` must not refuse. */
export class Pacer {
  readonly #clock: Clock;
  readonly #intervalMs: number;
  readonly #nextTurnsMs = new RecentMap<string, number>(MAX_SENDERS);

  constructor(clock: Clock, { perSecond }: { readonly perSecond: number }) {
    this.#clock = clock;
    this.#intervalMs = 1_000 / perSecond;
  }

  async turn(sender: string): Promise<void> {
    const nowMs = this.#clock.monotonic();
    const waitMs = Math.min(Math.max(0, (this.#nextTurnsMs.get(sender) ?? nowMs) - nowMs), MAX_WAIT_MS);
    this.#nextTurnsMs.set(sender, nowMs + waitMs + this.#intervalMs);
    if (waitMs > 0) await sleep(this.#clock, waitMs);
  }
}
