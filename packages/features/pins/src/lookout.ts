import { type Clock, SingleTimer } from "@pi-controller/runtime";

/** Hardware or a disk that does not work now may work again by then. */
const TRY_AGAIN_MS = 10_000;

/** Goes through something after each change of it, one pass at a time. */
export class Lookout {
  readonly #pass: () => Promise<void>;
  readonly #timer: SingleTimer;
  #running: Promise<void> | undefined;
  #isDirty = false;
  #isStopped = false;

  /** @param pass must not reject */
  constructor(clock: Clock, pass: () => Promise<void>) {
    this.#pass = pass;
    this.#timer = new SingleTimer(clock, () => this.look());
  }

  get isStopped(): boolean {
    return this.#isStopped;
  }

  /** Looks once more when it is looking already. */
  look(): void {
    this.#isDirty = true;
    this.#running ??= this.#work().finally(() => {
      this.#running = undefined;
      // What came in the turn in which the work ended.
      if (this.#isDirty && !this.#isStopped) this.look();
    });
  }

  /** For a pass that has failed. */
  tryAgain(): void {
    if (!this.#isStopped) this.#timer.set(TRY_AGAIN_MS);
  }

  async settled(): Promise<void> {
    await this.#running;
  }

  /** A pass that is under way goes on: see `settled`. */
  stop(): void {
    this.#isStopped = true;
    this.#timer.cancel();
  }

  async #work(): Promise<void> {
    while (this.#isDirty && !this.#isStopped) {
      this.#isDirty = false;
      await this.#pass();
    }
  }
}
