import { type Clock, type Logger, Reconciler } from "@pi-controller/runtime";

/** Runs a controller's passes one at a time, each after the code that asked for it has returned. */
export class Passes {
  readonly #reconciler: Reconciler;
  #begun = 0;
  #ended = 0;
  #nextEnd: PromiseWithResolvers<void> | undefined;

  constructor(
    { clock, logger }: { readonly clock: Clock; readonly logger: Logger },
    pass: () => Promise<void>,
  ) {
    this.#reconciler = new Reconciler(clock, async () => {
      await Promise.resolve();
      this.#begun++;
      await pass().catch((error: unknown) => logger.error({ error }, "Failed to control an output"));
      this.#ended++;
      this.#nextEnd?.resolve();
      this.#nextEnd = undefined;
    });
  }

  request(): void {
    this.#reconciler.trigger();
  }

  /** Requests a pass, and resolves when it has ended. */
  async run(): Promise<void> {
    const wanted = this.#begun + 1;
    this.request();
    while (this.#ended < wanted) await this.nextEnd();
  }

  /** Resolves when any pass ends. */
  nextEnd(): Promise<void> {
    this.#nextEnd ??= Promise.withResolvers();
    return this.#nextEnd.promise;
  }
}
