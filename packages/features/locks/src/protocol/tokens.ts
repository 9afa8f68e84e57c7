import type { Clock } from "@pi-controller/runtime";

/** Enough for 557 years of milliseconds. */
const TOKENS_PER_GENERATION = 2 ** 44;

/** The tokens that a generation may grant. A forced set thus starts above its predecessors without knowing their tokens. */
export function tokenRange(generation: number): { readonly first: number; readonly last: number } {
  const first = generation * TOKENS_PER_GENERATION;
  return { first, last: first + TOKENS_PER_GENERATION - 1 };
}

/**
 * Guesses a token that the voters will accept, which saves the round trip that would ask them. The guess rises by one every
 * millisecond, so it is usually above what other peers have proposed meanwhile. A wrong guess is refused, and never unsafe.
 */
export class TokenClock {
  readonly #clock: Clock;
  #highest = 0;
  #highestAtMs = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  next(generation: number): number {
    const { first, last } = tokenRange(generation);
    // Starting from the time keeps tokens rising in a mesh that was restored from a backup.
    const byWallClock = first + Math.min(Math.floor(this.#clock.now()), TOKENS_PER_GENERATION / 2);
    this.observe(Math.max(byWallClock, this.#current() + 1));
    return Math.min(this.#highest, last);
  }

  observe(token: number): void {
    if (token <= this.#current()) return;
    this.#highest = token;
    this.#highestAtMs = this.#clock.monotonic();
  }

  #current(): number {
    return this.#highest + Math.floor(this.#clock.monotonic() - this.#highestAtMs);
  }
}
