import type { Clock, Timer } from "./clock.ts";

interface PatientChecksComponents {
  readonly clock: Pick<Clock, "monotonic" | "setTimer">;
  /** Called when something is due again: to go through all items, and check those that `isDue`. */
  readonly look: () => void;
}

const FIRST_MS = 10_000;
/** The last one is an hour and a half after the first. */
const MAX_CHECKS = 10;

interface Failed {
  readonly checks: number;
  readonly dueMs: number;
}

/**
 * Which records to check, of many that others write: what proves one may come later than the record. So one that proves
 * nothing is checked again after ten seconds, twenty, forty, and so on, and then never; a changed record is another object.
 */
export class PatientChecks<Item extends object> {
  readonly #components: PatientChecksComponents;
  readonly #failed = new WeakMap<Item, Failed>();
  #timer: Timer | undefined;
  #wakesAtMs = Number.POSITIVE_INFINITY;
  #isStopped = false;

  constructor(components: PatientChecksComponents) {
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

  /** It did not pass. */
  failed(item: Item): void {
    const checks = (this.#failed.get(item)?.checks ?? 0) + 1;
    const dueMs = this.#components.clock.monotonic() + FIRST_MS * 2 ** (checks - 1);
    this.#failed.set(item, { checks, dueMs });
    if (checks < MAX_CHECKS) this.#wakeAt(dueMs);
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  #wakeAt(dueMs: number): void {
    if (this.#isStopped || dueMs >= this.#wakesAtMs) return;
    const { clock, look } = this.#components;
    this.#timer?.cancel();
    this.#wakesAtMs = dueMs;
    this.#timer = clock.setTimer(() => {
      this.#wakesAtMs = Number.POSITIVE_INFINITY;
      look();
    }, dueMs - clock.monotonic());
  }
}
