import {
  type Clock,
  type Logger,
  RateLimiter,
  RecentMap,
  SerialQueue,
  senderOf,
} from "@pi-controller/runtime";
import { requireNoWait } from "@pi-controller/schema";
import * as z from "zod";
import { readSmallFile, writePrivateFile } from "../../files/secret-files.ts";
import {
  type AttemptPolicy,
  type Attempts,
  afterFailure,
  penaltyMs,
  requestLimit,
  retryAfterMs,
} from "../../limits/attempts.ts";

/** Four wrong codes cost nothing; the fifth costs a minute, each one after it twice as much, up to an hour. */
const codePolicy: AttemptPolicy = {
  free: 5,
  initialMs: 60_000,
  maximumMs: 3_600_000,
  forgetAfterMs: 24 * 3_600_000,
};

/** Where lock-outs outlive a restart: how many wrong codes each source that is locked out has shown. */
export interface LockOutStore {
  load(): Promise<ReadonlyMap<string, number>>;
  save(failures: ReadonlyMap<string, number>): Promise<void>;
}

interface Components {
  readonly clock: Pick<Clock, "monotonic">;
  readonly logger: Logger;
  readonly store: LockOutStore;
}

/** Sources of which anything is remembered; whose last attempt is longest ago is forgotten when there are more. */
const MAX_SOURCES = 1_000;
const TOO_MANY = "Too many attempts to enrol this node";

/**
 * How often the set-up code of this node may be tried, over the mesh port and the set-up page together.
 *
 * A code of 80 bits and more needs no lock-out against guessing: at one proof a second, a chance of one in a
 * million takes 10^10 years. What has to be kept in bounds is the work that strangers cause. So nothing that one
 * source does locks out another: wrong codes lock out their own source, by its address, since peer ids cost
 * nothing to make. Over all sources only the rate is limited. An attacker with very many addresses at once can slow
 * others down for as long as the attack goes on, and no longer.
 */
export class AttemptLimits {
  readonly #components: Components;
  readonly #failures = new RecentMap<string, Attempts>(MAX_SOURCES);
  readonly #greetings = requestLimit({ perSecond: 2, burst: 20 }, { perSecond: 20, burst: 60 }, TOO_MANY);
  readonly #allProofs = new RateLimiter({ perSecond: 1, burst: 20, maxSenders: 1 });
  readonly #saving = new SerialQueue();

  constructor(components: Components) {
    this.#components = components;
  }

  /** Lock-outs that were there when the node stopped begin anew: it does not know how long that is ago. */
  async load(): Promise<void> {
    const { clock, store } = this.#components;
    const saved = await store.load();
    for (const [source, failures] of saved) {
      this.#failures.set(source, { failures, lastAtMs: clock.monotonic() });
    }
  }

  /** Resolves when what is to outlive a restart is stored, as far as it can be. */
  saved(): Promise<void> {
    return this.#saving.drained();
  }

  /** Counts somebody who begins an attempt. @throws MeshError RESOURCE_EXHAUSTED when there are too many */
  greet(address: string): void {
    this.#greetings(address, this.#components.clock.monotonic());
  }

  /** To be called before a code is looked at. @throws MeshError RESOURCE_EXHAUSTED: not even a right one counts */
  tryCode(address: string): void {
    requireNoWait(this.lockedMs(address), "Too many wrong set-up codes from this address");
    const waitMs = this.#allProofs.take("all", this.#components.clock.monotonic());
    requireNoWait(waitMs, "Too many wrong set-up codes on this node");
  }

  /** Takes note of a wrong code. */
  failed(address: string): void {
    const source = senderOf(address);
    const known = this.#failures.get(source);
    const attempts = afterFailure(known, codePolicy, this.#components.clock.monotonic());
    this.#failures.set(source, attempts);
    const lockedForMs = penaltyMs(attempts.failures, codePolicy);
    if (lockedForMs === 0) return;
    const message = "Too many wrong set-up codes from one address: it is temporarily blocked";
    this.#components.logger.warn({ address, wrongCodes: attempts.failures, lockedForMs }, message);
    this.#save();
  }

  /** @returns for how many ms this address is locked out, 0 when it is not */
  lockedMs(address: string): number {
    const attempts = this.#failures.get(senderOf(address));
    return retryAfterMs(attempts, codePolicy, this.#components.clock.monotonic());
  }

  /** One after the other; only lock-outs, of which one source can cause a few an hour. */
  #save(): void {
    const { logger, store } = this.#components;
    const counts = [...this.#failures].map(([source, { failures }]) => [source, failures] as const);
    const locked = new Map(counts.filter(([, failures]) => penaltyMs(failures, codePolicy) > 0));
    this.#saving
      .run(() => store.save(locked))
      .catch((error: unknown) =>
        logger.warn({ error }, "Lock-outs could not be stored: a restart ends them"),
      );
  }
}

const lockOutsSchema = z.record(z.string().max(64), z.int().min(1).max(1_000_000));

/** Keeps lock-outs in a file, so that a power cycle ends none. One that cannot be read holds none. */
export function lockOutFile(components: { readonly logger: Logger }, path: string): LockOutStore {
  return {
    async load() {
      try {
        const text = await readSmallFile(path);
        return new Map(Object.entries(lockOutsSchema.parse(JSON.parse(text ?? "{}"))));
      } catch (error) {
        components.logger.warn({ path, error }, "Stored lock-outs cannot be read: there are none");
        return new Map();
      }
    },
    save: (failures) => writePrivateFile(path, JSON.stringify(Object.fromEntries(failures))),
  };
}
