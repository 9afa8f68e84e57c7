import { backoffMs } from "./backoff.ts";
import type { Clock, Timer } from "./clock.ts";

interface VerificationBackoffComponents {
  readonly clock: Pick<Clock, "monotonic" | "setTimer">;
  /** Called when a retry is due. It should go through all items, and verify those for which `isDue` is true. */
  readonly onRetryDue: () => void;
}

const BACKOFF = { initialMs: 10_000, maximumMs: Number.POSITIVE_INFINITY } as const;
/** The last check comes an hour and a half after the first. */
const MAX_CHECKS = 10;

interface Failed {
  readonly checks: number;
  readonly dueMs: number;
}

/**
 * Exponential backoff for verifying records that other peers write. The evidence for a record can arrive after the record, so
 * one that fails is retried after 10 s, 20 s, 40 s and so on, and finally given up. A changed record is a new object, and
 * starts afresh.
 */
export class VerificationBackoff<Item extends object> {
  readonly #components: VerificationBackoffComponents;
  readonly #failed = new WeakMap<Item, Failed>();
  #timer: Timer | undefined;
  #wakesAtMs = Number.POSITIVE_INFINITY;
  #isStopped = false;

  constructor(components: VerificationBackoffComponents) {
    this.#components = components;
  }

  isDue(item: Item): boolean {
    const failed = this.#failed.get(item);
    if (failed === undefined) return true;
    if (failed.checks >= MAX_CHECKS) return false;
    if (this.#components.clock.monotonic() >= failed.dueMs) return true;
    this.#wakeAt(failed.dueMs);
    return false;
  }

  /** Records a failed verification, and schedules the retry. */
  failed(item: Item): void {
    const checks = (this.#failed.get(item)?.checks ?? 0) + 1;
    const dueMs = this.#components.clock.monotonic() + backoffMs(checks, BACKOFF);
    this.#failed.set(item, { checks, dueMs });
    if (checks < MAX_CHECKS) this.#wakeAt(dueMs);
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  #wakeAt(dueMs: number): void {
    if (this.#isStopped || dueMs >= this.#wakesAtMs) return;
    const { clock, onRetryDue } = this.#components;
    this.#timer?.cancel();
    this.#wakesAtMs = dueMs;
    this.#timer = clock.setTimer(() => {
      this.#wakesAtMs = Number.POSITIVE_INFINITY;
      onRetryDue();
    }, dueMs - clock.monotonic());
  }
}
