import type { ReservationId, ReservationRecord } from "@pi-controller/hardware/schemas";
import type { Unsubscribe } from "@pi-controller/runtime";
import { reservationsCollection } from "../../collections.ts";
import type { Leases } from "../leases/lease-file.ts";
import type { OwnerParts } from "../parts.ts";
import { restore } from "../restoring/restoring.ts";
import type { Genuine } from "./sealing.ts";

export interface RecordReconciler {
  /** Goes on with what the disk says, and with what has come since it was read. Only then anything may be granted. */
  start(leases: Leases | undefined, beforeDriving: () => Promise<void>): Promise<void>;
  observe(): Unsubscribe;
}

/**
 * Looks after what comes into the own document from elsewhere. A node that was set back, or lost its disk, is given back
 * by others what it had written; any member can make it believe that, and may have kept what was true at some time. So
 * nothing is undone that this life of the node knows of; and a grant is taken over only if this node wrote it, and knows
 * of itself that it has lost some: its documents were not there at the start, or the grant is of a later life than this
 * one can be. All else is taken out again.
 */
export function recordReconciler(parts: OwnerParts): RecordReconciler {
  const { own, stored, records, registry, tokens, notes, logger, wasLost, enqueue, onFreed } = parts;
  /** All that were restored or taken over in this life: none of them is a second time, once it has ended. */
  const taken = new Set<ReservationId>();
  let isSetBack = false;
  let hasToldOfOthers = false;

  async function repair(ids: readonly ReservationId[]): Promise<void> {
    const changed = ids.filter((id) => !records.isAsWritten(id));
    const standing = changed.flatMap((id) => registry.get(id) ?? []);
    const unknown = changed.filter((id) => registry.get(id) === undefined);
    const admitted = admit(unknown).map(take);
    const without = unknown.filter((id) => !admitted.some((record) => record.id === id));
    if (admitted.length > 0) {
      // A stop of all nodes may have arrived together with these grants.
      await restore(parts, admitted, undefined, () => parts.settings.settled());
      notes.soon();
      await onFreed();
    }
    if (standing.length === 0 && without.length === 0) return;
    tell(changed);
    await records.repair(standing, without);
  }

  /** Those that came from elsewhere, and are taken over. Requests in line have to be made again. */
  function admit(ids: readonly ReservationId[]): readonly Genuine<ReservationRecord>[] {
    const genuine = ids.flatMap((id) => records.stored(id) ?? []);
    const granted = genuine.filter(({ record: { token } }) => token !== null && !tokens.hasIssued(token));
    isSetBack ||= granted.some(({ record: { token } }) => token !== null && tokens.isOfLaterLife(token));
    if (!isSetBack && !wasLost()) return [];
    return granted.filter(({ record }) => !taken.has(record.id));
  }

  function take(genuine: Genuine<ReservationRecord>): ReservationRecord {
    taken.add(genuine.record.id);
    records.adopt(genuine);
    return genuine.record;
  }

  function tell(reservations: readonly ReservationId[]): void {
    if (hasToldOfOthers) return;
    hasToldOfOthers = true;
    logger.warn(
      { reservations: reservations.slice(0, 10) },
      "Somebody has changed what this node's own document says of its reservations: that is undone",
    );
  }

  return {
    async start(leases, beforeDriving) {
      stored.read();
      const onDisk = [...stored.reservations.values()];
      const late = admit(records.ids().filter((id) => !stored.reservations.has(id)));
      const found = [...onDisk, ...late].map(take);
      await restore(parts, found, leases, beforeDriving);
    },

    observe() {
      const look = (ids: readonly ReservationId[]) => {
        const changed = ids.filter((id) => !records.isAsWritten(id));
        if (changed.length > 0) enqueue(() => repair(changed));
      };
      // Something may have come, or may have been lost, since the disk was read.
      look([...new Set([...records.ids(), ...stored.reservations.keys()])]);
      return own.collection(reservationsCollection).observe((changes) => look(changes.map(({ id }) => id)));
    },
  };
}
