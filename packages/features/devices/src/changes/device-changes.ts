import { isDeepStrictEqual } from "node:util";
import type { SignedRecord } from "@pi-controller/feature";
import type { Conflict } from "@pi-controller/feature/conflicts";
import type { Problem } from "@pi-controller/feature/problems";
import { type Due, OnNodes, type ResourceContext, ResourceStore } from "@pi-controller/feature/resources";
import { type Service, Subscriptions, unlessLate } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import type { CatalogEntry, DeviceCatalog } from "../catalog.ts";
import { cancelDeviceChange, type PendingChange } from "../contract/index.ts";
import { formerChanges } from "../migrations/changes.ts";
import { devicesCollection } from "../records.ts";
import { describeChange, rightsToSign } from "./change.ts";
import { lostLabelsProblem, present, problemOf, refusedChanges, restore } from "./conflicts.ts";
import { appliedFormat, Follower, type FollowerComponents } from "./follower.ts";
import { NodeChanges, sharesOf } from "./node-changes.ts";
import {
  entryOf,
  moveAmong,
  type OpenChanges,
  openChangesAmong,
  type Unapplied,
  unlistedPendingOf,
} from "./open-changes.ts";
import { Receipts } from "./receipts.ts";
import { type Change, changeResource, keyOf } from "./resource.ts";

export type DeviceChangesComponents = ResourceContext &
  Omit<FollowerComponents, "applied" | "catalog" | "changes" | "receipts"> & {
    readonly catalog: DeviceCatalog;
  };

export type Place = Pick<Change, "name" | "node">;

/** Outputs wait for it at a start, so a disk or a peer that hangs must not keep them off. */
const APPLY_WITHIN_MS = 10_000;

const NODE_REMOVED = { state: "failed", problem: "That node is no longer in the mesh" } as const;

/** The moves of devices, and the changes that users have made while their nodes were down. See the README. */
export class DeviceChanges implements Service {
  readonly name = "pending device changes";
  readonly store: ResourceStore<Change>;
  readonly onNodes: OnNodes<Change>;
  readonly byNode: NodeChanges;
  readonly #components: DeviceChangesComponents;
  readonly #follower: Follower;
  readonly #receipts: Receipts;
  readonly #subscriptions = new Subscriptions();
  readonly #started = Promise.withResolvers<void>();
  #isWatchingDevices = false;
  #caughtUp: Promise<void> | undefined;
  /** By node and name, so that an unchanged device keeps its entry. */
  readonly #entries = new Map<string, CatalogEntry>();

  constructor(components: DeviceChangesComponents) {
    const { documents, names, state } = components;
    const applied = state.open("appliedChanges", appliedFormat);
    this.#components = components;
    this.store = new ResourceStore(components, changeResource, {
      rightsOf: (_key, change) => (change ? rightsToSign(change) : [{ verb: "delete", resource: "devices" }]),
      // Its rules have followed the device, so a concurrent edit must not keep it on its old node.
      isCautious: (change) => change?.move !== undefined,
      saveAgain: async (_key, change, call) => change && restore(components, change, call),
      present: (change) => present(components, change),
      describe: (change) => describeChange(change, names),
      displayNameOf: (key) => names.nameOf(deviceIn(key)),
      pageOf: (key) => `devices/${names.nameOf(deviceIn(key))}`,
      signedRecords: (standard) => ({
        kind: "device-change",
        list: async () => this.#signedRecords(await standard.list()),
      }),
      keepsChangedAt: true,
      // A backup has the devices themselves; see `backup-part.ts`.
      backup: false,
      formerly: formerChanges,
    });
    this.onNodes = new OnNodes(this.store, {
      // A node that waits is a holder, and so is asked last.
      nodesOf: ({ departures = [], node }) => [
        node,
        ...departures.flatMap((each) => (each.waits ? [] : each.node)),
      ],
      heldAt: (node, key) => documents.node(node).collection(devicesCollection).get(deviceIn(key))?.id,
      inOrder: (due) => this.#inOrder(due).map((each) => [each]),
      apply: (due, attempt) => {
        this.#watchDevices();
        return this.#follower.apply(due, attempt);
      },
      applied,
    });
    this.byNode = new NodeChanges(components, this.onNodes);
    this.#receipts = new Receipts(components);
    this.#follower = new Follower({ ...components, applied, changes: this.byNode, receipts: this.#receipts });
  }

