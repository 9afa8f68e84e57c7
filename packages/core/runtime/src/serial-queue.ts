interface SerialQueueOptions {
  /** How many tasks may wait behind the running one. */
  readonly maxWaiting: number;
  /** The error that `run` throws when the queue is full. */
  readonly refusal: () => Error;
}

/** Runs tasks one at a time, in order. A task that fails does not stop the next. */
export class SerialQueue {
  readonly #options: SerialQueueOptions | undefined;
  #waiting = 0;
  #last: Promise<unknown> = Promise.resolve();

  /** @param options without them, the queue is unbounded */
  constructor(options?: SerialQueueOptions) {
    this.#options = options;
  }

  /**
   * @returns what `task` returns
   * @throws what `task` throws, or the refusal if the queue is full
   */
  async run<T>(task: () => Promise<T>): Promise<T> {
    if (this.#options !== undefined && this.#waiting > this.#options.maxWaiting)
      throw this.#options.refusal();
    return this.always(task);
  }

  /** Like `run`, but ignores the limit. */
  always<T>(task: () => Promise<T>): Promise<T> {
    this.#waiting++;
    const result = this.#last.then(task).finally(() => {
      this.#waiting--;
    });
    this.#last = result.catch(() => undefined);
    return result;
  }

  /** Resolves when all tasks queued so far have finished. */
  async drained(): Promise<void> {
    await this.#last;
  }
}
