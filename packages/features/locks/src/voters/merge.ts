import { hash } from "node:crypto";
import type { PromiseReport, Snapshot } from "../protocol/messages.ts";
import { isNewerNote } from "../protocol/notes.ts";

/**
 * Combines the snapshots of sealed voters into the state of their successors.
 *
 * @param snapshots of at least a majority
 * @param majority of the sealed set
 */
export function mergeSnapshots(snapshots: readonly Snapshot[], majority: number): Snapshot {
  const byName = Map.groupBy(
    snapshots.flatMap(({ promises }) => promises),
    ({ name }) => name,
  );
  const recoveries = snapshots.map(({ recoveryMs }) => recoveryMs).sort((one, other) => one - other);
  return {
    ...mergeHistory(snapshots),
    // A majority that has forgotten nothing knows every valid lease.
    recoveryMs: recoveries[majority - 1] ?? 0,
    promises: [...byName.values()].map((promises) => mergePromises(promises, majority)),
  };
}

/** The state of a forced set: what the survivors remember, and a wait for every lease that the others may have granted. */
export function salvageSnapshots(snapshots: readonly Snapshot[], maxTtlMs: number): Snapshot {
  return { ...mergeHistory(snapshots), recoveryMs: maxTtlMs, promises: [] };
}

function mergeHistory(snapshots: readonly Snapshot[]): Pick<Snapshot, "highestToken" | "notes"> {
  const notes = new Map<string, Snapshot["notes"][number]>();
  for (const note of snapshots.flatMap((snapshot) => snapshot.notes)) {
    if (isNewerNote(note, notes.get(note.name))) notes.set(note.name, note);
  }
  return {
    highestToken: Math.max(0, ...snapshots.map(({ highestToken }) => highestToken)),
    notes: [...notes.values()],
  };
}

/** Only a lease that a majority could renew is certainly the latest. Any other may be valid too, and so blocks the lock. */
function mergePromises(promises: readonly PromiseReport[], majority: number): PromiseReport {
  const longest = promises.reduce((one, other) => (other.remainingMs > one.remainingMs ? other : one));
  const renewable = promises.filter(({ isRenewable }) => isRenewable);
  const current = renewable.find(({ id }) => renewable.filter((other) => other.id === id).length >= majority);
  if (current !== undefined) return { ...current, remainingMs: longest.remainingMs };
  return { ...longest, id: blockerId(promises), isRenewable: false };
}

/** A promise that stands for several leases gets an id that none of them has, so that releasing one does not free the others. */
function blockerId(promises: readonly PromiseReport[]): string {
  const ids = [...new Set(promises.map(({ id }) => id))].sort();
  return ids.length === 1 ? ids.join() : hash("sha256", ids.join()).slice(0, 32);
}
