import type { ReadonlyDocument, WritableDocument } from "@pi-controller/document";
import { type Clock, type Logger, SingleTimer } from "@pi-controller/runtime";
import type { ObeyedSettings } from "./obeyed-settings.ts";
import { type Setting, settingsCollection } from "./setting.ts";

interface StopRetirementComponents {
  readonly mesh: WritableDocument;
  /** The documents of all other members, which say what each of them obeys. */
  readonly otherDocuments: () => readonly ReadonlyDocument[];
  readonly clock: Clock;
  readonly logger: Logger;
}

const EVERY_MS = 3_600_000;
/** So many stay for members that are away and may have heard of the stop; older ones go. */
const MAX_PUBLISHED = 256;

export interface StopRetirement {
  start(): void;
  stop(): Promise<void>;
}

/**
 * Takes cleared stops out of the mesh document once every member obeys their end: nobody has an older copy of them then that
 * would have outputs stop again.
 */
export function stopRetirement(
  { mesh, otherDocuments, clock, logger }: StopRetirementComponents,
  obeyed: ObeyedSettings,
): StopRetirement {
  let running: Promise<void> = Promise.resolve();
  const timer = new SingleTimer(clock, () => {
    timer.set(EVERY_MS);
    running = retire().catch((error: unknown) =>
      logger.warn({ error }, "Could not delete stops that were cleared"),
    );
  });

  async function retire(): Promise<void> {
    const published = mesh.collection(settingsCollection);
    const others = otherDocuments().map((document) => {
      const settings = document.collection(settingsCollection);
      return (id: string) => settings.get(id)?.version;
    });
    const cleared = obeyed.cleared().filter(({ id, version }) => published.get(id)?.version === version);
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
    obeyed.forgetCleared((id) => published.get(id) !== undefined);
    await obeyed.save();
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
 * Pure: which of the cleared stops in the mesh document can leave it.
 *
 * @param cleared the oldest first
 * @param others for each of the other members, which version of a setting it obeys, as far as is known here
 */
export function retiredStops(
  cleared: readonly Pick<Setting, "id" | "version">[],
  others: readonly ((id: string) => number | undefined)[],
): readonly Pick<Setting, "id" | "version">[] {
  return cleared.filter(({ id, version }, index) => {
    const known = others.map((versionOf) => versionOf(id));
    // A member that still obeys the stop would bring it back; that can be no more of them than stood at one time.
    const isObeyed = known.some((theirs) => theirs !== undefined && theirs < version);
    const isOld = index < cleared.length - MAX_PUBLISHED;
    return (isOld && !isObeyed) || known.every((theirs = 0) => theirs >= version);
  });
}
