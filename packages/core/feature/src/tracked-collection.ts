import { hash } from "node:crypto";
import { isDeepStrictEqual } from "node:util";
import {
  type CollectionDefinition,
  defineCollection,
  type Transaction,
  type WritableDocument,
} from "@pi-controller/document";
import { type CallContext, demand, requireRevision } from "@pi-controller/procedures";
import { Reconciler, Subscriptions } from "@pi-controller/runtime";
import * as z from "zod";
import type { Conflict, ConflictSide } from "./conflicts.ts";
import { newWriter } from "./lineage.ts";
import type { SignedRecord } from "./signatures.ts";
import {
  SignedCollection,
  type SignedCollectionComponents,
  type SignedCollectionOptions,
} from "./signed-collection.ts";
import type { Signer } from "./signing.ts";
import { editVersion, MAX_VERSION_LEAD, revisionOfContent } from "./versioned-collection.ts";

type Unsigned<Stored> = Omit<Stored, "signature">;
type RevisedCall = Pick<CallContext, "ifMatch" | "tell">;

/** Each note holds a copy of its record. This keeps a large collection from taking twice its room in the mesh document. */
const MAX_NOTES_LENGTH = 1024 * 1024;

export interface TrackedCollectionComponents extends SignedCollectionComponents {
  readonly documents: { readonly mesh: WritableDocument };
  /** Unix time in ms. */
  readonly now: () => number;
}

export interface TrackedCollectionOptions<Stored extends { readonly signature: string }>
  extends Omit<SignedCollectionOptions<Stored, Stored>, "parse" | "rightsOf"> {
  /** Needed to change or delete a record, and to see its conflicts. */
  readonly right: Conflict["right"];
  /** A phrase for the middle of a sentence, such as "the time zone". */
  readonly subjectOf: (key: string) => string;
  /** See `ConflictSide.content`. Two records with equal content are no conflict, and have the same revision. */
  readonly contentOf: (record: Stored) => object;
  /** See `Conflict.page`. */
  readonly page: string;
  /** Whether an edit withdraws access or keeps a protection, and so beats those that do not. Undefined is a deletion. */
  readonly isCautious?: (record: Stored | undefined) => boolean;
  /** Repeats a lost edit through the feature's own procedure. A lost deletion goes through `removerOf`. */
  readonly restore: (lost: Stored, call: CallContext, password: string | undefined) => Promise<unknown>;
  /** See `Conflict.needsPassword`. */
  readonly needsPassword?: true;
}

/** The note that accompanies each write of a record. It has a key of its own, so the document keeps concurrent ones. */
interface Note<Stored> {
  readonly id: string;
  readonly key: string;
  /** Null if the write is no edit: it has renewed a signature, or applied a winner. */
  readonly version: number | null;
  /** Null for a deletion. */
  readonly record: Stored | null;
  /** The ids of the notes that this write has seen and left in place. */
  readonly seen: readonly string[];
}

/**
 * Signed settings whose records have no version, and whose deletions have no signature. Notes beside the records
 * make edits merge by the rules of RESOURCES.md.
 */
export class TrackedCollection<
  Stored extends { readonly signature: string },
