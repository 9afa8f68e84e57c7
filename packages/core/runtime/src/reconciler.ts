import { type BackoffOptions, backoffMs } from "./backoff.ts";
import type { Clock } from "./clock.ts";
import { errorMessage } from "./errors.ts";
import type { Logger } from "./logger.ts";
import type { Random } from "./random.ts";
import { SingleTimer } from "./subscriptions.ts";

/** Short delays, so that a pass succeeds a few seconds after the disk, hardware or server has recovered. */
const DEFAULT_RETRY: BackoffOptions = { initialMs: 500, maximumMs: 4_000, jitterFraction: 0.2 };

export interface ReconcilerComponents {
  readonly clock: Clock;
  readonly logger: Logger;
  /** Used only after a failure. */
  readonly random: Random;
}

export interface ReconcilerOptions {
  /** Does all the work that is due, whatever triggered it. If it rejects, the error is logged and the pass is retried. */
  readonly pass: () => Promise<void>;
  /** Logged with the error, once until a pass succeeds or the error's message changes. */
  readonly failureMessage: string;
  /** Defaults to `warn`. */
  readonly logLevel?: keyof Logger;
  /** Defaults to 0.5 s, doubling up to 4 s. Use false if the caller has its own schedule. */
  readonly retry?: BackoffOptions | false;
  /** Delays a pass, so that the triggers within this time share it. Triggers then also wait for a pending retry. */
  readonly debounceMs?: number;
}

/** Runs one pass at a time, again after every trigger, and with backoff after a failure. An idle reconciler has no timer. */
export class Reconciler {
  readonly #components: ReconcilerComponents;
  readonly #options: ReconcilerOptions;
  /** The pending retry or debounced pass. */
  readonly #timer: SingleTimer;
  #settled: Promise<void> | undefined;
  /** The callers of `caughtUp`, with the number of finished passes that each waits for. */
  readonly #waiting: { readonly passes: number; readonly resolve: () => void }[] = [];
  #passes = 0;
  #isRunning = false;
  #isTriggered = false;
  #needsRetry = false;
  #isStopped = false;
  #retries = 0;
  #loggedError: string | undefined;

  constructor(components: ReconcilerComponents, options: ReconcilerOptions) {
    this.#components = components;
    this.#options = options;
    this.#timer = new SingleTimer(components.clock, () => this.#start());
  }

  get isStopped(): boolean {
    return this.#isStopped;
  }

  get isRunning(): boolean {
    return this.#isRunning;
  }

  /** Starts a pass now, or after `debounceMs`. Triggers that arrive during a pass share the next one. */
  trigger(): void {
    const { debounceMs } = this.#options;
    if (this.#isStopped) return;
    if (debounceMs === undefined || this.#isRunning) this.#start();
    else this.#timer.ensure(debounceMs);
  }

  /** Asks for another pass after the backoff, without logging anything. For work that is unfinished but has not failed. */
  retryLater(): void {
    if (this.#isRunning) this.#needsRetry = true;
    else this.#scheduleRetry();
  }

  /** Resolves when the running pass, and any that follows it without a delay, has ended. Never rejects. */
  async settled(): Promise<void> {
    await this.#settled;
  }

  /** Like `settled`, but does not wait for later triggers, which on a slow disk may never end. */
  async caughtUp(): Promise<void> {
    if (!this.#isRunning) return;
    const passes = this.#passes + (this.#isTriggered ? 2 : 1);
    await new Promise<void>((resolve) => void this.#waiting.push({ passes, resolve }));
  }

  /** Starts no further pass. Use `settled` to wait for the running one, whose failure is no longer logged. */
  stop(): void {
    this.#isStopped = true;
    this.#timer.cancel();
  }

  #start(): void {
    this.#isTriggered = true;
    if (!this.#isRunning) this.#settled = this.#run();
  }

  async #run(): Promise<void> {
    const { debounceMs, pass } = this.#options;
    this.#isRunning = true;
    do {
      this.#isTriggered = false;
      this.#needsRetry = false;
      try {
        await pass();
        this.#loggedError = undefined;
      } catch (error) {
        this.#needsRetry = true;
        this.#log(error);
      }
      if (this.#needsRetry) this.#scheduleRetry();
      else this.#resetBackoff();
      this.#release(++this.#passes);
    } while (this.#isTriggered && !this.#isStopped && debounceMs === undefined);
    this.#isRunning = false;
    this.#release(Infinity);
    if (this.#isTriggered) this.trigger();
  }

  #release(passes: number): void {
    while (this.#waiting[0] !== undefined && this.#waiting[0].passes <= passes)
      this.#waiting.shift()?.resolve();
  }

  #log(error: unknown): void {
    const { failureMessage, logLevel = "warn" } = this.#options;
    const message = errorMessage(error);
    if (this.#isStopped || message === this.#loggedError) return;
    this.#loggedError = message;
    this.#components.logger[logLevel]({ error }, failureMessage);
  }

  #scheduleRetry(): void {
    const { retry = DEFAULT_RETRY } = this.#options;
    // A pending retry stays, so that a burst of triggers neither postpones it nor increases the backoff.
    if (retry === false || this.#isStopped || this.#timer.isSet) return;
    this.#timer.set(backoffMs(++this.#retries, retry, this.#components.random));
  }

  #resetBackoff(): void {
    this.#retries = 0;
    this.#timer.cancel();
  }
}
