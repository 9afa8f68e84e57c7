import { hash } from "node:crypto";
import { type CollectionDefinition, canonicalJson } from "@pi-controller/document";
import { SignedCollection, type SignedCollectionComponents } from "@pi-controller/feature/signed-collection";
import type { CallContext } from "@pi-controller/procedures";
import { Emitter, type Service, Subscriptions, type Unsubscribe } from "@pi-controller/runtime";

const KEY = "mesh";

type Unsigned<Stored> = Omit<Stored, "signature">;

interface MeshSettingOptions<Stored extends object> {
  readonly collection: CollectionDefinition<Stored>;
  /** Part of the signed digest, so it must never change. */
  readonly noun: string;
  readonly describe: (record: Stored) => string;
}

export interface MeshSetting<Stored extends { readonly signature: string }> {
  readonly records: SignedCollection<Stored>;
  readonly services: readonly Service[];
  readonly current: () => Stored | undefined;
  /** Calls back when `current` has changed, which includes loading it at the start. */
  readonly observe: (listener: () => void) => Unsubscribe;
  /** Undefined removes the setting. @throws MeshError as `SignedCollection.put` */
  readonly set: (value: Unsigned<Stored> | undefined, call: CallContext) => Promise<void>;
}

/** One value for the whole mesh, which counts only if an admin has signed it. */
export function meshSetting<Stored extends { readonly signature: string }>(
  components: SignedCollectionComponents,
  { collection, describe, noun }: MeshSettingOptions<Stored>,
): MeshSetting<Stored> {
  const records: SignedCollection<Stored> = new SignedCollection<Stored>(components, {
    kind: collection.name,
    collection,
    whenLapsed: "persists",
    digestOf: (value) => hash("sha256", canonicalJson({ kind: noun, ...value })),
    parse: (record) => record,
    keyOf: () => KEY,
    rightsOf: () => [{ verb: "update", resource: "mesh" }],
    describe,
    removerOf: (record) => (call) => records.discard(record, call),
  });
  const changed = new Emitter<void>((error) =>
    components.logger.error({ error }, `A listener for the ${noun} failed`),
  );
  const subscriptions = new Subscriptions();
  let current: Stored | undefined;
  const keep = (record: Stored | undefined) => {
    if (record === current) return;
    current = record;
    changed.emit();
  };
  const loader: Service = {
    name: `current ${noun}`,
    async start() {
      keep(await records.get(KEY));
      subscriptions.add(records.observe(({ inEffect }) => keep(inEffect[0])));
    },
    stop: async () => subscriptions.end(),
  };
  return {
    records,
    services: [loader, records],
    current: () => current,
    observe: (listener) => changed.on(listener),
    async set(value, call) {
      await (value === undefined ? records.delete(KEY) : records.put(value, call));
      keep(await records.get(KEY));
    },
  };
}
