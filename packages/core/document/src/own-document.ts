import type { NodeId } from "@pi-controller/schema";
import type { Author, Unchecked } from "./author.ts";
import { toRecord } from "./collection.ts";
import type { Batch } from "./commit/batch.ts";
import type { Committer } from "./commit/committer.ts";
import { encodeWrites, type Write } from "./content/draft.ts";
import { SharedDocument } from "./content/shared-document.ts";
import { type DocumentSet, generationChanges, type NodeReplica, nodeReplica } from "./document-set.ts";
import { epochChange, uncheckedChange } from "./load-documents.ts";
import { announcedDocuments, epochOf, generationOf } from "./names.ts";
import type { LogChange } from "./store/store.ts";
import type { Broadcast } from "./sync/broadcaster.ts";

interface DocumentSize {
  /** Current size, including tombstones. */
  readonly encodedBytes: number;
  /** Size of a fresh document with the same content. */
  readonly freshBytes: number;
}

export interface ReplacementOptions {
  /** Allowed tombstone overhead, as a fraction of the content. */
  readonly overheadFraction: number;
  /**
   * Tombstone overhead that is always allowed, because replacing a small document is not worth the traffic.
   */
  readonly overheadBytes: number;
}

/** Whether the tombstone overhead justifies replacing a document with a fresh one. */
export function wantsReplacement(size: DocumentSize, options: ReplacementOptions): boolean {
  const overhead = size.encodedBytes - size.freshBytes;
  return overhead > Math.max(options.overheadBytes, options.overheadFraction * size.freshBytes);
}

/** The size is checked after this many writes, or after a fraction of the record count if that is larger. */
const MIN_WRITES_TO_CHECK = 16;
const RECORDS_A_CHECK = 4;

interface NextGeneration {
  readonly generation: number;
  readonly writes: readonly Write[];
  /** Set if the old epoch must not be continued. */
  readonly epoch?: string | undefined;
  /** Set when continuing a generation from an earlier epoch, for which other peers may hold more writes. */
  readonly continued?: NodeReplica;
}

export interface OwnDocumentComponents {
  readonly set: DocumentSet;
  readonly committer: Committer;
  readonly author: Author;
  readonly broadcast: Broadcast;
}

/**
 * Manages the generations of this node's document. Each has its own client id and is written only by this
 * peer. Creating the next generation, announcing it in the mesh document and dropping the old one are a
 * single disk write, so a crash leaves either the old or the new one.
 */
export class OwnDocument {
  readonly #components: OwnDocumentComponents;
  readonly #set: DocumentSet;
  readonly #author: Author;
  readonly #options: ReplacementOptions;
  #writesSinceCheck = 0;
  /** The generation from an earlier epoch that this process continued. */
  #continued: string | undefined;

  constructor(components: OwnDocumentComponents, options: ReplacementOptions) {
    this.#components = components;
    this.#set = components.set;
    this.#author = components.author;
    this.#options = options;
  }

  get held(): NodeReplica | undefined {
    return this.#set.nodes.get(this.#author.self);
  }

  /**
   * Starts a generation if the current epoch has none. An epoch ends on data loss, which may have affected
   * this document too.
   */
  async ensure(): Promise<void> {
    if (this.#isOfThisEpoch) return;
    await this.#begin(() => {
      if (this.#isOfThisEpoch) return undefined;
      const { held } = this;
      const generation = this.#nextGeneration();
      if (held === undefined) return { generation, writes: [] };
      return { generation, writes: writesOf(held.replica.document), continued: held };
    });
  }

  /** Announces the document again after its entry was deleted, which made other peers drop it. */
  async announce(): Promise<void> {
    const { self } = this.#author;
    await this.#components.committer.commit((batch) => {
      if (this.held === undefined || this.#set.isAnnounced(self)) return true;
      const draft = batch.draft(this.#set.mesh, this.#author.meshClient);
      draft?.write(announcedDocuments.name, self, announcement(self, this.held.guid));
      return draft !== undefined;
    });
  }

