import { encodeJson, readPayload } from "@pi-controller/mesh";
import { BoundedCache, SingleTimer } from "@pi-controller/runtime";
import type { OperationsComponents } from "./components.ts";
import type { OperationStore } from "./operation-store.ts";
import { partKey } from "./records.ts";
import { PROGRESS_TOPIC, progressSchema, type StepProgress } from "./wire.ts";

export interface ProgressGossipComponents extends Pick<OperationsComponents, "gossip" | "clock" | "logger"> {
  readonly store: Pick<OperationStore, "get">;
}

const INTERVAL_MS = 1_000;
/** Room for some 2,000 steps. */
const MAX_KEPT_BYTES = 1024 * 1024;

/**
 * Progress of running steps, broadcast so that every peer shows the same progress bar. It is kept in memory only:
 * storing it would wear out the card, and it is not needed once the step has ended.
 */
export interface ProgressGossip {
  /** Broadcasts progress, at most once a second per step. */
  report(progress: StepProgress): void;
  get(operation: string, step: string): StepProgress | undefined;
}

/** Subscribes immediately. May be called before the network starts. */
export function progressGossip({ clock, gossip, logger, store }: ProgressGossipComponents): ProgressGossip {
  const latest = new BoundedCache<string, StepProgress>({ maxBytes: MAX_KEPT_BYTES });
  const unsent = new Map<string, StepProgress>();
  const sending = new SingleTimer(clock, send);
  gossip.subscribe(PROGRESS_TOPIC, ({ from, payload }) => {
    const told = readPayload(progressSchema, payload);
    if (told === undefined) return;
    const step = store.get(told.operation)?.plan.steps.find(({ id }) => id === told.step);
    // Only a step's own node may report its progress.
    if (step?.node === from) latest.set(partKey(told.operation, told.step), told);
  });
  return {
    report(progress) {
      const key = partKey(progress.operation, progress.step);
      latest.set(key, progress);
      unsent.set(key, progress);
      sending.ensure(INTERVAL_MS);
    },
    get: (operation, step) => latest.get(partKey(operation, step)),
  };

  function send(): void {
    const messages = [...unsent.values()];
    unsent.clear();
    for (const message of messages) {
      gossip.publish(PROGRESS_TOPIC, encodeJson(message)).catch((error: unknown) => {
        logger.debug({ error }, "Failed to publish an operation's progress");
      });
    }
  }
}
