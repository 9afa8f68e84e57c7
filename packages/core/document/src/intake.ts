import type { NodeId } from "@pi-controller/schema";
import type { Batch } from "./commit/batch.ts";
import type { Committer } from "./commit/committer.ts";
import { type Inspection, inspectUpdate } from "./content/inspect-update.ts";
import { type DocumentSet, generationChanges, nodeReplica } from "./document-set.ts";
import { nodeLog } from "./names.ts";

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
  /** The generation is not held, and not known to replace the one that is. */
  | { readonly verdict: "unannounced" };

/**
 * Validates, stores and applies a remote update, in that order.
 *
 * @throws MeshError if it cannot be stored, in which case it is not applied
 */
export type Intake = (remote: RemoteUpdate) => Promise<Outcome>;

export function updateIntake(committer: Committer, set: DocumentSet, self: NodeId): Intake {
  return async (remote) => {
    let outcome: Outcome = { verdict: "known" };
    await committer.commit((batch) => {
      const staged = remote.kind === "mesh" ? stageMesh(batch, remote) : stageNode(batch, remote);
      if (staged === "later") return false;
      outcome = staged;
      return true;
    }, "remote");
    return outcome;
  };

  function stageMesh(batch: Batch, remote: RemoteUpdate & { kind: "mesh" }): Outcome {
    const { mesh } = set;
    const { isAuthor = mesh.isAuthor } = remote;
    const staged = batch.stagedClocks(mesh);
    const inspection = inspectUpdate(remote.update, { document: mesh.document, staged, isAuthor });
    if (inspection.verdict !== "fit") return inspection;
    batch.update(mesh, inspection.update, inspection.clocks);
    return { verdict: "applied" };
  }

  function stageNode(batch: Batch, remote: RemoteUpdate & { kind: "node" }): Outcome | "later" {
    const { node, guid, update } = remote;
    // Other nodes' copies of this node's document may describe files and rules that this card does not have.
    if (node === self) return { verdict: "known" };
    const held = set.nodes.get(node);
    if (held?.guid !== guid) return stageGeneration(batch, remote);
    const { replica } = held;
    if (batch.isClaimed(replica.log)) return "later";
    const staged = batch.stagedClocks(replica);
    const { document, isAuthor } = replica;
    const inspection = inspectUpdate(update, { document, staged, isAuthor });
    if (inspection.verdict !== "fit") return inspection;
    batch.update(replica, inspection.update, inspection.clocks);
    return { verdict: "applied" };
  }

  /** Switches to a generation as soon as its content arrives, on disk and in memory in one step. */
  function stageGeneration(batch: Batch, remote: RemoteUpdate & { kind: "node" }): Outcome | "later" {
    const { node, guid, update } = remote;
    const old = set.nodes.get(node);
    if (!set.wantsGeneration(node, guid)) return { verdict: "unannounced" };
    const next = nodeReplica(node, guid);
    const { document, isAuthor, log } = next.replica;
    const inspection = inspectUpdate(update, { document, staged: NO_CLOCKS, isAuthor });
    // An empty generation counts as "known" to an empty document, but must still be switched to.
    if (inspection.verdict !== "fit" && inspection.verdict !== "known") return inspection;
    // The placeholder keeps two generations of a new document out of one batch.
    if (!batch.claim([log, old?.replica.log ?? nodeLog(node, "none")])) return "later";
    batch.change(generationChanges(next, update, old), () => {
      next.replica.load([update]);
      set.setNode(node, next);
    });
    return { verdict: "applied" };
  }
}
