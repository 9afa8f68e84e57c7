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

/** Four wrong codes are free. The fifth locks out for a minute, and each further one doubles that, up to an hour. */
export const codePolicy: AttemptPolicy = {
  free: 5,
  initialMs: 60_000,
  maximumMs: 3_600_000,
  forgetAfterMs: 24 * 3_600_000,
};

/** Persists lockouts across restarts, as the number of wrong codes per locked-out source. */
export interface LockOutStore {
  load(): Promise<ReadonlyMap<string, number>>;
  save(failures: ReadonlyMap<string, number>): Promise<void>;
}

interface Components {
  readonly clock: Pick<Clock, "monotonic">;
  readonly logger: Logger;
  readonly store: LockOutStore;
}

/** Limit on tracked sources; the least recent is evicted first. */
const MAX_SOURCES = 1_000;
const TOO_MANY = "Too many attempts to enrol this node";

/**
 * Limits attempts at this node's set-up code, across the mesh port and the set-up page.
 *
 * A code of 80 bits or more needs no lockout against guessing: at one proof per second, a one-in-a-million chance takes
 * 10^10 years. The limits only bound the work that strangers can cause, so one source never locks out another. Wrong
 * codes lock out their source address, since peer ids are free to create, and the only global limit is a rate. An
 * attacker with many addresses can slow others down only while the attack lasts.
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

  /** Stored lockouts restart in full, because the node does not know how long it was down. */
  async load(): Promise<void> {
    const { clock, store } = this.#components;
    const saved = await store.load();
    for (const [source, failures] of saved) {
      this.#failures.set(source, { failures, lastAtMs: clock.monotonic() });
    }
  }

  /** Resolves when pending saves have finished or failed. */
  saved(): Promise<void> {
    return this.#saving.drained();
  }

  /** Counts the start of an attempt. @throws MeshError RESOURCE_EXHAUSTED if there are too many */
  greet(address: string): void {
    this.#greetings(address, this.#components.clock.monotonic());
  }

  /** Call before checking a code. @throws MeshError RESOURCE_EXHAUSTED, in which case even a correct code is refused */
  tryCode(address: string): void {
    requireNoWait(this.lockedMs(address), "Too many wrong set-up codes from this address");
    const waitMs = this.#allProofs.take("all", this.#components.clock.monotonic());
    requireNoWait(waitMs, "Too many wrong set-up codes on this node");
  }

  /** Records a wrong code. */
  failed(address: string): void {
    const source = senderOf(address);
    const known = this.#failures.get(source);
    const attempts = afterFailure(known, codePolicy, this.#components.clock.monotonic());
    this.#failures.set(source, attempts);
    const lockedForMs = penaltyMs(attempts.failures, codePolicy);
    if (lockedForMs === 0) return;
    const message = "Temporarily blocked an address after too many wrong set-up codes";
    this.#components.logger.warn({ address, wrongCodes: attempts.failures, lockedForMs }, message);
    this.#save();
  }

  /** @returns for how many ms this address is locked out, 0 when it is not */
  lockedMs(address: string): number {
    const attempts = this.#failures.get(senderOf(address));
    return retryAfterMs(attempts, codePolicy, this.#components.clock.monotonic());
  }

  /** Saves are serialized and hold only lockouts, of which one source can cause only a few per hour. */
  #save(): void {
    const { logger, store } = this.#components;
    const counts = [...this.#failures].map(([source, { failures }]) => [source, failures] as const);
    const locked = new Map(counts.filter(([, failures]) => penaltyMs(failures, codePolicy) > 0));
    this.#saving
      .run(() => store.save(locked))
      .catch((error: unknown) =>
        logger.warn({ error }, "Failed to save lockouts; they will be lost on restart"),
      );
  }
}

const lockOutsSchema = z.record(z.string().max(64), z.int().min(1).max(1_000_000));

/** Stores lockouts in a file, so that they survive a power cycle. A file that could not be read is not replaced. */
export function lockOutFile(components: { readonly logger: Logger }, path: string): LockOutStore {
  let wasRead = false;
  return {
    async load() {
      try {
        const text = await readSmallFile(path);
        wasRead = true;
        return new Map(Object.entries(lockOutsSchema.parse(JSON.parse(text ?? "{}"))));
      } catch (error) {
        components.logger.warn({ path, error }, "Failed to read the saved lockouts; starting without any");
        return new Map();
      }
    },
    async save(failures) {
      if (wasRead) await writePrivateFile(path, JSON.stringify(Object.fromEntries(failures)));
    },
  };
}
