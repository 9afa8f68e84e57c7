import { type Clock, sleepUntilWoken } from "@pi-controller/runtime";

/** One caller's place in the queue for a lock. */
export interface Waiter {
  /** Sleeps until it is this waiter's turn to try again, or for `delayMs`. A wake-up since the last call counts. */
  sleep(delayMs: number, signal: AbortSignal | undefined): Promise<void>;
  leave(): void;
}

interface Place {
  isWoken: boolean;
  wake: (() => void) | undefined;
}

/** The callers on this peer that wait for a lock. Only the longest-waiting one is woken when it becomes free. */
export class Waiters {
  readonly #clock: Clock;
  readonly #queues = new Map<string, Set<Place>>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  join(name: string): Waiter {
    const place: Place = { isWoken: false, wake: undefined };
    const queue = this.#queues.get(name) ?? new Set();
    this.#queues.set(name, queue.add(place));
    const observe = (wake: () => void) => {
      place.wake = wake;
      return () => {
        place.wake = undefined;
      };
    };
    return {
      sleep: async (delayMs, signal) => {
        if (!place.isWoken) await sleepUntilWoken(this.#clock, delayMs, observe, signal);
        place.isWoken = false;
      },
      leave: () => {
        queue.delete(place);
        if (queue.size === 0) this.#queues.delete(name);
        // Voters forget whom they have woken, so the next in line has to ask them again.
        else this.wake(name);
      },
    };
  }

  wake(name: string): void {
    const [first] = this.#queues.get(name) ?? [];
    if (first === undefined) return;
    first.isWoken = true;
    first.wake?.();
  }
}
