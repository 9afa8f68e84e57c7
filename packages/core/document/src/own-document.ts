import type { Logger } from "@pi-controller/runtime";
import type { Author } from "./author.ts";
import { toRecord } from "./collection.ts";
import type { Batch } from "./commit/batch.ts";
import type { Committer } from "./commit/committer.ts";
import { Draft, encodeWrites, keyOf, type Write, writesOf } from "./content/draft.ts";
import { SharedDocument } from "./content/shared-document.ts";
import { type DocumentSet, generationChanges, type NodeReplica, nodeReplica } from "./document-set.ts";
import { needsAnnouncement } from "./generations.ts";
import { type StorageState, storageChange } from "./load-documents.ts";
import { announcedDocuments, generationOf } from "./names.ts";
import { type NewerCopyDetector, versionOf } from "./newer-copy-detector.ts";
import { RecordRecovery } from "./record-recovery.ts";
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

/** The size is checked after this many writes, or after a fraction of the last check's record count if that is larger. */
const MIN_WRITES_TO_CHECK = 32;
const RECORDS_A_CHECK = 4;
/** A small document is checked sooner, before a write that can carry the next generation without a sync of its own. */
const MIN_WRITES_TO_CHECK_AHEAD = 16;
/** The limit on such a document's log. The next generation must fit into a broadcast, or the write would spread late. */
const SMALL_LOG_BYTES = 48 * 1024;

type Change = (draft: Draft, document: SharedDocument) => void;

interface NextGeneration {
  /** Applied to the records of the current generation. */
  readonly changes: readonly Write[];
  /** Another generation, whose number the new one must exceed. */
  readonly above?: string | undefined;
  /** Whether other nodes may have the new generation. */
  readonly isChecked: boolean;
}

export interface OwnDocumentComponents {
  readonly set: DocumentSet;
  readonly committer: Committer;
  readonly author: Author;
  readonly copies: NewerCopyDetector;
  readonly broadcast: Broadcast;
  readonly logger: Logger;
}

/**
 * Manages the generations of this node's document. Each has its own client id, and is written only by the run that began
 * it. Storing the next generation and dropping the old one are a single disk write, so a crash leaves one of them.
 */
export class OwnDocument {
  readonly #components: OwnDocumentComponents;
  readonly #set: DocumentSet;
  readonly #author: Author;
  readonly #options: ReplacementOptions;
  #isHidden = false;
  /** Set for the whole run if the store began empty. */
  #recordRecovery: RecordRecovery | undefined;
  /** Whether this run has compared the document with another node's copy. */
  #isChecked = false;
  /** Whether this run began the current generation. */
  #isWritable = false;
  #writesSinceCheck = 0;
  #recordsAtCheck = 0;

  constructor(components: OwnDocumentComponents, options: ReplacementOptions) {
    this.#components = components;
    this.#set = components.set;
    this.#author = components.author;
    this.#options = options;
  }

  get held(): NodeReplica | undefined {
    return this.#set.nodes.get(this.#author.self);
  }

  /** Whether the document is withheld from other nodes, which would replace a copy that may be newer. */
  get isHidden(): boolean {
    return this.#isHidden;
  }

  /**
   * Call once the stored documents are loaded.
   *
   * @param isFirst whether no other node can have a copy, because the mesh has just been founded
   */
  open({ unchecked }: StorageState, isFirst: boolean): void {
    const { held } = this;
    this.#isHidden = unchecked !== undefined;
    this.#isChecked = isFirst;
    if (unchecked?.wasEmpty === true) this.#recordRecovery = new RecordRecovery();
    else this.#components.copies.open(unchecked?.own ?? (held && versionOf(held)));
  }

