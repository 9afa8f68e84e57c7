import { decodeJson, encodeJson, type Gossip } from "@pi-controller/mesh";
import { type Clock, type Logger, RecentMap, type Timer, type Unsubscribe } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import { partKey } from "./records.ts";
import { PROGRESS_TOPIC, progressSchema, type StepProgress } from "./wire.ts";

export interface ProgressNewsComponents {
  readonly gossip: Gossip;
  readonly nodeOf: (operation: string, step: string) => NodeId | undefined;
  readonly clock: Clock;
  readonly logger: Logger;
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
  #timer: Timer | undefined;

  constructor(components: ProgressNewsComponents) {
    this.#components = components;
  }

  /** Listens from now on. May be called before the network starts. */
  listen(): Unsubscribe {
    const { gossip, nodeOf } = this.#components;
    return gossip.subscribe(PROGRESS_TOPIC, ({ from, payload }) => {
      const parsed = progressSchema.safeParse(decodeJson(payload));
      // Only the node of a step speaks for it.
      if (parsed.success && nodeOf(parsed.data.operation, parsed.data.step) === from) this.#keep(parsed.data);
    });
  }

  /** Tells everybody, once a second at most for each step. */
  report(progress: StepProgress): void {
    this.#keep(progress);
    this.#unsent.set(partKey(progress.operation, progress.step), progress);
    if (this.#timer !== undefined) return;
    this.#timer = this.#components.clock.setTimer(() => this.#send(), INTERVAL_MS);
  }

  get(operation: string, step: string): StepProgress | undefined {
    return this.#latest.get(partKey(operation, step));
  }

  #keep(progress: StepProgress): void {
    this.#latest.set(partKey(progress.operation, progress.step), progress);
  }

  #send(): void {
    const { gossip, logger } = this.#components;
    this.#timer = undefined;
    const messages = [...this.#unsent.values()];
    this.#unsent.clear();
    for (const message of messages) {
      gossip.publish(PROGRESS_TOPIC, encodeJson(message)).catch((error: unknown) => {
        logger.debug({ error }, "Progress could not be told");
      });
    }
  }
}
