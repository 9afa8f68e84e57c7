import { abortable, type Clock, SingleTimer, Subscriptions } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import type { Documents } from "./documents.ts";

/** The first node to answer may have been off too, so the others get this much longer. */
const GRACE_MS = 1_000;

export interface MeshCatchUpComponents {
  readonly documents: Pick<Documents, "syncedPeers" | "observeSyncedPeers">;
  readonly otherMembers: () => readonly NodeId[];
  readonly clock: Clock;
}

/**
 * Waits until the documents have what the mesh decided while this node was off: until all other members have answered,
 * or shortly after the first one has.
 *
 * @returns false if there are other members, and none answered within `withinMs`
 * @throws the signal's reason
 */
export async function catchUpWithMesh(
  { clock, documents, otherMembers }: MeshCatchUpComponents,
  withinMs: number,
  signal: AbortSignal,
): Promise<boolean> {
  const haveAllAnswered = () => otherMembers().every((node) => documents.syncedPeers.has(node));
  if (haveAllAnswered()) return true;
  const { promise, resolve } = Promise.withResolvers<void>();
  const grace = new SingleTimer(clock, resolve);
  const check = () => {
    if (haveAllAnswered()) resolve();
    else if (documents.syncedPeers.size > 0) grace.ensure(GRACE_MS);
  };
  const subscriptions = new Subscriptions();
  subscriptions.add(grace, clock.setTimer(resolve, withinMs), documents.observeSyncedPeers(check));
  check();
  try {
    await abortable(promise, signal);
  } finally {
    subscriptions.end();
  }
  return documents.syncedPeers.size > 0;
}
