import { type DeviceInfo, nodeDevicesOf } from "@pi-controller/device-model";
import { reportsCollection } from "@pi-controller/feature/node-status";
import { isGone } from "@pi-controller/procedures";
import { Emitter, Subscriptions, type Unsubscribe } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import { changeResource } from "./changes/resource.ts";
import type { PendingChange } from "./contract/index.ts";
import { infoOf, withPresentName } from "./device-info.ts";
import { deletionsCollection } from "./migrations/deletions.ts";
import type { DevicesContext } from "./ports.ts";
import {
  type DeviceRecord,
  devicesCollection,
  type RuntimeValues,
  type StoredDevice,
  type StoredProtection,
  valuesCollection,
  withoutProtection,
} from "./records.ts";

export interface CatalogEntry {
  readonly node: NodeId;
  readonly record: DeviceRecord;
  readonly info: DeviceInfo;
  /** Set until its node has applied its latest change. Unless that has failed, the other fields include it. */
  readonly pending?: PendingChange;
}

/** The devices with the same name. There are several only if the name was used twice during a partition. */
export type Namesakes = readonly [preferred: CatalogEntry, ...duplicates: CatalogEntry[]];

const changeReports = reportsCollection({ name: changeResource.kind });

type Index = ReadonlyMap<string, Namesakes>;

export interface CatalogComponents
  extends Pick<DevicesContext, "documents" | "logger" | "membership" | "names" | "network" | "roster"> {
  readonly trust: Pick<DevicesContext["trust"], "observe">;
  /** This node's devices, from its own file. */
  readonly ownRecords: () => readonly DeviceRecord[];
  /** Applies the pending changes to the devices of a node. */
  readonly overlay: (node: NodeId, published: readonly CatalogEntry[]) => readonly CatalogEntry[];
}

/** The devices of all nodes. It follows the documents only while somebody observes it. */
export class DeviceCatalog {
  readonly #components: CatalogComponents;
  readonly #changed: Emitter<ReadonlySet<string>>;
  readonly #sources = new Subscriptions();
  readonly #nodeSources = new Map<NodeId, Unsubscribe>();
  /** Records are immutable, so an unchanged device keeps its entry, and entries can be compared by identity. */
  readonly #entries = new WeakMap<StoredDevice, CatalogEntry>();
  /** Likewise for the entries of renamed devices, by their entries without the new name. */
  readonly #renamed = new WeakMap<CatalogEntry, CatalogEntry>();
  #observers = 0;
  #cached: Index | undefined;
  #cachedNodes: ReadonlyMap<string, DeviceInfo> | undefined;

  constructor(components: CatalogComponents) {
    this.#components = components;
    this.#changed = new Emitter((error) => components.logger.error({ error }, "A device observer failed"));
  }

  /** By id, in order. */
  all(): Index {
    return this.#cached ?? this.#read();
  }

  /** Includes those that share a name. */
  entries(): CatalogEntry[] {
    return [...this.all().values()].flat();
  }

  /** The device that a name refers to: this node's own, else one whose node is up, else the oldest. */
  find(name: string): CatalogEntry | undefined {
    return this.all().get(name)?.[0];
  }

  /** The sensors that stand for nodes, by name. They have no records, so no other method lists them. */
  nodeDevices(): ReadonlyMap<string, DeviceInfo> {
    if (this.#cached === undefined) return this.#readNodes();
    this.#cachedNodes ??= this.#readNodes();
    return this.#cachedNodes;
  }

  /** A device as its node runs it, without any pending change. */
  publishedAt({ name, node }: { readonly name: string; readonly node: NodeId }): DeviceRecord | undefined {
    const published = this.#recordsOf(node).find((record) => record.name === name);
    return published && this.#entryOf(published, node).record;
  }

  /** Like `publishedAt`, whatever the device is called. */
  publishedWithId({ id, node }: { readonly id: string; readonly node: NodeId }): DeviceRecord | undefined {
    const published = this.#recordsOf(node).find((record) => record.id === id);
    return published && this.#entryOf(published, node).record;
  }

  /** The run-time values that a device's node has last published. */
  valuesOf({ node, record }: CatalogEntry): RuntimeValues | undefined {
    return this.#documentOf(node).collection(valuesCollection).get(record.id)?.values;
  }

  /** The protection that a device's node has last published. */
  protectionOf({ node, record }: Pick<CatalogEntry, "node" | "record">): StoredProtection | undefined {
    const published = this.#documentOf(node).collection(devicesCollection);
    // During a pending rename, the device is published under another name.
    return (published.get(record.name) ?? published.all().find(({ id }) => id === record.id))?.protection;
  }

  /** See `DeviceDirectory.observe`. */
  observe(listener: (changed: ReadonlySet<string>) => void): Unsubscribe {
    if (this.#observers++ === 0) this.#follow();
    const subscriptions = new Subscriptions();
    subscriptions.add(this.#changed.on(listener), () => {
      if (--this.#observers === 0) this.#unfollow();
    });
    return () => subscriptions.end();
  }

  /** Tells observers if anything has changed. Call it after a change of this node's own devices. */
  refresh(): void {
    const before = this.#cached;
    if (before === undefined) return;
    this.#followNodes(this.#components.membership.all());
    this.#cached = this.#read();
    const nodesBefore = this.#cachedNodes;
    this.#cachedNodes = nodesBefore && this.#readNodes();
    const changed = new Set([
      ...differences(before, this.#cached, haveSameEntries),
      ...differences(nodesBefore, this.#cachedNodes, (one, other) => one.node === other.node),
    ]);
    if (changed.size > 0) this.#changed.emit(changed);
  }

  #documentOf(node: NodeId): ReturnType<DevicesContext["documents"]["node"]> {
    const { documents, network } = this.#components;
    return node === network.self ? documents.own : documents.node(node);
  }

  #follow(): void {
    const { documents, membership, names, roster, trust } = this.#components;
    const refresh = () => this.refresh();
    this.#sources.add(
      trust.observe(refresh),
      membership.observe(refresh),
      names.observe(refresh),
      roster.observe(refresh),
      documents.mesh.collection(deletionsCollection).observe(refresh),
    );
    this.#followNodes(membership.all());
    this.#cached = this.#read();
  }

  #unfollow(): void {
    this.#sources.end();
    this.#followNodes([]);
    this.#cached = undefined;
    this.#cachedNodes = undefined;
  }

