import { canonicalJson } from "@pi-controller/document";
import { RateLimiter, Reconciler, SingleTimer } from "@pi-controller/runtime";
import type { DevicesContext } from "../ports.ts";
import { type RuntimeValues, valuesCollection } from "../records.ts";

export interface ValuePublisherComponents
  extends Pick<DevicesContext, "clock" | "documents" | "logger" | "random"> {
  /** By device id. Undefined keeps what was published, as for a device that is still starting. */
  readonly values: () => ReadonlyMap<string, RuntimeValues | undefined>;
}

/** Every node writes each change to its card, so a value that changes all the time is published every five minutes. */
const WRITES = { burst: 30, perSecond: 1 / 300, maxSenders: 1 };

/** Copies the run-time values of this node's virtual devices and thermostats into its document. */
export class ValuePublisher {
  readonly #components: ValuePublisherComponents;
  readonly #limiter = new RateLimiter(WRITES);
  readonly #publishing: Reconciler;
  readonly #throttle: SingleTimer;
  #isStarted = false;

  constructor(components: ValuePublisherComponents) {
    this.#components = components;
    this.#publishing = new Reconciler(components, {
      pass: () => this.#publish(),
      failureMessage: "Could not publish the values of this node's devices; retrying",
    });
    this.#throttle = new SingleTimer(components.clock, () => this.#publishing.trigger());
  }

  start(): void {
    this.#isStarted = true;
    this.request();
  }

  stop(): void {
    this.#isStarted = false;
    this.#publishing.stop();
    this.#throttle.cancel();
  }

  /** Call it when a value may have changed. */
  request(): void {
    if (this.#isStarted) this.#throttle.ensure(0);
  }

  async #publish(): Promise<void> {
    const { clock, documents } = this.#components;
    const wanted = this.#components.values();
    const published = documents.own.collection(valuesCollection);
    const gone = published.all().filter(({ id }) => !wanted.has(id));
    const changed = [...wanted].flatMap(([id, values]) =>
      values === undefined || canonicalJson(values) === canonicalJson(published.get(id)?.values ?? {})
        ? []
        : { id, values },
    );
    if (gone.length + changed.length === 0) return;
    const waitMs = this.#limiter.take("", clock.monotonic());
    if (waitMs > 0) {
      this.#throttle.set(Math.ceil(waitMs));
      return;
    }
    await documents.own.transact((transaction) => {
      for (const { id } of gone) transaction.delete(valuesCollection, id);
      for (const record of changed) transaction.put(valuesCollection, record.id, record);
    });
  }
}
