// The scheduler runs one asynchronous loop for each job that needs attention, and none for any other.
import { type Clock, type Logger, sleep, sleepUntilWoken } from "@pi-controller/runtime";

/** Long enough for a transient fault of the disk or the root helper to clear. */
const RETRY_MS = 5_000;

/** Lets one loop sleep until something changes. A change that comes while the loop is busy ends its next sleep at once. */
export class Wakeup {
  readonly #clock: Clock;
  #isPending = false;
  #wake: (() => void) | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  wake(): void {
    this.#isPending = true;
    this.#wake?.();
  }

  /** @throws the signal's reason */
  async sleep(maxMs: number, signal?: AbortSignal): Promise<void> {
    signal?.throwIfAborted();
    if (!this.#isPending) {
      const observe = (wake: () => void) => {
        this.#wake = wake;
        return () => {
          this.#wake = undefined;
        };
      };
      await sleepUntilWoken(this.#clock, maxMs, observe, signal);
    }
    this.#isPending = false;
  }
}

export interface Loop {
  readonly id: string;
  readonly wakeup: Wakeup;
  /** Aborts when the peer stops. */
  readonly signal: AbortSignal;
}

interface RunningLoop {
  readonly wakeup: Wakeup;
  readonly stopping: AbortController;
  /** Whether the body has to run once more, because it may have returned without seeing the latest change. */
  isRequested: boolean;
  ended?: Promise<void>;
}

/** Runs at most one loop for each job, and restarts one that fails. Loops keep their state in the store. */
export class JobLoops {
  readonly #components: { readonly clock: Clock; readonly logger: Logger };
  readonly #body: (loop: Loop) => Promise<void>;
  readonly #loops = new Map<string, RunningLoop>();
  #isStopped = false;

  constructor(
    components: { readonly clock: Clock; readonly logger: Logger },
    body: (loop: Loop) => Promise<void>,
  ) {
    this.#components = components;
    this.#body = body;
  }

  get size(): number {
    return this.#loops.size;
  }

  has(id: string): boolean {
    return this.#loops.has(id);
  }

  /** Starts a job's loop, or wakes it. */
  ensure(id: string): void {
    if (this.#isStopped) return;
    const running = this.#loops.get(id);
    if (running !== undefined) {
      running.isRequested = true;
      running.wakeup.wake();
      return;
    }
    const wakeup = new Wakeup(this.#components.clock);
    const loop: RunningLoop = { wakeup, stopping: new AbortController(), isRequested: true };
    this.#loops.set(id, loop);
    loop.ended = this.#run(id, loop);
  }

  wake(id: string): void {
    this.#loops.get(id)?.wakeup.wake();
  }

  wakeAll(): void {
    for (const { wakeup } of this.#loops.values()) wakeup.wake();
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    const loops = [...this.#loops.values()];
    for (const { stopping } of loops) stopping.abort();
    for (const { ended } of loops) await ended;
  }

  async #run(id: string, loop: RunningLoop): Promise<void> {
    const { clock, logger } = this.#components;
    const { signal } = loop.stopping;
    while (loop.isRequested && !signal.aborted) {
      loop.isRequested = false;
      try {
        await this.#body({ id, wakeup: loop.wakeup, signal });
      } catch (error) {
        if (signal.aborted) break;
        logger.warn({ error, job: id }, "Could not process a job; retrying");
        loop.isRequested = true;
        await sleep(clock, RETRY_MS, signal).catch(() => undefined);
      }
    }
    this.#loops.delete(id);
  }
}
