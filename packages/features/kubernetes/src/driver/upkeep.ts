import { backoffMs, type Clock, type Logger, type Random, SingleTimer } from "@pi-controller/runtime";

export interface UpkeepComponents {
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

export interface UpkeepOptions {
  /** For the log: what fails. */
  readonly what: string;
  /** What is asked for within this time is done once. */
  readonly gatherMs: number;
  readonly work: () => Promise<void>;
}

/** Everything is to be right a few seconds after the last thing that it needs is back. */
const RETRY = { initialMs: 500, maximumMs: 4_000, jitterFraction: 0.2 } as const;

/** Work that is due whenever something has changed, and is tried again until it is done. */
export class Upkeep {
  readonly #components: UpkeepComponents;
  readonly #options: UpkeepOptions;
  readonly #timer: SingleTimer;
  #running: Promise<void> | undefined;
  #isDue = false;
  #isStopped = false;
  #failures = 0;

  constructor(components: UpkeepComponents, options: UpkeepOptions) {
    this.#components = components;
    this.#options = options;
    this.#timer = new SingleTimer(components.clock, () => {
      this.#running = this.#run();
    });
  }

  /** Resolves nothing: it is done later. */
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
      if (this.#failures === 0) logger.info({ error }, `${what} has to wait`);
      this.#failures++;
      this.#isDue = true;
      delayMs = backoffMs(this.#failures, RETRY, random);
    }
    this.#running = undefined;
    if (this.#isDue) this.#plan(delayMs);
  }
}
