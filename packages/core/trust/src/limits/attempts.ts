import {
  type Clock,
  RateLimiter,
  type RateLimiterOptions,
  RecentMap,
  senderOf,
} from "@pi-controller/runtime";
import { requireNoWait } from "@pi-controller/schema";

/** How the wait grows with repeated failures. */
export interface AttemptPolicy {
  /** This many failures cost nothing: people mistype. */
  readonly free: number;
  /** Wait after the first failure that costs; doubles with each one after it. */
  readonly initialMs: number;
  readonly maximumMs: number;
  /** Failures are forgotten when there was none for this long. */
  readonly forgetAfterMs: number;
}

/** The failed attempts of one address or user name. */
export interface Attempts {
  readonly failures: number;
  /** When the last of them was; monotonic. */
  readonly lastAtMs: number;
}

/** @returns the failures that still count. Pure, as all here */
export function failuresAt(attempts: Attempts | undefined, policy: AttemptPolicy, nowMs: number): number {
  if (attempts === undefined || nowMs - attempts.lastAtMs >= policy.forgetAfterMs) return 0;
  return attempts.failures;
}

/** @returns how long to wait after so many failures in a row, from the last one, in ms */
export function penaltyMs(failures: number, policy: AttemptPolicy): number {
  if (failures < policy.free) return 0;
  return Math.min(policy.initialMs * 2 ** Math.min(failures - policy.free, 30), policy.maximumMs);
}

/** @returns after how many ms the next attempt may be made; 0 for at once */
export function retryAfterMs(attempts: Attempts | undefined, policy: AttemptPolicy, nowMs: number): number {
  if (attempts === undefined) return 0;
  const waitMs = penaltyMs(failuresAt(attempts, policy, nowMs), policy);
  return Math.max(0, attempts.lastAtMs + waitMs - nowMs);
}

export function afterFailure(attempts: Attempts | undefined, policy: AttemptPolicy, nowMs: number): Attempts {
  return { failures: failuresAt(attempts, policy, nowMs) + 1, lastAtMs: nowMs };
}

/** For tokens, which a program has right or wrong: nobody mistypes 256 bits, but a fleet may share an address. */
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

  /** @returns after how many ms this sender is listened to again; 0 for now */
  retryAfterMs(address: string): number {
    return retryAfterMs(this.#senders.get(senderOf(address)), this.#policy, this.#clock.monotonic());
  }

  failed(address: string): void {
    const sender = senderOf(address);
    const attempts = afterFailure(this.#senders.get(sender), this.#policy, this.#clock.monotonic());
    this.#senders.set(sender, attempts);
  }

  /** Looks at nothing from a sender that has to wait. @throws MeshError RESOURCE_EXHAUSTED, and what `look` throws */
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
 * Limits what strangers may ask: by sender, and over all senders.
 *
 * @returns counts one request; throws MeshError RESOURCE_EXHAUSTED with `retryAfterMs` when it is one too many
 */
export function requestLimit(
  ofSender: Rate,
  ofAll: Rate,
  refusal: string,
): (address: string, nowMs: number) => void {
  const senders = new RateLimiter({ ...ofSender, maxSenders: 1_000 });
  const all = new RateLimiter({ ...ofAll, maxSenders: 1 });
  // A sender's own share first, so that one who is beyond it takes nothing from the others'.
  return (address, nowMs) =>
    requireNoWait(senders.take(senderOf(address), nowMs) || all.take("all", nowMs), refusal);
}