  /**
   * Commits a change. The first one of a run that changes a record begins a new generation, and so may one that deletes
   * or overwrites a record.
   *
   * @param change runs once, on a draft of `document`; if it throws, it must leave the draft unchanged
   */
  write(change: Change): Promise<void> {
    return this.#commit((batch) => {
      const { held } = this;
      if (held !== undefined && this.#isWritable) return this.#stageWrite(batch, held, change);
      if (!batch.isEmpty) return false;
      const document = this.#document();
      const draft = new Draft(document, 0);
      change(draft, document);
      const changes = draft.changes();
      if (changes.length > 0) this.#stageGenerationWith(batch, changes);
      return true;
    });
  }

  /** Broadcasts stored writes, and begins a new generation when the tombstones of the old one outweigh its content. */
  async noteWrites(update: Uint8Array, written: readonly Write[]): Promise<void> {
    const { held } = this;
    if (held === undefined) return;
    this.#noteUnchecked(written);
    if (!this.isHidden) this.#components.broadcast({ kind: "node", guid: held.guid }, update);
    this.#writesSinceCheck += written.length;
    if (this.#writesSinceCheck < MIN_WRITES_TO_CHECK || !this.#checkSize(held)) return;
    await this.#commit((batch) => {
      if (!batch.isEmpty) return false;
      if (this.held === held) this.#stageGeneration(batch, { changes: [], isChecked: this.#isChecked });
      return true;
    });
  }

  /**
   * Handles a newer copy if the exchange has brought one, and lets other nodes have the document from now on.
   *
   * @throws the error of a listener or of the store; the next exchange tries again
   */
  async finishExchange(): Promise<void> {
    const { copies, logger } = this.#components;
    const copy = copies.pending;
    if (copy === undefined && this.#isChecked) return;
    if (copy !== undefined && this.#recordRecovery === undefined) await copies.report(copy);
    await this.#commit((batch) => {
      if (!batch.isEmpty) return false;
      this.#stageCheck(batch, copy);
      return true;
    });
    if (copy === undefined) return;
    copies.noteHandled();
    this.#recordRecovery?.noteTaken(copy.replica.document);
    logger.warn(
      { guid: copy.guid },
      this.#recordRecovery === undefined
        ? "Another node had a newer copy of this node's document: the card was restored from an old copy, or has lost writes"
        : "Restored this node's document from another node's copy",
    );
  }

  /** Begins a generation above a forged one, so that other nodes drop it. Call after `finishExchange`. */
  async replaceForged(guid: string): Promise<void> {
    await this.#commit((batch) => {
      if (!batch.isEmpty) return false;
      this.#stageGeneration(batch, { changes: [], above: guid, isChecked: true });
      return true;
    });
    this.#components.logger.warn({ guid }, "Replaced a forged copy of this node's document on another node");
  }

  /** Rewrites this node's entry in the mesh document, if other nodes need that to find the current generation. */
  async announce(): Promise<void> {
    const dueGuid = () => {
      const guid = this.held?.guid;
      return guid !== undefined && this.#isEntryDue(guid, this.#isChecked) ? guid : undefined;
    };
    if (dueGuid() === undefined) return;
    await this.#components.committer.commit((batch) => {
      const guid = dueGuid();
      return guid === undefined || this.#stageEntry(batch, guid);
    });
  }

  /** Commits a job, and broadcasts the whole document if the job has replaced or revealed it. */
  async #commit(stage: (batch: Batch) => boolean): Promise<void> {
    const { broadcast, committer } = this.#components;
    let shown: NodeReplica | undefined;
    await committer.commit((batch) => {
      const [before, wasHidden] = [this.held, this.isHidden];
      if (!stage(batch)) return false;
      if (!batch.isClosed) return true;
      batch.change([], () => {
        if (!this.isHidden && (wasHidden || this.held !== before)) shown = this.held;
      });
      return true;
    });
    if (shown !== undefined) broadcast({ kind: "node", guid: shown.guid }, shown.replica.document.encode());
  }

  /** @returns false if the change has to wait for the next batch */
  #stageWrite(batch: Batch, held: NodeReplica, change: Change): boolean {
    const { document, bytes } = held.replica;
    const mayReplace =
      this.#writesSinceCheck >= MIN_WRITES_TO_CHECK_AHEAD && bytes <= SMALL_LOG_BYTES && batch.isEmpty;
    const draft = batch.draft(held.replica, held.client);
    if (draft === undefined) return false;
    const pending = draft.fork();
    change(pending, document);
    const changes = mayReplace ? pending.changes() : [];
    const leavesTombstone = changes.some(({ collection, id }) => document.cell(collection, id) !== undefined);
    if (leavesTombstone && this.#checkSize(held)) this.#stageGenerationWith(batch, changes);
    else pending.merge();
    return true;
  }

  /** Measures the document, unless too few of its records have been written. @returns whether to replace it */
  #checkSize({ replica: { document }, client }: NodeReplica): boolean {
    if (this.#writesSinceCheck < this.#recordsAtCheck / RECORDS_A_CHECK) return false;
    const writes = writesOf(document);
    this.#writesSinceCheck = 0;
    this.#recordsAtCheck = writes.length;
    const encodedBytes = document.encode().length;
    const freshBytes = encodeWrites(new SharedDocument(), client, writes).length;
    return wantsReplacement({ encodedBytes, freshBytes }, this.#options);
  }

  #stageGenerationWith(batch: Batch, changes: readonly Write[]): void {
    this.#stageGeneration(batch, { changes, isChecked: this.#isChecked });
    batch.change([], () => this.#noteUnchecked(changes));
  }

  #stageCheck(batch: Batch, copy: NodeReplica | undefined): void {
    const { held, isHidden } = this;
    // A hidden generation of an earlier run is replaced too. Once others had it, it would look like a lost one.
    if (copy !== undefined || (isHidden && held !== undefined && !this.#isWritable)) {
      const changes = copy && this.#recordRecovery?.changesFrom(copy.replica.document, this.#document());
      this.#stageGeneration(batch, { changes: changes ?? [], above: copy?.guid, isChecked: true });
      return;
    }
    if (isHidden && held !== undefined && this.#isEntryDue(held.guid, true))
      this.#stageEntry(batch, held.guid);
    this.#stageStorage(batch, true);
    batch.close();
  }

  /** The batch must be empty, and is closed. */
  #stageGeneration(batch: Batch, { changes, above, isChecked }: NextGeneration): void {
    const { self, epoch } = this.#author;
    const numbers = [this.held?.guid, above].map((guid) => (guid === undefined ? 0 : generationOf(guid)));
    const next = nodeReplica(self, `${epoch}-${Math.max(...numbers) + 1}`);
    const writes = [...writesOf(this.#document()), ...changes];
    const latest = new Map(writes.map((write) => [keyOf(write.collection, write.id), write]));
    const update = encodeWrites(next.replica.document, next.client, [...latest.values()]);
    if (this.#isEntryDue(next.guid, isChecked)) this.#stageEntry(batch, next.guid);
    this.#stageStorage(batch, isChecked);
    batch.change(generationChanges(next, update, this.held), () => {
      next.replica.load([update]);
      this.#isWritable = true;
      this.#set.setNode(self, next);
    });
    batch.close();
  }

  /** Keeps the base on the disk while the document is hidden, so that a later run compares with it too. */
  #stageStorage(batch: Batch, isChecked: boolean): void {
    const own = this.#components.copies.base;
    const hidden = this.#recordRecovery === undefined ? { own } : { wasEmpty: true };
    const storage = { unchecked: isChecked ? undefined : hidden };
    batch.change(isChecked && !this.isHidden ? [] : [storageChange(storage)], () => {
      this.#isHidden = !isChecked;
      this.#isChecked = isChecked;
    });
  }

  /** @returns false if the entry has to wait for the next batch */
  #stageEntry(batch: Batch, guid: string): boolean {
    const { self: id, meshClient } = this.#author;
    const draft = batch.draft(this.#set.mesh, meshClient);
    draft?.write(announcedDocuments.name, id, toRecord(announcedDocuments, id, { id, guid }));
    return draft !== undefined;
  }

  #isEntryDue(guid: string, isChecked: boolean): boolean {
    const { self } = this.#author;
    if (!isChecked) return !this.#set.isAnnounced(self);
    return needsAnnouncement(guid, this.#set.announced(self));
  }

  #noteUnchecked(writes: readonly Write[]): void {
    if (!this.#isChecked) this.#recordRecovery?.noteWrites(writes);
  }

  #document(): SharedDocument {
    return this.held?.replica.document ?? new SharedDocument();
  }
}
