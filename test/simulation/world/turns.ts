/** Enough that polling for I/O, which happens once for each batch, costs next to nothing. */
const BATCH = 256;

/**
 * Like `setImmediate`: runs callbacks in order, and lets all promises settle between two of them. Node also does that
 * between immediates that were set together, so setting them in batches saves a system call for each simulated timer.
 */
export class Turns {
  readonly #waiting: (() => void)[] = [];
  /** Immediates that are set and have not run. */
  #spare = 0;

  add(callback: () => void): void {
    this.#waiting.push(callback);
    if (this.#spare >= this.#waiting.length) return;
    for (let count = 0; count < BATCH; count++) setImmediate(this.#runNext);
    this.#spare += BATCH;
  }

  /** Resolves after one turn. */
  next(): Promise<void> {
    return new Promise((resolve) => this.add(resolve));
  }

  readonly #runNext = (): void => {
    this.#spare--;
    this.#waiting.shift()?.();
  };
}
