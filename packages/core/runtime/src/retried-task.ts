import { backoffMs } from "./backoff.ts";
import type { Clock } from "./clock.ts";
import type { Logger } from "./logger.ts";
import type { Random } from "./random.ts";
import { SingleTimer } from "./subscriptions.ts";

export interface RetriedTaskComponents {
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

export interface RetriedTaskOptions {
  /** Names the work in the log when it fails. */
  readonly what: string;
  /** Requests within this time share one run. */
  readonly gatherMs: number;
  readonly work: () => Promise<void>;
}

/** Short delays, so that the work succeeds a few seconds after its dependencies return. */
const RETRY = { initialMs: 500, maximumMs: 4_000, jitterFraction: 0.2 } as const;

/** A debounced task that is retried with backoff until it succeeds. */
export class RetriedTask {
  readonly #components: RetriedTaskComponents;
  readonly #options: RetriedTaskOptions;
  readonly #timer: SingleTimer;
  #running: Promise<void> | undefined;
  #isDue = false;
  #isStopped = false;
  #failures = 0;

  constructor(components: RetriedTaskComponents, options: RetriedTaskOptions) {
    this.#components = components;
    this.#options = options;
    this.#timer = new SingleTimer(components.clock, () => {
      this.#running = this.#run();
    });
  }

  /** Schedules a run, and returns at once. */
  ask(): void {
    this.#isDue = true;
    this.#plan(this.#options.gatherMs);
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#timer.cancel();
    await this.#running;
  }

  #plan(delayMs: number): void {
    if (this.#running === undefined && !this.#isStopped) this.#timer.ensure(delayMs);
  }

  async #run(): Promise<void> {
    const { logger, random } = this.#components;
    const { gatherMs, what, work } = this.#options;
    this.#isDue = false;
    let delayMs = gatherMs;
    try {
      await work();
      this.#failures = 0;
    } catch (error) {
      if (this.#failures === 0) logger.info({ error }, `${what} failed; will retry`);
      this.#failures++;
      this.#isDue = true;
      delayMs = backoffMs(this.#failures, RETRY, random);
    }
    this.#running = undefined;
    if (this.#isDue) this.#plan(delayMs);
  }
}