> extends SignedCollection<Stored> {
  readonly #components: TrackedCollectionComponents;
  readonly #options: TrackedCollectionOptions<Stored>;
  readonly #notes: CollectionDefinition<Note<Stored>>;
  readonly #subscriptions = new Subscriptions();
  readonly #merger: Reconciler;

  constructor(components: TrackedCollectionComponents, options: TrackedCollectionOptions<Stored>) {
    super(components, { ...options, parse: (record) => record, rightsOf: () => [options.right] });
    const { name, schema } = options.collection;
    this.#components = components;
    this.#options = options;
    this.#notes = defineCollection({
      name: `edits-${name}`,
      backup: { omitted: "derived" },
      // Lazy, because most meshes leave most of these settings alone.
      schema: z.lazy(() =>
        z.object({
          id: z.string(),
          key: z.string(),
          version: z.int().nullable(),
          record: schema.nullable(),
          seen: z.array(z.string()),
        }),
      ),
    });
    this.#merger = new Reconciler(components, {
      pass: () => this.#mergeAll(),
      failureMessage: `Could not merge concurrent edits of ${name}`,
    });
  }

  override async start(): Promise<void> {
    await super.start();
    this.#subscriptions.add(this.#mesh.collection(this.#notes).observe(() => this.#merger.trigger()));
    this.#merger.trigger();
  }

  override async stop(): Promise<void> {
    this.#subscriptions.end();
    this.#merger.stop();
    await this.#merger.settled();
    await super.stop();
  }

  /** For entity tags. It is `none` if there is no record. */
  revisionOf(key: string): string {
    return this.#revisionOf(this.#mesh.collection(this.#options.collection).get(key));
  }

  /** @throws MeshError FAILED_PRECONDITION if the caller has read another revision; as `SignedCollection.put` */
  override async put(unsigned: Unsigned<Stored>, call: RevisedCall & Signer): Promise<void> {
    await this.putSigned(await this.sign(unsigned, call), call);
  }

  /** Stores a result of `sign`, which may have been made earlier and on another node. @throws MeshError as `delete` */
  async putSigned(record: Stored, call: RevisedCall = {}): Promise<void> {
    await this.#edit(this.#options.keyOf(record), record, call);
    call.tell?.({ revision: this.#revisionOf(record) });
  }

  /** @throws MeshError FAILED_PRECONDITION if the caller has read another revision; as `Collection.delete` */
  override delete(key: string, call: RevisedCall = {}): Promise<void> {
    return this.#edit(key, null, call);
  }

  /** For `Feature.conflicts`. */
  async conflicts(): Promise<Conflict[]> {
    const conflicts: Conflict[] = [];
    for (const lost of await this.#lostEdits()) {
      const stored = this.#mesh.collection(this.#options.collection).get(lost.key) ?? null;
      // A winner whose signature has lapsed leaves the setting unset.
      const current = stored !== null && (await this.get(lost.key)) === stored ? stored : null;
      if (!this.#hasSameContent(lost.record, current)) conflicts.push(this.#conflictOf(lost, current));
    }
    return conflicts;
  }

  /** A change of password has to carry over the lost edits too, or a node that has never seen one could not list it. */
  override async list(): Promise<readonly SignedRecord[]> {
    const listed = [...(await super.list())];
    for (const { id, key, record } of await this.#lostEdits()) {
      if (record === null) continue;
      listed.push({
        key: `${key} (lost ${id})`,
        signature: record.signature,
        digest: this.#digestOf(record),
        rights: [this.#options.right],
        description: this.#options.describe(record),
        problem: await this.problemOf(record),
        isInEffect: false,
        isObsolete: true,
        renew: async () => {},
      });
    }
    return listed;
  }

  /** Without a note, a renewal that overwrites a concurrent edit would stand, like any record that no note accounts for. */
  protected override storeRenewed(key: string, record: Stored): Promise<void> {
    return this.#mesh.transact((transaction) => {
      // Its note would hide that concurrent edits have yet to be merged, and the winner may be another record.
      this.#merge(transaction, key);
      if (this.#stampOf(transaction.get(this.#options.collection, key)) !== this.#stampOf(record)) return;
      transaction.put(this.#options.collection, key, record);
      this.#addNote(transaction, { id: newWriter(this.#components.random), key, version: null, record });
    });
  }

  #edit(key: string, record: Stored | null, call: RevisedCall): Promise<void> {
    const { now, random } = this.#components;
    const { collection, isCautious, subjectOf } = this.#options;
    return this.#mesh.transact((transaction) => {
      const before = transaction.get(collection, key) ?? null;
      requireRevision(this.#revisionOf(before), capitalized(subjectOf(key)), call);
      if (record === null) transaction.delete(collection, key);
      else transaction.put(collection, key, record);
      if (record === null && before === null) return;
      const notes = this.#notesIn(transaction, key);
      const edits = ranked(notes);
      // A forgery must not use up the versions.
      const latest = Math.min(edits[0]?.version ?? 0, Math.floor(now()) + MAX_VERSION_LEAD);
      const version = editVersion(latest, now(), isCautious?.(record ?? undefined) ?? false);
      // Until they are merged, the user may have seen the loser of two edits. The winner then becomes the lost edit.
      const hasSeenWinner = !this.#isWrittenByAny(before, latestWrites(notes));
      for (const edit of edits) {
        const isRepeated = [before, record].some((each) => this.#hasSameContent(edit.record, each));
        if (isRepeated || edit.version >= version || (hasSeenWinner && edit === edits[0]))
          transaction.delete(this.#notes, edit.id);
      }
      this.#addNote(transaction, { id: newWriter(random), key, version, record });
    });
  }

  async #mergeAll(): Promise<void> {
    for (const [key, notes] of this.#notesByKey()) {
      if (this.#needsMerge(notes)) await this.#mesh.transact((transaction) => this.#merge(transaction, key));
    }
  }

  /** The document has kept any one of the concurrent writes. This replaces it by the winner, once. */
  #merge(transaction: Transaction, key: string): void {
    const { collection } = this.#options;
    const notes = this.#notesIn(transaction, key);
    const [winner] = ranked(notes);
    if (winner === undefined || !this.#needsMerge(notes)) return;
    const { record } = winner;
    const concurrent = latestWrites(notes);
    const stored = transaction.get(collection, key) ?? null;
    // A record that no note accounts for stands, because nothing says that it is older.
    if (this.#isWrittenByAny(stored, concurrent) && !this.#isWrittenByAny(stored, [winner])) {
      if (record === null) transaction.delete(collection, key);
      else transaction.put(collection, key, record);
    }
    // Nodes that merge the same writes at once leave one note between them.
    const id = hash("sha256", JSON.stringify(concurrent.map((note) => note.id).sort())).slice(0, 16);
    this.#addNote(transaction, { id, key, version: null, record });
  }

  #needsMerge(notes: readonly Note<Stored>[]): boolean {
    const stamps = new Set(latestWrites(notes).map(({ record }) => this.#stampOf(record)));
    return stamps.size > 1 && ranked(notes).length > 0;
  }

  #addNote(transaction: Transaction, note: Omit<Note<Stored>, "seen">): void {
    const seen: string[] = [];
    for (const { id, version } of this.#notesIn(transaction, note.key)) {
      if (version === null) transaction.delete(this.#notes, id);
      else seen.push(id);
    }
    transaction.put(this.#notes, note.id, { ...note, seen });
    this.#dropOldNotes(transaction, note.key);
  }

  /** Beyond the limit, the records that were edited longest ago lose their notes, unless those have a lost edit. */
  #dropOldNotes(transaction: Transaction, exceptKey: string): void {
    const all = transaction.all(this.#notes);
    let excess = JSON.stringify(all).length - MAX_NOTES_LENGTH;
    if (excess <= 0) return;
    const editedAt = (notes: readonly Note<Stored>[]) => ranked(notes)[0]?.version ?? 0;
    const byAge = [...Map.groupBy(all, ({ key }) => key)].sort(
      ([, one], [, other]) => editedAt(one) - editedAt(other),
    );
    for (const [key, notes] of byAge) {
      if (excess <= 0) return;
      if (key === exceptKey || ranked(notes).length > 1) continue;
      for (const { id } of notes) transaction.delete(this.#notes, id);
      excess -= JSON.stringify(notes).length;
    }
  }

  /** One for each content that has lost. A user has signed each, unless it is a deletion. */
  async #lostEdits(): Promise<Note<Stored>[]> {
    const lost: Note<Stored>[] = [];
    for (const [key, notes] of this.#notesByKey()) {
      for (const edit of ranked(notes).slice(1)) {
        const isListed = lost.some(
          (each) => each.key === key && this.#hasSameContent(each.record, edit.record),
        );
        if (!isListed && (await this.#isGenuine(edit))) lost.push(edit);
      }
    }
    return lost;
  }

  async #isGenuine({ key, record }: Note<Stored>): Promise<boolean> {
    if (record === null) return true;
    if (this.#options.keyOf(record) !== key) return false;
    const { signatures } = this.#components;
    return (await this.problemOf(record)) === undefined || signatures.wasAccepted(this.#digestOf(record));
  }

  #conflictOf(lost: Note<Stored>, current: Stored | null): Conflict {
    const { needsPassword, page, removerOf, restore, right } = this.#options;
    const { id, key, record } = lost;
    const discard = async ({ requester }: CallContext): Promise<void> => {
      demand(requester, right);
      await this.#mesh.transact((transaction) => {
        for (const edit of ranked(this.#notesIn(transaction, key)).slice(1))
          if (this.#hasSameContent(edit.record, record)) transaction.delete(this.#notes, edit.id);
      });
    };
    return {
      kind: this.kind,
      key: `${id} ${this.#stampOf(current)}`,
      lost: this.#sideOf(key, record),
      current: this.#sideOf(key, current),
      page,
      right,
      needsPassword: record === null ? undefined : needsPassword,
      restore: async (call, password) => {
        demand(call.requester, right);
        const remove = current && removerOf?.(current, await this.read());
        await (record === null ? (remove?.(call) ?? this.delete(key)) : restore(record, call, password));
        await discard(call);
      },
      discard,
    };
  }

  #sideOf(key: string, record: Stored | null): ConflictSide {
    const { contentOf, describe, subjectOf } = this.#options;
    return record === null
      ? { description: `Removal of ${subjectOf(key)}`, content: null }
      : { description: describe(record), content: contentOf(record) };
  }

  #hasSameContent(one: Stored | null, other: Stored | null): boolean {
    const { contentOf } = this.#options;
    return isDeepStrictEqual(one && contentOf(one), other && contentOf(other));
  }

  #isWrittenByAny(record: Stored | null, notes: readonly Note<Stored>[]): boolean {
    return notes.some((note) => this.#stampOf(note.record) === this.#stampOf(record));
  }

  #revisionOf(record: Stored | null | undefined): string {
    return record ? revisionOfContent(this.#options.contentOf(record)) : "none";
  }

  /** Unlike the revision, it covers all signed fields, such as the time of a save. */
  #stampOf(record: Stored | null | undefined): string {
    return record ? this.#digestOf(record).slice(0, 16) : "none";
  }

  #digestOf({ signature: _signature, ...unsigned }: Stored): string {
    return this.#options.digestOf(unsigned);
  }

  /** A note counts only under its own id, since a copy under another one could not be deleted. */
  #notesIn(transaction: Transaction, key: string): Note<Stored>[] {
    return transaction
      .all(this.#notes)
      .filter((note) => note.key === key && isDeepStrictEqual(transaction.get(this.#notes, note.id), note));
  }

  #notesByKey(): Map<string, Note<Stored>[]> {
    const notes = this.#mesh.collection(this.#notes);
    return Map.groupBy(
      notes.all().filter((note) => notes.get(note.id) === note),
      ({ key }) => key,
    );
  }

  get #mesh(): WritableDocument {
    return this.#components.documents.mesh;
  }
}

/** The notes of edits, with the winner first. */
function ranked<Stored>(notes: readonly Note<Stored>[]): (Note<Stored> & { readonly version: number })[] {
  return notes
    .filter((note): note is Note<Stored> & { readonly version: number } => note.version !== null)
    .sort((one, other) => other.version - one.version || (one.id < other.id ? 1 : -1));
}

/** There are several if they were concurrent. */
function latestWrites<Stored>(notes: readonly Note<Stored>[]): Note<Stored>[] {
  const seen = new Set(notes.flatMap((note) => note.seen));
  return notes.filter(({ id }) => !seen.has(id));
}

function capitalized(phrase: string): string {
  return phrase.charAt(0).toUpperCase() + phrase.slice(1);
}
