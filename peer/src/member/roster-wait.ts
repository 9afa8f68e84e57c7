import type { Documents } from "@pi-controller/document";
import { nodesCollection } from "@pi-controller/roster";
import { type Clock, unlessLate } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";

/** Covers a new member's first dial and exchange. Short, because the authority key stays unsealed meanwhile. */
const WAIT_MS = 5_000;

/**
 * Waits until this peer's roster lists all of `nodes`, or for a few seconds at most. A node's admission travels apart from its
 * roster entry, and can arrive first.
 */
export async function untilInRoster(
  { clock, documents }: { readonly clock: Clock; readonly documents: Pick<Documents, "mesh"> },
  nodes: readonly NodeId[],
): Promise<void> {
  const roster = documents.mesh.collection(nodesCollection);
  const areListed = () => nodes.every((node) => roster.get(node) !== undefined);
  if (areListed()) return;
  const listed = Promise.withResolvers<void>();
  const unsubscribe = roster.observe(() => {
    if (areListed()) listed.resolve();
  });
  try {
    await unlessLate(clock, WAIT_MS, listed.promise, async () => {});
  } finally {
    unsubscribe();
  }
}
