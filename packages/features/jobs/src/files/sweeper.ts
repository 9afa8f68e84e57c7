import { type Clock, type Logger, SingleTimer } from "@pi-controller/runtime";

export const SWEEP_INTERVAL_MS = 10 * 60_000;

/** Runs a periodic clean-up only while there is something to clean up, so that a peer without jobs has no timer. */
export class Sweeper {
  readonly #timer: SingleTimer;
  #isStopped = false;

  /** @param sweep resolves with whether anything is left. If it fails, it runs again. */
  constructor(
    { clock, logger }: { readonly clock: Clock; readonly logger: Logger },
    sweep: () => Promise<boolean>,
  ) {
    const run = async (): Promise<void> => {
      try {
        if (!(await sweep())) return;
      } catch (error) {
        logger.warn({ error }, "Could not clean up after jobs");
      }
      this.schedule();
    };
    this.#timer = new SingleTimer(clock, () => void run());
  }

  /** Call it whenever something is added. */
  schedule(): void {
    if (!this.#isStopped) this.#timer.ensure(SWEEP_INTERVAL_MS);
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer.cancel();
  }
}
