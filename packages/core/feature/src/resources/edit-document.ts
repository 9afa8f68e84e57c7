import { hash } from "node:crypto";
import { isDeepStrictEqual } from "node:util";
import { type CollectionDefinition, defineCollection, type WritableDocument } from "@pi-controller/document";
import type { Unsubscribe } from "@pi-controller/runtime";
import * as z from "zod";
import { decode, type Edit, type EditRecord, type FormerSource, recordSchema } from "./edit.ts";

const anyRecordSchema = z.looseObject({});

/** An edit, and where the mesh document has it. */
export interface Published {
  readonly edit: Edit;
  readonly collection: CollectionDefinition<object>;
  readonly key: string;
}

/** The edits of one kind in the mesh document. Any member can write there, so none of them can be trusted. */
export class EditDocument {
  readonly #mesh: WritableDocument;
  readonly #kind: string;
  readonly #collection: CollectionDefinition<EditRecord>;
  /** The same collection, for the writes that a full document must not refuse. */
  readonly #essential: CollectionDefinition<EditRecord>;
  readonly #sources: readonly (FormerSource & CollectionDefinition<object>)[];
  /** By `placeOf`. */
  readonly #byPlace = new Map<string, Published>();
  readonly #byId = new Map<string, readonly Published[]>();
  readonly #deletions = new Set<Published>();

  constructor(mesh: WritableDocument, kind: string, sources: readonly FormerSource[]) {
    this.#mesh = mesh;
    this.#kind = kind;
    this.#collection = defineCollection({
      name: `resources/${kind}`,
      backup: { part: kind },
      schema: recordSchema,
    });
    this.#essential = { ...this.#collection, isEssential: true };
    this.#sources = sources.map((source) => ({
      ...source,
      name: source.collection,
      schema: anyRecordSchema,
    }));
  }

  /** Reads what the document has now. `observe` keeps that up to date. */
  load(): void {
    for (const published of this.all()) this.#remove(published);
    for (const collection of [this.#collection, ...this.#sources]) {
      const records = this.#mesh.collection<object>(collection);
      for (const record of records.all()) this.#add(collection, record, (key) => records.get(key) === record);
    }
  }

  /** @param listener gets the ids of the resources whose edits have changed */
  observe(listener: (ids: readonly string[]) => void): Unsubscribe {
    const subscriptions = [this.#collection, ...this.#sources].map((collection) =>
      this.#mesh.collection<object>(collection).observe((changes) => {
        const changed = changes.flatMap(({ id: key, value }) => {
          const before = this.#byPlace.get(placeOf({ collection, key }));
          if (before !== undefined) this.#remove(before);
          return [before, value && this.#add(collection, value, (each) => each === key)];
        });
        listener(changed.flatMap((published) => published?.edit.id ?? []));
      }),
    );
    return () => {
      for (const unsubscribe of subscriptions) unsubscribe();
    };
  }

  all(): Published[] {
    return [...this.#byPlace.values()];
  }

  /** The edits of one resource. */
  of(id: string): readonly Published[] {
    return this.#byId.get(id) ?? [];
  }

  deletions(): Published[] {
    return [...this.#deletions];
  }

  /** Publishes new edits, and deletes others, in one transaction. @throws MeshError as `Collection.put` */
  write(edits: readonly Edit[], deleted: readonly Published[], { isEssential = false } = {}): Promise<void> {
    const target = isEssential ? this.#essential : this.#collection;
    return this.#mesh.transact((transaction) => {
      for (const { collection, key } of deleted) transaction.delete(collection, key);
      for (const edit of edits) transaction.put(target, usualKey(edit), edit.record);
    });
  }

  /** Writes an old record to its own collection. @throws MeshError as `Collection.put` */
  async putFormer(edit: Edit): Promise<void> {
    const place = this.#formerPlaceOf(edit);
    await place?.records.put(place.key, place.former);
  }

  /** Whether it is an old record that has been deleted from its own collection. */
  hasLostFormer(edit: Edit): boolean {
    const place = this.#formerPlaceOf(edit);
    return place !== undefined && place.records.get(place.key) === undefined;
  }

  #formerPlaceOf({ record }: Edit) {
    if (!("source" in record)) return undefined;
    const source = this.#sources.find(({ name }) => name === record.source);
    const key = source?.read(record.former)?.key;
    if (source === undefined || key === undefined) return undefined;
    return { records: this.#mesh.collection<object>(source), key, former: record.former };
  }

  /** Publishes an edit again. It replaces no other one, which may be newer. @throws MeshError as `Collection.put` */
  writeBack(edit: Edit): Promise<void> {
    return this.#mesh.transact((transaction) => {
      const usual = transaction.get(this.#collection, usualKey(edit));
      const isTaken = usual !== undefined && !isDeepStrictEqual(usual, edit.record);
      transaction.put(this.#essential, isTaken ? ownKey(edit) : usualKey(edit), edit.record);
    });
  }

  /** A record counts only under its own keys, since a copy under another one could not be deleted. */
  #add(
    collection: CollectionDefinition<object>,
    record: object,
    isAt: (key: string) => boolean,
  ): Published | undefined {
    const found = this.#decode(collection, record);
    const key = found?.keys.find(isAt);
    if (found === undefined || key === undefined) return undefined;
    const { edit } = found;
    const published = { edit, collection, key };
    this.#byPlace.set(placeOf(published), published);
    this.#byId.set(edit.id, [...this.of(edit.id), published]);
    if (edit.content === null) this.#deletions.add(published);
    return published;
  }

  #remove(published: Published): void {
    const { id } = published.edit;
    const others = this.of(id).filter((each) => each !== published);
    if (others.length > 0) this.#byId.set(id, others);
    else this.#byId.delete(id);
    this.#byPlace.delete(placeOf(published));
    this.#deletions.delete(published);
  }

  #decode(collection: CollectionDefinition<object>, record: object) {
    const source = this.#sources.find((each) => each === collection);
    if (source !== undefined) {
      const edit = source.read(record);
      return edit && { edit, keys: [edit.key] };
    }
    const edit = decode(record as EditRecord, this.#kind, this.#sources);
    return edit && { edit, keys: [usualKey(edit), ownKey(edit)] };
  }
}

function placeOf({ collection, key }: Omit<Published, "edit">): string {
  return `${collection.name}\0${key}`;
}

/** Successive edits share a key, because the document remembers every key that it ever had. */
function usualKey({ id, part }: Edit): string {
  return shortHash(JSON.stringify([id, part]));
}

function ownKey({ digest, signature }: Edit): string {
  return shortHash(digest + signature);
}

function shortHash(text: string): string {
  return hash("sha256", text, "base64url").slice(0, 22);
}