  async start(): Promise<void> {
    const { catalog } = this.#components;
    this.#subscriptions.add(this.store.observe(() => catalog.refresh()));
    await this.onNodes.start();
    catalog.refresh();
    this.#started.resolve();
  }

  async stop(): Promise<void> {
    this.#subscriptions.end();
    this.#receipts.stop();
    // A change may be waiting for the pins, which ends only when the devices stop.
    void this.onNodes.stop();
  }

  /** Applies the changes that the mesh document has at a start. Those of other devices get a limited time. Never rejects. */
  async catchUp(name: string): Promise<void> {
    const { clock } = this.#components;
    await this.#started.promise;
    this.#follower.starting.add(name);
    this.#caughtUp ??= unlessLate(clock, APPLY_WITHIN_MS, this.onNodes.catchUp(), async () => undefined);
    await this.#caughtUp;
    if (this.#follower.hasUntried(name)) await this.onNodes.catchUp();
    this.#follower.starting.delete(name);
  }

  /**
   * Whether this node has yet to delete or rename the device that its rules know by this name. A change that is not verified yet
   * counts too.
   */
  isLeaving(name: string): boolean {
    const { catalog, network } = this.#components;
    const arrived = this.store.log.unaccepted().flatMap((edit) => sharesOf(this.onNodes.wantedWith(edit)));
    return [...this.byNode.all(), ...arrived].some((change) => {
      const own = change.node === network.self ? catalog.publishedWithId(change) : undefined;
      if (own === undefined || this.#follower.resultOf(change.wanted) !== undefined) return false;
      const takesName = change.text === null || (change.part === "name" && change.name !== own.name);
      return takesName && (own.name === name || own.formerName === name);
    });
  }

  /**
   * Of the changes for a removed node, only the moves to it stay open, as failed. A move between nodes that are up is left out
   * until its new node has answered, so that the device is never missing.
   *
   * @param node by default, all nodes
   */
  open(node?: NodeId): OpenChanges[] {
    const { catalog, membership } = this.#components;
    const members = membership.all();
    // Replacing the removed node creates its devices anew.
    const isReplaced = ({ name }: Change) => node === undefined && catalog.find(name) !== undefined;
    const unapplied = this.byNode.all().flatMap((change): Unapplied[] => {
      if (node !== undefined && change.node !== node) return [];
      const status = this.byNode.statusOf(change);
      if (status.state === "applied") return [];
      if (members.includes(change.node)) {
        const isHidden =
          change.text === null ? this.byNode.isHeldBack(change) : this.byNode.isUnderWay(change);
        return isHidden ? [] : [{ change, status }];
      }
      // A node's reports are dropped together with it.
      const isStranded = change.move !== undefined && !this.#receipts.saysApplied(change);
      return isStranded && !isReplaced(change) ? [{ change, status: NODE_REMOVED }] : [];
    });
    return openChangesAmong(catalog, unapplied);
  }

  openAt({ name, node }: Place): OpenChanges | undefined {
    // A device can take the name of one that was renamed and then deleted.
    const named = this.open(node).filter((each) => each.name === name);
    return named.find(({ intended }) => intended !== undefined) ?? named[0];
  }

  /** The devices whose new node was removed before they arrived. The catalog lacks them, but they can be moved or deleted. */
  stranded(): CatalogEntry[] {
    const members = this.#components.membership.all();
    return this.open()
      .filter(({ node }) => !members.includes(node))
      .flatMap((open) => moveAmong(open)?.device ?? []);
  }

  /** The removed node on which the device with this id is or was stranded. */
  removedNodeOf(id: string): NodeId | undefined {
    const members = this.#components.membership.all();
    return this.byNode.all().find((change) => change.id === id && !members.includes(change.node))?.node;
  }

  /** A node's devices as its pending changes will leave them. */
  overlay(node: NodeId, published: readonly CatalogEntry[]): readonly CatalogEntry[] {
    const open = this.open(node);
    const changed = open.flatMap((each) => {
      const key = `${each.node}/${each.name}`;
      const entry = entryOf(each, { isOwn: node === this.#components.network.self });
      if (entry === undefined) return [];
      if (!isDeepStrictEqual(entry, this.#entries.get(key))) this.#entries.set(key, entry);
      return this.#entries.get(key) ?? entry;
    });
    const names = new Set(open.map((each) => each.published?.name));
    return [...published.filter(({ record }) => !names.has(record.name)), ...changed];
  }

  /** The changes of devices that are not listed: deletions, and new devices that their node has refused. */
  unlisted(node?: NodeId): (Place & { readonly nodeName: string; readonly pending: PendingChange })[] {
    const { membership } = this.#components;
    return this.open(node)
      .filter(({ intended }) => intended === undefined)
      .map((open) => ({
        name: open.name,
        node: open.node,
        nodeName: membership.nameOf(open.node),
        pending: unlistedPendingOf(this.#components, open),
      }));
  }

  /** Those that the store does not know of, because the edit that has won is not signed. */
  conflicts(): Conflict[] {
    return this.open().flatMap((open) => refusedChanges(this.#components, open));
  }

  problems(): Problem[] {
    return this.open().flatMap((open) => problemOf(this.#components, open) ?? []);
  }

  /** The labels that this node's devices were given while other nodes moved them away. */
  lostLabels(): Problem[] {
    return this.byNode
      .all()
      .filter(({ node }) => node === this.#components.network.self)
      .flatMap(
        (change) =>
          lostLabelsProblem(this.#components, change, this.#follower.resultOf(change.wanted)?.lostLabels) ??
          [],
      );
  }

  #inOrder(due: readonly Due<Change>[]): Due<Change>[] {
    const ranked = due.map((each) => ({ each, rank: this.#follower.rankOf(each) }));
    return ranked.sort((one, other) => one.rank - other.rank).map(({ each }) => each);
  }

  /** A change that has failed may have lacked another device, or its pin. Observing them has a cost, so it begins with the first change. */
  #watchDevices(): void {
    if (this.#isWatchingDevices) return;
    this.#isWatchingDevices = true;
    this.#subscriptions.add(this.#components.catalog.observe(() => this.onNodes.retry()));
  }

  /** A change that was applied is history, and needs no signature any more. @param listed as the store lists them */
  #signedRecords(listed: readonly SignedRecord[]): SignedRecord[] {
    const open = this.open().flatMap(({ parts }) => parts.map(({ change }) => change));
    const unverified = this.store.log.unverified().map((edit) => this.onNodes.wantedWith(edit));
    const awaited = unverified
      .flatMap(sharesOf)
      .filter((each) => this.byNode.statusOf(each).state !== "applied");
    return listed.map((record): SignedRecord => {
      const isInEffect = record.isInEffect && record.problem === undefined;
      const change = [...open, ...awaited].find(({ wanted }) => wanted.edit.digest === record.digest);
      const spec = change?.wanted.spec;
      if (change === undefined || spec === undefined)
        return { ...record, isInEffect, isObsolete: true, remove: undefined };
      const description = `${record.description}, pending until its node has applied it`;
      const shown = { ...record, description, isInEffect, isObsolete: false };
      if (awaited.includes(change))
        return { ...shown, keep: (call) => this.store.put(keyOf(spec), spec, call, {}).then(() => {}) };
      const { name, node } = change;
      return {
        ...shown,
        remove: (call) => this.#components.calls.call(cancelDeviceChange, { name, node }, call),
      };
    });
  }
}

/** @param key see `keyOf` */
function deviceIn(key: string): string {
  return key.split("/").at(-2) ?? key;
}
