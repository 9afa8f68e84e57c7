import { hash } from "node:crypto";
import { canonicalJson } from "@pi-controller/document";
import type { FeatureContext } from "@pi-controller/feature";
import { type StateFormat, type StateMap, stateMap } from "@pi-controller/feature/state";
import { ownCopyIn, VersionedCollection } from "@pi-controller/feature/versioned-collection";
import type { CallContext } from "@pi-controller/procedures";
import type { Service } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import type { TargetView } from "../contract/target.ts";
import type { manifest } from "../manifest.ts";
import { type Removal, removalSchema, removalsCollection, targetsCollection } from "../records.ts";

export const removalsFormat: StateFormat<Removal, StateMap<Removal>> = stateMap(removalSchema);

export interface RemovalsComponents extends FeatureContext<typeof manifest> {
  /** See `Targets`. */
  readonly targets: {
    all(): readonly TargetView[];
    holds(id: string): Promise<boolean>;
    remove(id: string): Promise<void>;
  };
}

type Address = Pick<TargetView, "id" | "node">;

/** The signed removals of targets whose node was down. The first node that holds such a target carries out its removal. */
export class Removals implements Service {
  readonly name = "removals of backup targets";
  readonly records: VersionedCollection<Removal>;
  readonly #components: RemovalsComponents;
  readonly #file: StateMap<Removal>;

  constructor(components: RemovalsComponents) {
    const placeOf = (id: string) => components.targets.all().find((target) => target.id === id)?.place;
    this.#components = components;
    this.#file = components.state.open("removals", removalsFormat);
    this.records = new VersionedCollection(components, {
      kind: "backup-target-removal",
      collection: removalsCollection,
      copy: ownCopyIn(this.#file),
      digestOf: ({ id, isCancelled, savedAt, version }) =>
        hash("sha256", canonicalJson({ kind: "backup target removal", id, isCancelled, savedAt, version })),
      keyOf: ({ id }) => id,
      rightsOf: () => [{ verb: "delete", resource: "backups" }],
      describe: ({ id, isCancelled }) =>
        `${isCancelled ? "Cancelled removal" : "Removal"} of the backup target ${placeOf(id) ?? id}`,
      isDeletion: ({ id, isCancelled }) => isCancelled || placeOf(id) === undefined,
      removerOf:
        ({ id }) =>
        (call) =>
          this.#save({ id, isCancelled: true }, call),
      conflicts: { contentOf: () => ({ removed: true }), pageOf: () => "backups" },
      onReconciled: () => this.#carryOut(),
    });
  }

  async start(): Promise<void> {
    await this.#file.load();
    await this.records.start();
  }

  stop(): Promise<void> {
    return this.records.stop();
  }

  /** Whether a user has asked for this target to be removed. */
  has(id: string): boolean {
    return this.#file.get(id)?.isCancelled === false;
  }

  /** Adds a target's pending removal, if it has one. */
  withPending(target: TargetView): TargetView {
    const removal = this.#file.get(target.id);
    return removal?.isCancelled === false
      ? { ...target, pending: { change: "delete", since: removal.savedAt } }
      : target;
  }

  /** @throws MeshError NOT_FOUND; PERMISSION_DENIED for a login that cannot sign */
  async request(target: Address, call: CallContext): Promise<void> {
    this.#requireListed(target);
    await this.#save({ id: target.id, isCancelled: false }, call);
    await this.records.settled();
  }

  /** @throws MeshError FAILED_PRECONDITION if no removal is pending; as `request` */
  async cancel(target: Address, call: CallContext): Promise<void> {
    this.#requireListed(target);
    if (this.#file.get(target.id)?.isCancelled !== false)
      throw new MeshError("FAILED_PRECONDITION", "This backup target has no pending removal");
    await this.#save({ id: target.id, isCancelled: true }, call);
  }

  #requireListed({ id, node }: Address): void {
    const { documents, nodes, targets } = this.#components;
    const isOnNode =
      nodes.all().includes(node) && documents.node(node).collection(targetsCollection).get(id) !== undefined;
    if (!isOnNode || !targets.all().some((target) => target.id === id))
      throw new MeshError("NOT_FOUND", `Backup target ${id} not found on ${nodes.nameOf(node)}`);
  }

  async #save({ id, isCancelled }: Pick<Removal, "id" | "isCancelled">, call: CallContext): Promise<void> {
    const savedAt = new Date(this.#components.now()).toISOString();
    const version = this.records.newVersion(id, { isCautious: !isCancelled });
    const record = await this.records.sign({ id, isCancelled, savedAt, version }, call);
    call.beginChange?.();
    await this.records.keep(record);
    await this.records.publish(id);
  }

  async #carryOut(): Promise<void> {
    const { targets } = this.#components;
    for (const { id, isCancelled } of this.#file.values())
      if (!isCancelled && (await targets.holds(id))) await targets.remove(id);
  }
}
