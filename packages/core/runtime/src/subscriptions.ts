import type { Clock, Timer } from "./clock.ts";
import type { Unsubscribe } from "./emitter.ts";
import type { Service } from "./service.ts";

/** Subscriptions and timers that end together. It can be reused after `end`. */
export class Subscriptions {
  readonly #open: (Unsubscribe | Timer)[] = [];

  add(...begun: readonly (Unsubscribe | Timer)[]): void {
    this.#open.push(...begun);
  }

  /** Ends each once, in the order in which they were added. */
  end(): void {
    for (const each of this.#open.splice(0)) {
      if (typeof each === "function") each();
      else each.cancel();
    }
  }
}

/**
 * A service that holds nothing but subscriptions and timers.
 *
 * @param start adds its subscriptions and timers, which end at the stop, even after a failed start
 */
export function backgroundService(
  name: string,
  start: (subscriptions: Subscriptions) => void | Promise<void>,
): Service {
  const subscriptions = new Subscriptions();
  return { name, start: async () => start(subscriptions), stop: async () => subscriptions.end() };
}

/** A timer with at most one pending call, such as the next poll or a delayed write. */
export class SingleTimer implements Timer {
  readonly #clock: Pick<Clock, "setTimer">;
  readonly #callback: () => void;
  #timer: Timer | undefined;

  constructor(clock: Pick<Clock, "setTimer">, callback: () => void) {
    this.#clock = clock;
    this.#callback = callback;
  }

  /** False again when the callback runs. */
  get isSet(): boolean {
    return this.#timer !== undefined;
  }

  /** Schedules the call in `delayMs`, replacing a pending one. */
  set(delayMs: number): void {
    this.cancel();
    this.ensure(delayMs);
  }

  /** Schedules the call in `delayMs`, unless one is pending. */
  ensure(delayMs: number): void {
    this.#timer ??= this.#clock.setTimer(() => {
      this.#timer = undefined;
      this.#callback();
    }, delayMs);
  }

  cancel(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
  }
}
