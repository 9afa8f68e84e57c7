import type { Surroundings } from "./part.ts";

/** Longer than the interval between checks, so that they notice even the shortest spell. */
const LINGERS_MS = 1_500;

/** Loses and repeats messages, on the broker and on the radio. */
export class Interference {
  readonly #surroundings: Surroundings;
  readonly #spells = new Set<{ readonly fraction: number }>();
  #endedAtMs = -Infinity;

  constructor(surroundings: Surroundings) {
    this.#surroundings = surroundings;
  }

  get isActive(): boolean {
    return this.#spells.size > 0 || this.#surroundings.clock.monotonic() - this.#endedAtMs < LINGERS_MS;
  }

  /**
   * @param fraction the share of messages that are lost, and the share of the rest that are repeated
   * @returns a function that ends it
   */
  begin(fraction: number): () => void {
    const spell = { fraction };
    this.#spells.add(spell);
    return () => {
      this.#spells.delete(spell);
      this.#endedAtMs = this.#surroundings.clock.monotonic();
    };
  }

  /** Draws how often the next message arrives. */
  copies(): 0 | 1 | 2 {
    const { random } = this.#surroundings;
    const strikes = (): boolean => [...this.#spells].some(({ fraction }) => random.next() < fraction);
    if (strikes()) return 0;
    return strikes() ? 2 : 1;
  }
}
