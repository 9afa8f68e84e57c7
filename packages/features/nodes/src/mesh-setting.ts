import { hash } from "node:crypto";
import { canonicalJson } from "@pi-controller/document";
import {
  TrackedCollection,
  type TrackedCollectionComponents,
  type TrackedCollectionOptions,
} from "@pi-controller/feature/tracked-collection";
import type { CallContext } from "@pi-controller/procedures";
import { Emitter, type Service, Subscriptions, type Unsubscribe } from "@pi-controller/runtime";

const KEY = "mesh";

type Unsigned<Stored> = Omit<Stored, "signature">;

interface MeshSettingOptions<Stored extends { readonly signature: string }>
  extends Pick<TrackedCollectionOptions<Stored>, "collection" | "describe" | "isCautious" | "restore"> {
  /** Part of the signed digest, so it must never change. */
  readonly noun: string;
}

export interface MeshSetting<Stored extends { readonly signature: string }> {
  readonly records: TrackedCollection<Stored>;
  readonly services: readonly Service[];
  readonly current: () => Stored | undefined;
  /** Tells the caller the revision, for its next change. */
  readonly tellRevision: (call: Pick<CallContext, "tell">) => void;
  /** Calls back when `current` has changed, which includes loading it at the start. */
  readonly observe: (listener: () => void) => Unsubscribe;
  /** Undefined removes the setting. @throws MeshError as `TrackedCollection.put` */
  readonly set: (value: Unsigned<Stored> | undefined, call: CallContext) => Promise<void>;
}

/** One value for the whole mesh, which counts only if an admin has signed it. */
export function meshSetting<Stored extends { readonly signature: string }>(
  components: TrackedCollectionComponents,
  { noun, ...options }: MeshSettingOptions<Stored>,
): MeshSetting<Stored> {
  const records: TrackedCollection<Stored> = new TrackedCollection<Stored>(components, {
    ...options,
    kind: options.collection.name,
    whenLapsed: "persists",
    digestOf: (value) => hash("sha256", canonicalJson({ kind: noun, ...value })),
    keyOf: () => KEY,
    right: { verb: "update", resource: "mesh" },
    subjectOf: () => `the ${noun}`,
    contentOf: ({ signature: _signature, ...content }) => content,
    page: "mesh",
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
    tellRevision: ({ tell }) => tell?.({ revision: records.revisionOf(KEY) }),
    observe: (listener) => changed.on(listener),
    async set(value, call) {
      await (value === undefined ? records.delete(KEY, call) : records.put(value, call));
      keep(await records.get(KEY));
    },
  };
}
