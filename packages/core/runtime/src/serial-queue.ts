interface SerialQueueOptions {
  /** How many may wait behind the one that runs. */
  readonly maxWaiting: number;
  /** What `run` throws when more come. */
  readonly refusal: () => Error;
}

/** One task after the other, in the order in which they came; one that fails does not stop the next. */
export class SerialQueue {
  readonly #options: SerialQueueOptions | undefined;
  #waiting = 0;
  #last: Promise<unknown> = Promise.resolve();

  /** @param options without them, any number may wait */
  constructor(options?: SerialQueueOptions) {
    this.#options = options;
  }

  /**
   * @returns what `task` returns
   * @throws what `task` throws, or the refusal when too many wait already
   */
  async run<T>(task: () => Promise<T>): Promise<T> {
    if (this.#options !== undefined && this.#waiting > this.#options.maxWaiting)
      throw this.#options.refusal();
    return this.always(task);
  }

  /** As `run`, for what must not be refused. */
  always<T>(task: () => Promise<T>): Promise<T> {
    this.#waiting++;
    const result = this.#last.then(task).finally(() => {
      this.#waiting--;
    });
    this.#last = result.catch(() => undefined);
    return result;
  }

  /** Resolves when everything that was asked for until now is done. */
  async drained(): Promise<void> {
    await this.#last;
  }
}