  /** Begins a new generation when the tombstones of the old one outweigh its content. */
  async noteWrites(count: number): Promise<void> {
    this.#writesSinceCheck += count;
    const { held } = this;
    if (held === undefined || this.#writesSinceCheck < MIN_WRITES_TO_CHECK) return;
    const writes = writesOf(held.replica.document);
    if (this.#writesSinceCheck < writes.length / RECORDS_A_CHECK) return;
    this.#writesSinceCheck = 0;
    const encodedBytes = held.replica.document.encode().length;
    const freshBytes = encodeWrites(new SharedDocument(), held.client, writes).length;
    if (!wantsReplacement({ encodedBytes, freshBytes }, this.#options)) return;
    await this.#begin(() => {
      const current = this.held;
      if (current?.guid !== held.guid) return undefined;
      return { generation: this.#nextGeneration(), writes: writesOf(current.replica.document) };
    });
  }

  /**
   * Recovers this node's document from other peers after its disk was lost or rolled back. Their content
   * wins, except for records that this peer has written since.
   *
   * @param theirs their copy of generation `guid`; undefined if the peer that was asked does not have it
   * @param newEpoch the epoch to switch to if the loss happened within the current one
   */
  async recover(theirs: SharedDocument | undefined, guid: string, newEpoch: string): Promise<void> {
    await this.#begin(() => {
      const { held } = this;
      const records = new Map<string, Write>();
      const take = (write: Write) => records.set(`${write.collection}\0${write.id}`, write);
      if (theirs !== undefined) writesOf(theirs).forEach(take);
      if (held !== undefined) {
        const { document } = held.replica;
        if (theirs === undefined || !this.#isNewer(guid, held.guid)) writesOf(document).forEach(take);
        // This includes deletions, which the content alone does not show.
        for (const { collection, id } of this.#author.ownWritten) {
          take({ collection, id, record: document.record(collection, id) });
        }
      }
      const writes = [...records.values()].filter(({ record }) => record !== undefined);
      const generation = Math.max(this.#nextGeneration(), generationOf(guid) + 1);
      // An unknown generation from the current epoch means that its numbers would be reused.
      const isSetBack = guid.startsWith(this.#author.epoch);
      return { generation, writes, epoch: isSetBack ? newEpoch : undefined };
    }, true);
  }

  /** Whether the other peers' generation is newer than the local one, ignoring writes made since the loss. */
  #isNewer(guid: string, held: string): boolean {
    const { isChecked, ownBeginning } = this.#author;
    if (isChecked || ownBeginning === undefined) return isSameOrLater(guid, this.#continued ?? held);
    // No other peer can have a generation started here since then, so theirs date from the lost period.
    return generationOf(guid) >= generationOf(ownBeginning.guid);
  }

  get #isOfThisEpoch(): boolean {
    return this.held !== undefined && epochOf(this.held.guid) === this.#author.epoch;
  }

  #nextGeneration(): number {
    const guids = [this.held?.guid, this.#set.announced(this.#author.self)?.guid];
    return 1 + Math.max(0, ...guids.map((guid) => (guid === undefined ? 0 : generationOf(guid))));
  }

  /**
   * @param isRecovered whether it includes the other peers' data, and so may be broadcast even while this
   * peer is uncertain
   */
  async #begin(plan: () => NextGeneration | undefined, isRecovered = false): Promise<void> {
    let begun: { readonly guid: string; readonly update: Uint8Array } | undefined;
    await this.#components.committer.commit((batch) => {
      if (!batch.isEmpty) return false;
      const next = plan();
      if (next !== undefined) begun = this.#stage(batch, next);
      return true;
    });
    const isForNobody = this.#author.isUncertain && !isRecovered;
    if (begun === undefined || isForNobody) return;
    this.#components.broadcast({ kind: "node", guid: begun.guid }, begun.update);
  }

  #stage(batch: Batch, next: NextGeneration): { readonly guid: string; readonly update: Uint8Array } {
    const { self } = this.#author;
    const guid = `${next.epoch ?? this.#author.epoch}-${next.generation}`;
    const held = nodeReplica(self, guid);
    const update = encodeWrites(held.replica.document, held.client, next.writes);
    // The mesh document keeps its client id, because the rollback was only detected in this document.
    const draft = batch.draft(this.#set.mesh, this.#author.meshClient);
    draft?.write(announcedDocuments.name, self, announcement(self, guid));
    const { unchecked } = this.#author;
    const ordinal = this.#author.ordinal + 1;
    batch.change(
      [
        ...generationChanges(held, update, this.held),
        ...(next.epoch === undefined ? [] : [epochChange({ epoch: next.epoch, ordinal, unchecked })]),
        ...this.#uncheckedOf(next),
      ],
      () => {
        held.replica.load([update]);
        this.#set.setNode(self, held);
        if (next.epoch !== undefined) this.#author.renew(next.epoch);
        if (next.continued !== undefined) this.#noteContinued(next.continued);
      },
    );
    batch.close();
    return { guid, update };
  }

  #noteContinued(held: NodeReplica): void {
    this.#continued ??= held.guid;
    this.#author.ownBeginning ??= endOf(held);
  }

  #uncheckedOf({ continued }: NextGeneration): readonly LogChange[] {
    const { isChecked, ownBeginning } = this.#author;
    if (continued === undefined || isChecked || ownBeginning !== undefined) return [];
    return [uncheckedChange(this.#author, { own: endOf(continued), meshKeys: [], ownKeys: [] }, [])];
  }
}

/** The local end of a continued generation. A peer that is past it holds the lost writes. */
function endOf({ guid, client, replica }: NodeReplica): NonNullable<Unchecked["own"]> {
  return { guid, client, clock: replica.document.clockOf(client) };
}

/** Whether `guid` is the same as `other`, or a later generation of the same epoch. */
function isSameOrLater(guid: string, other: string): boolean {
  return epochOf(guid) === epochOf(other) && generationOf(guid) >= generationOf(other);
}

function announcement(id: NodeId, guid: string): string {
  return toRecord(announcedDocuments, id, { id, guid });
}

/** The writes that recreate a document's content. */
function writesOf(document: SharedDocument): readonly Write[] {
  return [...document.records()].map(([collection, id, record]) => ({ collection, id, record }));
}
