import type { Duplex } from "node:stream";
import type { Clock } from "@pi-controller/runtime";

/** Longer than the gateway gives any request. */
const LIFETIME_MS = 10_000;

/**
 * Brief room for connections or HTTP/2 requests beyond their limit. Nobody can tell in advance which of them switches an output
 * off, so a newcomer always gets in, and an older one makes way.
 */
export class SpareSlots {
  readonly #clock: Clock;
  readonly #size: number;
  /** The client of each, oldest first. */
  readonly #held = new Map<Duplex, string | undefined>();

  constructor(clock: Clock, size: number) {
    this.#clock = clock;
    this.#size = size;
  }

  /** @returns false only if there are no slots at all */
  take(stream: Duplex, client?: string): boolean {
    if (this.#held.size >= this.#size) {
      const held = [...this.#held.keys()];
      // A client's flood displaces its own connections first.
      const displaced = held.find((each) => this.#held.get(each) === client) ?? held[0];
      if (displaced === undefined) return false;
      this.#held.delete(displaced);
      displaced.destroy();
    }
    this.#held.set(stream, client);
    const timer = this.#clock.setTimer(() => stream.destroy(), LIFETIME_MS);
    stream.once("close", () => {
      timer.cancel();
      this.#held.delete(stream);
    });
    return true;
  }

  has(stream: Duplex): boolean {
    return this.#held.has(stream);
  }

  closeAll(): void {
    for (const stream of this.#held.keys()) stream.destroy();
  }
}
