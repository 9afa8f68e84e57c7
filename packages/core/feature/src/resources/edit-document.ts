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
  /** The document returns the same object until a record changes. */
  readonly #located = new WeakMap<object, Published | undefined>();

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

  observe(listener: () => void): Unsubscribe {
    const subscriptions = [this.#collection, ...this.#sources].map((collection) =>
      this.#mesh.collection<object>(collection).observe(listener),
    );
    return () => {
      for (const unsubscribe of subscriptions) unsubscribe();
    };
  }

  all(): Published[] {
    const current = this.#read(this.#collection, (record) => {
      const edit = decode(record, this.#kind, this.#sources);
      return edit && { edit, keys: [usualKey(edit), ownKey(edit)] };
    });
    const former = this.#sources.flatMap((source) =>
      this.#read(source, (record) => {
        const edit = source.read(record);
        return edit && { edit, keys: [edit.key] };
      }),
    );
    return [...current, ...former];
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
  #read<Stored extends object>(
    collection: CollectionDefinition<Stored>,
    read: (record: Stored) => { readonly edit: Edit; readonly keys: readonly string[] } | undefined,
  ): Published[] {
    const records = this.#mesh.collection(collection);
    return records.all().flatMap((record) => {
      if (!this.#located.has(record)) {
        const found = read(record);
        const key = found?.keys.find((each) => records.get(each) === record);
        this.#located.set(
          record,
          found && key !== undefined ? { edit: found.edit, collection, key } : undefined,
        );
      }
      return this.#located.get(record) ?? [];
    });
  }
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
