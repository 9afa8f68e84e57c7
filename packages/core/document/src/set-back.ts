import type { Logger } from "@pi-controller/runtime";
import type { Replica } from "./commit/replica.ts";
import { Draft } from "./content/draft.ts";
import { inspectUpdate } from "./content/inspect-update.ts";
import { mergeFork, type Repair } from "./content/merge-fork.ts";
import type { SharedDocument } from "./content/shared-document.ts";
import { meshReplica, nodeReplica } from "./document-set.ts";
import { epochChange } from "./load-documents.ts";
import { announcedDocuments, MESH_LOG, meshClient } from "./names.ts";
import type { OwnDocument, OwnDocumentComponents } from "./own-document.ts";
import type { Recovery } from "./sync/puller.ts";

export interface SetBackComponents extends OwnDocumentComponents {
  readonly own: OwnDocument;
  readonly logger: Logger;
  readonly newEpoch: () => string;
}

/**
 * Recovery for a peer that has written after its store was rolled back, for example by restoring an old SD
 * card image. It has reused clocks for different content, which Yjs cannot detect, so the documents would
 * diverge permanently. The peer adopts the others' state, starts a new epoch with new client ids, and replays
 * the writes it has made since it started.
 */
export function setBackRecovery(components: SetBackComponents): Recovery {
  const { set, committer, author, own, logger, newEpoch, broadcast } = components;
  const mergeMesh = (update: Uint8Array) => mergeMeshFork(components, update);
  return { announcedIn, recoverMesh, mergeMesh, recoverOwn, verifyOwn, noteChecked };

  function announcedIn(update: Uint8Array): string | undefined {
    const theirs = meshReplica();
    if (!fill(theirs, update)) return undefined;
    return set.reader.read(announcedDocuments, author.self, theirs.document)?.guid;
  }

  async function recoverMesh(update: Uint8Array): Promise<void> {
    const next = meshReplica();
    if (!fill(next, update)) return;
    const epoch = newEpoch();
    logger.warn(
      { epoch },
      "The data on this disk is older than that of the mesh, as after restoring a backup: updating it from other nodes",
    );
    let rewritten: Uint8Array | undefined;
    await committer.commit((batch) => {
      if (!batch.isEmpty) return false;
      rewritten = rewrite(next.document, meshClient(author.self, epoch));
      if (rewritten !== undefined) next.document.apply(rewritten);
      const entry = next.document.encode();
      const ordinal = author.ordinal + 1;
      const begun = epochChange({ epoch, ordinal, unchecked: author.unchecked });
      batch.change([{ kind: "replace", log: MESH_LOG, entry }, begun], () => {
        next.noteSnapshot(entry.length);
        author.begin({ epoch, ordinal });
        set.setMesh(next);
      });
      batch.close();
      return true;
    });
    if (rewritten !== undefined) broadcast({ kind: "mesh", epoch: author.meshEpoch }, rewritten);
  }

  async function recoverOwn(guid: string, update: Uint8Array | undefined): Promise<void> {
    const theirs = nodeReplica(author.self, guid).replica;
    if (update !== undefined && !fill(theirs, update)) return;
    logger.warn(
      { guid, found: update !== undefined },
      "This node's own document goes on from what others hold",
    );
    await own.recover(update === undefined ? undefined : theirs.document, guid, newEpoch());
  }

  async function verifyOwn(guid: string, update: Uint8Array): Promise<boolean> {
    const theirs = nodeReplica(author.self, guid).replica;
    if (own.held?.guid !== guid || !fill(theirs, update)) return false;
    const ours = own.held.replica.document;
    if (theirs.document.digest() !== ours.digest()) return false;
    if (hasRecordsOf(ours, theirs.document) && hasRecordsOf(theirs.document, ours)) return true;
    logger.warn(
      { guid },
      "The disk has lost saved changes that cannot be restored: replacing the other nodes' copies",
    );
    // Their copy is not merged, because later writes may have been applied to the wrong records in it.
    await own.recover(undefined, guid, newEpoch());
    return true;
  }

  async function noteChecked(): Promise<void> {
    await committer.commit((batch) => {
      if (!batch.isEmpty) return false;
      const { epoch, ordinal, isUncertain } = author;
      batch.change(isUncertain ? [epochChange({ epoch, ordinal })] : [], () => {
        author.isChecked = true;
      });
      batch.close();
      return true;
    });
  }

  function rewrite(document: SharedDocument, client: number): Uint8Array | undefined {
    const draft = new Draft(document, client);
    for (const { collection, id } of author.meshWritten) {
      // The announced generation is decided separately, from the other peers' copy of this node's document.
      if (collection === announcedDocuments.name && id === author.self) continue;
      draft.write(collection, id, set.mesh.document.record(collection, id));
    }
    return draft.encode();
  }
}

/** Repairs what any node's undetected rollback has done to the mesh document. */
async function mergeMeshFork(components: SetBackComponents, update: Uint8Array): Promise<void> {
  const { set, committer, author, logger, broadcast } = components;
  const theirs = meshReplica();
  if (!fill(theirs, update)) return;
  let repairs: readonly Repair[] = [];
  await committer.commit((batch) => {
    // The merge can override concurrent writes, so it gets a batch of its own.
    if (!batch.isEmpty) return false;
    if (theirs.document.digest() !== set.mesh.document.digest()) return true;
    // Choosing the wrong announcement would roll its node's document back, so the node announces it again.
    repairs = mergeFork(set.mesh.document, theirs.document, announcedDocuments.name);
    for (const repair of repairs) batch.update(set.mesh, repair.update, new Map());
    batch.close();
    return true;
  });
  if (repairs.length === 0) return;
  const collections = [...new Set(repairs.map(({ collection }) => collection))];
  logger.warn(
    { collections, records: repairs.length },
    "Merged conflicting copies of the mesh document: a node may have started from an old copy of its card",
  );
  // Broadcasts may carry only the sender's own client id, so other peers have to fetch the merge.
  broadcast({ kind: "mesh", epoch: author.meshEpoch }, undefined);
}

/** Applies a full update to an empty replica. Returns false if it is invalid. */
function fill({ document, isAuthor }: Replica, update: Uint8Array): boolean {
  const inspection = inspectUpdate(update, { document, staged: new Map(), isAuthor });
  if (inspection.verdict === "fit") document.apply(inspection.update);
  return inspection.verdict === "fit" || inspection.verdict === "known";
}

function hasRecordsOf(document: SharedDocument, other: SharedDocument): boolean {
  return [...other.records()].every(([collection, id, record]) => document.record(collection, id) === record);
}
