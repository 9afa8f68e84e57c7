import type { Logger } from "@pi-controller/runtime";
import type { Author } from "./author.ts";
import type { Committer } from "./commit/committer.ts";
import type { Replica } from "./commit/replica.ts";
import { Draft } from "./content/draft.ts";
import { inspectUpdate } from "./content/inspect-update.ts";
import type { SharedDocument } from "./content/shared-document.ts";
import { type DocumentSet, meshReplica, nodeReplica } from "./document-set.ts";
import { epochChange } from "./load-documents.ts";
import { announcedDocuments, MESH_LOG, meshClient } from "./names.ts";
import type { OwnDocument } from "./own-document.ts";
import type { Recovery } from "./sync/puller.ts";

export interface SetBackComponents {
  readonly set: DocumentSet;
  readonly committer: Committer;
  readonly author: Author;
  readonly own: OwnDocument;
  readonly logger: Logger;
  readonly newEpoch: () => string;
  /** Tells other peers what this one has written into the mesh document. */
  readonly broadcastMesh: (update: Uint8Array) => void;
}

/**
 * What a peer does whose store was set back to an earlier state, as by an old copy of its card, and which has
 * written since: it has used the same clocks twice, for different things. Yjs would never notice, and the
 * documents would differ for ever. So it takes what the others hold, starts a new epoch and with it new
 * client ids, and writes again what it wrote since it started.
 */
export class SetBack implements Recovery {
  readonly #components: SetBackComponents;

  constructor(components: SetBackComponents) {
    this.#components = components;
  }

  announcedIn(update: Uint8Array): string | undefined {
    const { set, author } = this.#components;
    const theirs = meshReplica();
    if (!this.#fill(theirs, update)) return undefined;
    return set.reader.read(announcedDocuments, author.self, theirs.document)?.guid;
  }

  async recoverMesh(update: Uint8Array): Promise<void> {
    const { set, committer, author, logger, newEpoch, broadcastMesh } = this.#components;
    const next = meshReplica();
    if (!this.#fill(next, update)) return;
    const epoch = newEpoch();
    logger.warn(
      { epoch },
      "The data on this disk is older than that of the mesh, as after restoring a backup: updating it from other nodes",
    );
    let rewritten: Uint8Array | undefined;
    await committer.commit((batch) => {
      if (!batch.isEmpty) return false;
      rewritten = this.#rewrite(next.document, meshClient(author.self, epoch));
      if (rewritten !== undefined) next.document.apply(rewritten);
      const entry = next.document.encode();
      const { unchecked } = author;
      const ordinal = author.ordinal + 1;
      const begun = epochChange({ epoch, ordinal, unchecked });
      batch.change([{ kind: "replace", log: MESH_LOG, entry }, begun], () => {
        next.noteSnapshot(entry.length);
        author.begin({ epoch, ordinal });
        set.setMesh(next);
      });
      batch.close();
      return true;
    });
    if (rewritten !== undefined) broadcastMesh(rewritten);
  }

  async recoverOwn(guid: string, update: Uint8Array | undefined): Promise<void> {
    const { author, logger, newEpoch } = this.#components;
    const theirs = nodeReplica(author.self, guid).replica;
    if (update !== undefined && !this.#fill(theirs, update)) return;
    logger.warn(
      { guid, found: update !== undefined },
      "This node's own document goes on from what others hold",
    );
    await this.#components.own.recover(update === undefined ? undefined : theirs.document, guid, newEpoch());
  }

  async noteChecked(): Promise<void> {
    const { committer, author } = this.#components;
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

  #fill({ document, isAuthor }: Replica, update: Uint8Array): boolean {
    const inspection = inspectUpdate(update, { document, staged: new Map(), isAuthor });
    if (inspection.verdict === "fit") document.apply(inspection.update);
    return inspection.verdict === "fit" || inspection.verdict === "known";
  }

  #rewrite(document: SharedDocument, client: number): Uint8Array | undefined {
    const { set, author } = this.#components;
    const draft = new Draft(document, client);
    for (const { collection, id } of author.meshWritten) {
      // Which generation of this node's document counts comes of what the others hold of that.
      if (collection === announcedDocuments.name && id === author.self) continue;
      draft.write(collection, id, set.mesh.document.record(collection, id));
    }
    return draft.encode();
  }
}
