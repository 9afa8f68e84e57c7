import type { Clock, Timer } from "@pi-controller/runtime";

/** Calls back when a connection has been unused for a while. Pings and unfinished headers are no use. */
export class IdleTimer {
  readonly #start: () => Timer;
  #timer: Timer | undefined;
  #users = 0;
  #isStopped = false;

  /** The time runs from now. */
  constructor(clock: Clock, timeoutMs: number, onIdle: () => void) {
    this.#start = () => clock.setTimer(onIdle, timeoutMs);
    this.#timer = this.#start();
  }

  hold(): void {
    this.#users += 1;
    this.#timer?.cancel();
  }

  /** The time starts again once every `hold` has been released. */
  release(): void {
    this.#users -= 1;
    if (this.#users === 0 && !this.#isStopped) this.#timer = this.#start();
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }
}
