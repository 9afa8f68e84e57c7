import type { MeshContext } from "@pi-controller/feature";
import type { BackupPart } from "@pi-controller/feature/backup";
import { keyOfCopy, type SealedCopy, sealedCopiesCollection } from "@pi-controller/feature/secrets";
import { sleep } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import type { SavedParts } from "../format/mesh-content.ts";

/** Time for a holder to hear of a new kit or secret, and for its next copy to arrive. */
const WAIT_FOR_COPY_MS = 4_000;
/** A member that keeps changing its copies must not hold up the backup. */
const MAX_WAIT_MS = 60_000;
const CHECK_EVERY_MS = 100;

interface Components extends Pick<MeshContext, "clock" | "documents" | "nodes" | "recoveryKeys"> {
  readonly parts: () => readonly BackupPart[];
}

/**
 * The members' sealed copies of the secrets that the saved parts name. While some are missing, or not yet sealed to the
 * present kit, it waits for as long as more arrive.
 */
export async function collectSecrets(components: Components, saved: SavedParts): Promise<SealedCopy[]> {
  const { clock, nodes, parts, recoveryKeys } = components;
  const needed = new Set(
    parts().flatMap(({ name, secrets }) =>
      saved[name] === undefined ? [] : (secrets?.neededBy(saved[name]) ?? []),
    ),
  );
  if (needed.size === 0) return [];
  const copiesAt = (node: NodeId) => copiesOf(components, node).filter(({ digest }) => needed.has(digest));
  const startMs = clock.monotonic();
  let progress = { pending: Infinity, atMs: startMs };
  for (;;) {
    const copies = nodes.all().flatMap(copiesAt);
    const kits = recoveryKeys.kits().join();
    const outdated = nodes
      .all()
      .filter((node) => nodes.isAlive(node))
      .flatMap(copiesAt)
      .filter((copy) => copy.kits.join() !== kits);
    const pending = needed.size - new Set(copies.map(({ digest }) => digest)).size + outdated.length;
    const nowMs = clock.monotonic();
    if (pending < progress.pending) progress = { pending, atMs: nowMs };
    if (pending === 0 || nowMs >= Math.min(progress.atMs + WAIT_FOR_COPY_MS, startMs + MAX_WAIT_MS))
      return copies;
    await sleep(clock, CHECK_EVERY_MS);
  }
}

/** A restore tries every combination of a job's pieces, so a member gets only one copy of each. */
function copiesOf({ documents }: Components, node: NodeId): SealedCopy[] {
  const copies = documents.node(node).collection(sealedCopiesCollection);
  return copies.all().filter((copy) => copies.get(keyOfCopy(copy)) === copy);
}
