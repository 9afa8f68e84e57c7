import {
  type Collection,
  type CollectionDefinition,
  defineCollection,
  type WritableDocument,
} from "@pi-controller/document";
import type { Unsubscribe } from "@pi-controller/runtime";
import * as z from "zod";
import { type Edit, hasSeen, lineageField } from "./lineage.ts";

/** For each collection. Only a node that was off during all of these conflicts lists an older one again. */
const MAX_SETTLED = 100;

export interface LostEditsComponents {
  readonly documents: { readonly mesh: Pick<WritableDocument, "collection"> };
  /** Unix time in ms. */
  readonly now: () => number;
}

export interface LostEdit<Stored> extends Edit {
  /** The digest of the record. */
  readonly id: string;
  /** The key of the resource. */
  readonly key: string;
  readonly record: Stored;
}

interface Entry<Stored> extends Omit<LostEdit<Stored>, "record"> {
  /** Dropped once a user has restored or discarded it. */
  readonly record?: Stored | undefined;
  readonly settledAtMs?: number | undefined;
}

/** The records of one collection that have lost to concurrent ones. They are in the mesh document, so verify them before use. */
export class LostEdits<Stored extends object> {
  readonly #components: LostEditsComponents;
  readonly #definition: CollectionDefinition<Entry<Stored>>;

  constructor(components: LostEditsComponents, { name, schema }: CollectionDefinition<Stored>) {
    this.#components = components;
    this.#definition = defineCollection({
      name: `lost-${name}`,
      backup: { omitted: "log" },
      // Lazy, because most meshes never have a conflict.
      schema: z.lazy(() =>
        z.object({
          id: z.string(),
          key: z.string(),
          version: z.int(),
          ...lineageField,
          record: schema.optional(),
          settledAtMs: z.number().optional(),
        }),
      ),
    });
  }

  /** The edits that nobody has restored or discarded. */
  open(): LostEdit<Stored>[] {
    return this.#entries
      .all()
      .filter((entry): entry is LostEdit<Stored> => entry.record !== undefined)
      .filter((entry) => this.#entries.get(entry.id) === entry);
  }

  observe(listener: () => void): Unsubscribe {
    return this.#entries.observe(() => listener());
  }

  /** Does nothing if this edit, or one that builds on it, has been listed before. @throws MeshError as `Collection.put` */
  async add(edit: LostEdit<Stored>): Promise<void> {
    const covers = (entry: Entry<Stored>): boolean =>
      entry.id === edit.id ||
      (entry.key === edit.key && entry.version > edit.version && hasSeen(entry, edit));
    if (!this.#entries.all().some(covers)) await this.#entries.put(edit.id, edit);
  }

  /** Replaces an edit by a marker, so that no node lists it again. @throws MeshError as `Collection.put` */
  async settle({ id, key, lineage, version }: LostEdit<Stored>): Promise<void> {
    await this.#entries.put(id, { id, key, lineage, version, settledAtMs: this.#components.now() });
    const expired = this.#entries
      .all()
      .filter(({ record }) => record === undefined)
      .sort((one, other) => (other.settledAtMs ?? 0) - (one.settledAtMs ?? 0))
      .slice(MAX_SETTLED);
    for (const marker of expired) await this.#entries.delete(marker.id);
  }

  get #entries(): Collection<Entry<Stored>> {
    return this.#components.documents.mesh.collection(this.#definition);
  }
}
