import type { Level } from "../schemas/pin.ts";

/** Debounces the samples of one input. */
export class PolledInput {
  /** The last level that was stable for long enough. */
  level: Level;
  readonly #debounceMs: number;
  #differsSinceMs: number | undefined;

  constructor(level: Level, debounceMs: number) {
    this.level = level;
    this.#debounceMs = debounceMs;
  }

  /** @returns whether `level` has changed */
  sample(level: Level, nowMs: number): boolean {
    if (level === this.level) {
      this.#differsSinceMs = undefined;
      return false;
    }
    this.#differsSinceMs ??= nowMs;
    if (nowMs - this.#differsSinceMs < this.#debounceMs) return false;
    this.level = level;
    this.#differsSinceMs = undefined;
    return true;
  }
}
