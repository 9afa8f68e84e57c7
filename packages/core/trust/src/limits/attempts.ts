import {
  backoffMs,
  type Clock,
  RateLimiter,
  type RateLimiterOptions,
  RecentMap,
  senderOf,
} from "@pi-controller/runtime";
import { requireNoWait } from "@pi-controller/schema";

/** How the wait grows with repeated failures. */
export interface AttemptPolicy {
  /** The failure count at which waits begin, which leaves room for typos. */
  readonly free: number;
  /** The first wait, which doubles with each further failure. */
  readonly initialMs: number;
  readonly maximumMs: number;
  /** Failures are forgotten after this long without one. */
  readonly forgetAfterMs: number;
}

/** The failed attempts of one address or user name. */
export interface Attempts {
  readonly failures: number;
  /** Monotonic time of the last failure. */
  readonly lastAtMs: number;
}

/** @returns the number of failures that have not been forgotten */
export function failuresAt(attempts: Attempts | undefined, policy: AttemptPolicy, nowMs: number): number {
  if (attempts === undefined || nowMs - attempts.lastAtMs >= policy.forgetAfterMs) return 0;
  return attempts.failures;
}

/** @returns the wait in ms after the last of this many consecutive failures */
export function penaltyMs(failures: number, policy: AttemptPolicy): number {
  if (failures < policy.free) return 0;
  return backoffMs(failures - policy.free + 1, policy);
}

/** @returns the ms until the next attempt is allowed; 0 if it is allowed now */
export function retryAfterMs(attempts: Attempts | undefined, policy: AttemptPolicy, nowMs: number): number {
  if (attempts === undefined) return 0;
  const waitMs = penaltyMs(failuresAt(attempts, policy, nowMs), policy);
  return Math.max(0, attempts.lastAtMs + waitMs - nowMs);
}

export function afterFailure(attempts: Attempts | undefined, policy: AttemptPolicy, nowMs: number): Attempts {
  return { failures: failuresAt(attempts, policy, nowMs) + 1, lastAtMs: nowMs };
}

/** The policy for tokens. Programs do not mistype them, but a whole fleet may share one address. */
const defaultPolicy: AttemptPolicy = {
  free: 20,
  initialMs: 1_000,
  maximumMs: 60_000,
  forgetAfterMs: 10 * 60_000,
};

/** Limits invalid credentials per address, in bounded memory. */
export class AddressLimit {
  readonly #clock: Pick<Clock, "monotonic">;
  readonly #policy: AttemptPolicy;
  readonly #senders: RecentMap<string, Attempts>;

  constructor(
    components: { readonly clock: Pick<Clock, "monotonic"> },
    options: { readonly policy?: AttemptPolicy; readonly maxSenders?: number } = {},
  ) {
    this.#clock = components.clock;
    this.#policy = options.policy ?? defaultPolicy;
    this.#senders = new RecentMap(options.maxSenders ?? 4_096);
  }

  /** @returns the ms until this sender may try again; 0 if it may now */
  retryAfterMs(address: string): number {
    return retryAfterMs(this.#senders.get(senderOf(address)), this.#policy, this.#clock.monotonic());
  }

  failed(address: string): void {
    const sender = senderOf(address);
    const attempts = afterFailure(this.#senders.get(sender), this.#policy, this.#clock.monotonic());
    this.#senders.set(sender, attempts);
  }

  /** Runs `look` unless the sender must wait. @throws MeshError RESOURCE_EXHAUSTED, and whatever `look` throws */
  async guard<Found>(address: string, refusal: string, look: () => Promise<Found>): Promise<Found> {
    requireNoWait(this.retryAfterMs(address), refusal);
    try {
      return await look();
    } catch (error) {
      this.failed(address);
      throw error;
    }
  }

  get size(): number {
    return this.#senders.size;
  }
}

type Rate = Pick<RateLimiterOptions, "perSecond" | "burst">;

/**
 * Rate-limits unauthenticated requests, per sender and overall.
 *
 * @returns a function that counts one request, and throws MeshError RESOURCE_EXHAUSTED with `retryAfterMs` if it
 *   exceeds a limit
 */
export function requestLimit(
  ofSender: Rate,
  ofAll: Rate,
  refusal: string,
): (address: string, nowMs: number) => void {
  const senders = new RateLimiter({ ...ofSender, maxSenders: 1_000 });
  const all = new RateLimiter({ ...ofAll, maxSenders: 1 });
  // Check the sender's limit first, so that a sender over it does not use up the shared budget.
  return (address, nowMs) =>
    requireNoWait(senders.take(senderOf(address), nowMs) || all.take("all", nowMs), refusal);
}