  #followNodes(nodes: readonly NodeId[]): void {
    const { network } = this.#components;
    const wanted = new Set(nodes);
    for (const [node, unsubscribe] of this.#nodeSources) {
      if (wanted.has(node)) continue;
      unsubscribe();
      this.#nodeSources.delete(node);
    }
    for (const node of wanted) {
      if (this.#nodeSources.has(node)) continue;
      const [document, refresh] = [this.#documentOf(node), () => this.refresh()];
      const sources = new Subscriptions();
      sources.add(document.collection(changeReports).observe(refresh));
      if (node !== network.self) sources.add(document.collection(devicesCollection).observe(refresh));
      this.#nodeSources.set(node, () => sources.end());
    }
  }

  #read(): Index {
    const { membership, network } = this.#components;
    const rankOf = ({ node }: CatalogEntry) => (node === network.self ? 0 : isGone(membership, node) ? 2 : 1);
    const entries = membership
      .all()
      .flatMap((node) => this.#entriesOf(node))
      .sort(
        (one, other) =>
          compare(one.record.name, other.record.name) ||
          rankOf(one) - rankOf(other) ||
          compare(one.record.id, other.record.id),
      );
    const index = new Map<string, Namesakes>();
    for (const entry of entries) {
      const earlier = index.get(entry.record.name);
      index.set(entry.record.name, earlier === undefined ? [entry] : [...earlier, entry]);
    }
    return index;
  }

  /** A node without a name has not reached the roster yet. After a split, a name can belong to two, and one that is up gets it. */
  #readNodes(): ReadonlyMap<string, DeviceInfo> {
    const { membership, names } = this.#components;
    const taken = this.all();
    const rankOf = (id: NodeId) => Number(isGone(membership, id));
    const nodes = membership
      .all()
      .map((id) => ({ id, name: membership.nameOf(id) }))
      .filter(({ id, name }) => name !== id)
      .sort(
        (one, other) =>
          compare(one.name, other.name) || rankOf(one.id) - rankOf(other.id) || compare(one.id, other.id),
      );
    return nodeDevicesOf(nodes, (name) => taken.has(name) || names.nameOf(name) !== name);
  }

  #entriesOf(node: NodeId): readonly CatalogEntry[] {
    const published = this.#recordsOf(node).map((record) => this.#entryOf(record, node));
    return this.#components.overlay(node, published).map((entry) => this.#withPresentName(entry));
  }

  #withPresentName(entry: CatalogEntry): CatalogEntry {
    const name = this.#components.names.nameOf(entry.record.name);
    if (name === entry.record.name) return entry;
    const known = this.#renamed.get(entry);
    if (known?.info.renamedTo === name) return known;
    const renamed = { ...entry, info: withPresentName(entry.info, entry.record, name) };
    this.#renamed.set(entry, renamed);
    return renamed;
  }

  #recordsOf(node: NodeId): readonly StoredDevice[] {
    const { documents, network, ownRecords } = this.#components;
    if (node === network.self) return ownRecords();
    const deletions = documents.mesh.collection(deletionsCollection);
    const published = documents.node(node).collection(devicesCollection).all();
    return published.filter(({ id }) => deletions.get(id)?.node !== node);
  }

  #entryOf(published: StoredDevice, node: NodeId): CatalogEntry {
    const known = this.#entries.get(published);
    if (known !== undefined) return known;
    const record = withoutProtection(published);
    const entry = { node, record, info: infoOf(record, node) };
    this.#entries.set(published, entry);
    return entry;
  }
}

function compare(one: string, other: string): number {
  return one < other ? -1 : Number(one > other);
}

/** The names that only one map has, or whose values differ. */
function differences<Value>(
  before: ReadonlyMap<string, Value> | undefined,
  after: ReadonlyMap<string, Value> | undefined,
  isSame: (one: Value, other: Value) => boolean,
): string[] {
  const names = [...(before?.keys() ?? [])].filter((name) => !after?.has(name));
  for (const [name, value] of after ?? []) {
    const earlier = before?.get(name);
    if (earlier === undefined || !isSame(earlier, value)) names.push(name);
  }
  return names;
}

function haveSameEntries(one: Namesakes, other: Namesakes): boolean {
  return one.length === other.length && one.every((entry, index) => entry === other[index]);
}
