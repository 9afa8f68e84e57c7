import { Reconciler, type ReconcilerComponents } from "@pi-controller/runtime";

/** Runs a controller's passes one at a time, each after the code that asked for it has returned. */
export class Passes {
  readonly #reconciler: Reconciler;
  #begun = 0;
  #ended = 0;
  #nextEnd: PromiseWithResolvers<void> | undefined;

  constructor(components: ReconcilerComponents, pass: () => Promise<void>) {
    this.#reconciler = new Reconciler(components, {
      pass: async () => {
        await Promise.resolve();
        this.#begun++;
        try {
          await pass();
        } finally {
          this.#ended++;
          this.#nextEnd?.resolve();
          this.#nextEnd = undefined;
        }
      },
      failureMessage: "Failed to control an output",
      logLevel: "error",
      // The controller schedules its own retries.
      retry: false,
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

  /** Resolves when the passes that were requested so far have ended. */
  caughtUp(): Promise<void> {
    return this.#reconciler.caughtUp();
  }

  /** Resolves when any pass ends. */
  nextEnd(): Promise<void> {
    this.#nextEnd ??= Promise.withResolvers();
    return this.#nextEnd.promise;
  }
}
