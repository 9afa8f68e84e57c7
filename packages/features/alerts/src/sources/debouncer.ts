import type { Clock } from "@pi-controller/runtime";

/** Measures for how long each thing has differed from what was last reported about it. */
export class Debouncer {
  readonly #clock: Pick<Clock, "monotonic">;
  #changes = new Map<string, number>();

  constructor(clock: Pick<Clock, "monotonic">) {
    this.#clock = clock;
  }

  /**
   * @param keys the changes that hold now. One that is left out starts from zero when it returns
   * @returns each one's age in ms
   */
  observe(keys: readonly string[]): ReadonlyMap<string, number> {
    const nowMs = this.#clock.monotonic();
    this.#changes = new Map(keys.map((key) => [key, this.#changes.get(key) ?? nowMs]));
    return new Map([...this.#changes].map(([key, sinceMs]) => [key, nowMs - sinceMs]));
  }
}
