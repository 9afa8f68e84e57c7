import type { Clock } from "./clock.ts";
import { SingleTimer } from "./subscriptions.ts";

/** Long enough for a passing fault of hardware or disk to clear. */
const RETRY_MS = 10_000;

/** Runs one pass at a time, and again after every change. Changes that arrive during a pass share the next one. */
export class Reconciler {
  readonly #pass: () => Promise<void>;
  readonly #timer: SingleTimer;
  #running: Promise<void> | undefined;
  #isDirty = false;
  #isStopped = false;

  /** @param pass must not reject */
  constructor(clock: Clock, pass: () => Promise<void>) {
    this.#pass = pass;
    this.#timer = new SingleTimer(clock, () => this.trigger());
  }

  get isStopped(): boolean {
    return this.#isStopped;
  }

  /** Starts a pass now, or as soon as the running one has ended. */
  trigger(): void {
    this.#isDirty = true;
    this.#running ??= this.#work().finally(() => {
      this.#running = undefined;
      // A change may have arrived between the last pass and this callback.
      if (this.#isDirty && !this.#isStopped) this.trigger();
    });
  }

  /** Schedules another pass after a failed one. */
  retryLater(): void {
    if (!this.#isStopped) this.#timer.set(RETRY_MS);
  }

  /** Resolves when the running pass, and any that was triggered during it, has ended. */
  async settled(): Promise<void> {
    await this.#running;
  }

  /** Starts no further pass. Use `settled` to wait for the running one. */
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
