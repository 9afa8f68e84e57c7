import type { NodeId } from "@pi-controller/schema";
import type { Author } from "./author.ts";
import type { Batch } from "./commit/batch.ts";
import type { Committer } from "./commit/committer.ts";
import { type Inspection, inspectUpdate } from "./content/inspect-update.ts";
import { type DocumentSet, generationChanges, nodeReplica } from "./document-set.ts";

const NO_CLOCKS: ReadonlyMap<number, number> = new Map();

/** A remote update to the mesh document or to one generation of a node's document. */
export type RemoteUpdate =
  | {
      readonly kind: "mesh";
      readonly update: Uint8Array;
      /** Restricts the authors, if the delivery path identifies them. */
      readonly isAuthor?: (client: number) => boolean;
    }
  | { readonly kind: "node"; readonly node: NodeId; readonly guid: string; readonly update: Uint8Array };

export type Outcome =
  | Exclude<Inspection, { verdict: "fit" }>
  | { readonly verdict: "applied" }
  /** The generation is neither held nor known to be announced. */
  | { readonly verdict: "unannounced" }
  /** Other peers hold writes by this peer that it lacks, so its store was rolled back. */
  | { readonly verdict: "set-back" };

/**
 * Validates, stores and applies a remote update, in that order.
 *
 * @throws MeshError if it cannot be stored, in which case it is not applied
 */
export type Intake = (remote: RemoteUpdate) => Promise<Outcome>;

export function updateIntake(committer: Committer, set: DocumentSet, author: Author): Intake {
  return async (remote) => {
    let outcome: Outcome = { verdict: "known" };
    await committer.commit((batch) => {
      const staged = remote.kind === "mesh" ? stageMesh(batch, remote) : stageNode(batch, remote);
      if (staged === "later") return false;
      outcome = staged;
      return true;
    });
    return outcome;
  };

  function stageMesh(batch: Batch, remote: RemoteUpdate & { kind: "mesh" }): Outcome {
    const { mesh } = set;
    const { isAuthor = mesh.isAuthor } = remote;
    const staged = batch.stagedClocks(mesh);
    const inspection = inspectUpdate(remote.update, { document: mesh.document, staged, isAuthor });
    if (inspection.verdict !== "fit") return inspection;
    const ownClock = inspection.clocks.get(author.meshClient) ?? 0;
    const isAhead = ownClock > mesh.document.clockOf(author.meshClient);
    // If nothing was written since the start, the lost writes are simply restored and writing continues after
    // them.
    if (isAhead && (author.meshWritten.size > 0 || !batch.isEmpty)) return { verdict: "set-back" };
    batch.update(mesh, inspection.update, inspection.clocks);
    return { verdict: "applied" };
  }

  function stageNode(batch: Batch, remote: RemoteUpdate & { kind: "node" }): Outcome | "later" {
    const { node, guid, update } = remote;
    const held = set.nodes.get(node);
    if (held?.guid !== guid) return stageGeneration(batch, remote);
    const { replica } = held;
    if (batch.isClaimed(replica.log)) return "later";
    const staged = batch.stagedClocks(replica);
    const { document, isAuthor } = replica;
    const inspection = inspectUpdate(update, { document, staged, isAuthor });
    if (inspection.verdict !== "fit") return inspection;
    // Only this peer writes its document, so anything new in the update is a write that it lost.
    if (node === author.self && (author.ownWritten.size > 0 || !batch.isEmpty)) {
      return { verdict: "set-back" };
    }
    batch.update(replica, inspection.update, inspection.clocks);
    return { verdict: "applied" };
  }

  /** Switches to a generation as soon as its content arrives, on disk and in memory in one step. */
  function stageGeneration(batch: Batch, remote: RemoteUpdate & { kind: "node" }): Outcome | "later" {
    const { node, guid, update } = remote;
    const old = set.nodes.get(node);
    if (node === author.self) return { verdict: "set-back" };
    if (set.announced(node)?.guid !== guid) return { verdict: "unannounced" };
    const next = nodeReplica(node, guid);
    const { document, isAuthor, log } = next.replica;
    const inspection = inspectUpdate(update, { document, staged: NO_CLOCKS, isAuthor });
    // An empty generation counts as "known" to an empty document, but must still be switched to.
    if (inspection.verdict !== "fit" && inspection.verdict !== "known") return inspection;
    if (!batch.claim(old === undefined ? [log] : [log, old.replica.log])) return "later";
    batch.change(generationChanges(next, update, old), () => {
      // A copy, because the update is a view of a message that may hold hundreds of documents.
      next.replica.loadResting([new Uint8Array(update)]);
      set.setNode(node, next);
    });
    return { verdict: "applied" };
  }
}
