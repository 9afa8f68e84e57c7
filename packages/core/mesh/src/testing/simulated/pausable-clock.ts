import type { Clock, Timer } from "@pi-controller/runtime";

/**
 * The clock of one simulated process. Nothing fires while it is paused, as under SIGSTOP, although time keeps
 * passing. On resuming, it runs the overdue timers and then the queued messages, as Node does, one at a time
 * so that promises settle in between.
 */
export class PausableClock implements Clock {
  readonly #clock: Clock;
  readonly #due = new Set<ProcessTimer>();
  readonly #arrived: (() => void)[] = [];
  #state: "running" | "paused" | "resuming" | "killed" = "running";
  #next: Timer | undefined;

  /** @param clock the machine's clock, which may differ from those of other machines */
  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** The number of timers and messages waiting for the process to resume. */
  get waiting(): number {
    return this.#due.size + this.#arrived.length;
  }

  now(): number {
    return this.#clock.now();
  }

  monotonic(): number {
    return this.#clock.monotonic();
  }

  setTimer(callback: () => void, delayMs: number): Timer {
    const timer = new ProcessTimer(this.#due, callback);
    if (this.#state === "killed") return timer;
    timer.timer = this.#clock.setTimer(() => {
      if (this.#state === "running") callback();
      else if (this.#state !== "killed") this.#due.add(timer);
    }, delayMs);
    return timer;
  }

  /**
   * Runs a callback now, or queues it until the process has caught up. Drops it if the process was killed.
   */
  whenRunning(callback: () => void): void {
    if (this.#state === "running") callback();
    else if (this.#state !== "killed") this.#arrived.push(callback);
  }

  pause(): void {
    if (this.#state === "killed") return;
    this.#next?.cancel();
    this.#state = "paused";
  }

  resume(): void {
    if (this.#state !== "paused") return;
    if (this.waiting === 0) this.#state = "running";
    else {
      this.#state = "resuming";
      this.#next = this.#clock.setTimer(this.#catchUp, 0);
    }
  }

  /** Simulates the end of the process. No timer fires afterwards. */
  kill(): void {
    this.#state = "killed";
    this.#next?.cancel();
    this.#due.clear();
    this.#arrived.length = 0;
  }

  readonly #catchUp = (): void => {
    // Schedule first, because the callback may pause or kill the process.
    this.#next = this.#clock.setTimer(this.#catchUp, 0);
    for (const timer of this.#due) {
      this.#due.delete(timer);
      timer.callback();
      return;
    }
    const arrived = this.#arrived.shift();
    if (arrived !== undefined) {
      arrived();
      return;
    }
    this.#next.cancel();
    this.#state = "running";
  };
}

class ProcessTimer implements Timer {
  readonly callback: () => void;
  timer: Timer | undefined;
  readonly #due: Set<ProcessTimer>;

  constructor(due: Set<ProcessTimer>, callback: () => void) {
    this.#due = due;
    this.callback = callback;
  }

  cancel(): void {
    this.timer?.cancel();
    this.#due.delete(this);
  }
}
