import { type Clock, sleep } from "@pi-controller/runtime";

/**
 * Lets concurrent callers share one read, which starts after their calls. Reads start at least `paceMs` apart, however often they
 * are requested.
 */
export class ThrottledRead<Seen> {
  readonly #clock: Clock;
  readonly #look: () => Promise<Seen>;
  readonly #paceMs: number;
  #begunMs = Number.NEGATIVE_INFINITY;
  #next: Promise<Seen> | undefined;

  constructor({ clock }: { readonly clock: Clock }, look: () => Promise<Seen>, paceMs: number) {
    this.#clock = clock;
    this.#look = look;
    this.#paceMs = paceMs;
  }

  see(): Promise<Seen> {
    this.#next ??= this.#begin();
    return this.#next;
  }

  async #begin(): Promise<Seen> {
    const leftMs = this.#begunMs + this.#paceMs - this.#clock.monotonic();
    // Always yield, so that callers in the same turn share the read.
    await (leftMs > 0 ? sleep(this.#clock, leftMs) : undefined);
    this.#next = undefined;
    this.#begunMs = this.#clock.monotonic();
    return this.#look();
  }
}
