import { encodeJson, readPayload } from "@pi-controller/mesh";
import { RecentMap, SingleTimer, type Unsubscribe } from "@pi-controller/runtime";
import type { OperationsComponents } from "./components.ts";
import type { OperationStore } from "./operation-store.ts";
import { partKey } from "./records.ts";
import { PROGRESS_TOPIC, progressSchema, type StepProgress } from "./wire.ts";

export interface ProgressNewsComponents extends Pick<OperationsComponents, "gossip" | "clock" | "logger"> {
  readonly store: Pick<OperationStore, "get">;
}

const INTERVAL_MS = 1_000;
/** Of steps; the one that was quiet for longest is forgotten. */
const MAX_KEPT = 2_000;

/**
 * What steps say of themselves while they run, told to all peers, so that every page shows the same bar. It is in
 * memory alone: a card would wear out, and after the step's end nobody asks for it.
 */
export class ProgressNews {
  readonly #components: ProgressNewsComponents;
  readonly #latest = new RecentMap<string, StepProgress>(MAX_KEPT);
  readonly #unsent = new Map<string, StepProgress>();
  readonly #sending: SingleTimer;

  constructor(components: ProgressNewsComponents) {
    this.#components = components;
    this.#sending = new SingleTimer(components.clock, () => this.#send());
  }

  /** Listens from now on. May be called before the network starts. */
  listen(): Unsubscribe {
    const { gossip, store } = this.#components;
    return gossip.subscribe(PROGRESS_TOPIC, ({ from, payload }) => {
      const told = readPayload(progressSchema, payload);
      if (told === undefined) return;
      const step = store.get(told.operation)?.plan.steps.find(({ id }) => id === told.step);
      // Only the node of a step speaks for it.
      if (step?.node === from) this.#keep(told);
    });
  }

  /** Tells everybody, once a second at most for each step. */
  report(progress: StepProgress): void {
    this.#keep(progress);
    this.#unsent.set(partKey(progress.operation, progress.step), progress);
    this.#sending.ensure(INTERVAL_MS);
  }

  get(operation: string, step: string): StepProgress | undefined {
    return this.#latest.get(partKey(operation, step));
  }

  #keep(progress: StepProgress): void {
    this.#latest.set(partKey(progress.operation, progress.step), progress);
  }

  #send(): void {
    const { gossip, logger } = this.#components;
    const messages = [...this.#unsent.values()];
    this.#unsent.clear();
    for (const message of messages) {
      gossip.publish(PROGRESS_TOPIC, encodeJson(message)).catch((error: unknown) => {
        logger.debug({ error }, "Progress could not be told");
      });
    }
  }
}
