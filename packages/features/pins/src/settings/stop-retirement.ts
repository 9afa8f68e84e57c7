import type { ReadonlyDocument, WritableDocument } from "@pi-controller/document";
import { type Clock, type Logger, SingleTimer } from "@pi-controller/runtime";
import type { EnforcedSettings } from "./enforced-settings.ts";
import { type Setting, settingsCollection } from "./setting.ts";

interface StopRetirementComponents {
  readonly mesh: WritableDocument;
  /** The other members' documents, which show the settings that each enforces. */
  readonly otherDocuments: () => readonly ReadonlyDocument[];
  readonly clock: Clock;
  readonly logger: Logger;
}

const EVERY_MS = 3_600_000;
/** How many cleared stops are kept for unreachable members that may have seen them. Older ones are removed. */
const MAX_PUBLISHED = 256;

export interface StopRetirement {
  start(): void;
  stop(): Promise<void>;
}

/**
 * Removes cleared stops from the mesh document once every member has seen them cleared. By then no member has an older
 * copy that could stop outputs again.
 */
export function stopRetirement(
  { mesh, otherDocuments, clock, logger }: StopRetirementComponents,
  enforced: EnforcedSettings,
): StopRetirement {
  let running: Promise<void> = Promise.resolve();
  const timer = new SingleTimer(clock, () => {
    timer.set(EVERY_MS);
    running = retire().catch((error: unknown) =>
      logger.warn({ error }, "Failed to delete cleared emergency stops"),
    );
  });

  async function retire(): Promise<void> {
    const published = mesh.collection(settingsCollection);
    const others = otherDocuments().map((document) => {
      const settings = document.collection(settingsCollection);
      return (id: string) => settings.get(id)?.version;
    });
    const cleared = enforced.cleared().filter(({ id, version }) => published.get(id)?.version === version);
    const over = retiredStops(cleared, others);
    if (over.length > 0) {
      await mesh.transact((transaction) => {
        for (const { id, version } of over) {
          // It may have been set anew meanwhile.
          if (transaction.get(settingsCollection, id)?.version !== version) continue;
          transaction.delete(settingsCollection, id);
        }
      });
    }
    enforced.forgetCleared((id) => published.get(id) !== undefined);
    await enforced.save();
  }

  return {
    start: () => timer.set(EVERY_MS),
    async stop() {
      timer.cancel();
      await running;
    },
  };
}

/**
 * Selects the cleared stops that can be removed from the mesh document.
 *
 * @param cleared oldest first
 * @param others for each other member, the version of a setting that it is known to enforce
 */
export function retiredStops(
  cleared: readonly Pick<Setting, "id" | "version">[],
  others: readonly ((id: string) => number | undefined)[],
): readonly Pick<Setting, "id" | "version">[] {
  return cleared.filter(({ id, version }, index) => {
    const known = others.map((versionOf) => versionOf(id));
    // A member that still enforces the stop would revive it. Such stops are bounded by how many were active at once.
    const isObeyed = known.some((theirs) => theirs !== undefined && theirs < version);
    const isOld = index < cleared.length - MAX_PUBLISHED;
    return (isOld && !isObeyed) || known.every((theirs = 0) => theirs >= version);
  });
}
