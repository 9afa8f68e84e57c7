import { type Clock, systemClock, type Timer } from "@pi-controller/runtime";

/** The system clock, with waits that can be sped up, since the product allows K3s minutes to start. */
export class HurriedClock implements Clock {
  readonly #clock = systemClock();
  #factor = 1;
  #changed = { atMs: 0, readMs: 0 };

  /** @param factor the speed-up from now on */
  hurry(factor: number): void {
    this.#changed = { atMs: this.#clock.monotonic(), readMs: this.monotonic() };
    this.#factor = factor;
  }

  now(): number {
    return this.#clock.now();
  }

  monotonic(): number {
    const { atMs, readMs } = this.#changed;
    return readMs + (this.#clock.monotonic() - atMs) * this.#factor;
  }

  setTimer(callback: () => void, delayMs: number): Timer {
    return this.#clock.setTimer(callback, delayMs / this.#factor);
  }
}
