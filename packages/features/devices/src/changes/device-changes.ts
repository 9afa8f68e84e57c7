import { isDeepStrictEqual } from "node:util";
import { canonicalJson } from "@pi-controller/document";
import type { SignedRecord } from "@pi-controller/feature";
import type { Conflict } from "@pi-controller/feature/conflicts";
import { type NodeStatus, NodeStatuses } from "@pi-controller/feature/node-status";
import type { Problem } from "@pi-controller/feature/problems";
import { type StateMap, stateMap } from "@pi-controller/feature/state";
import { ownCopyIn, VersionedCollection } from "@pi-controller/feature/versioned-collection";
import type { CallContext } from "@pi-controller/procedures";
import { SerialQueue, type Service, Subscriptions, unlessLate } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import type { CatalogEntry, DeviceCatalog } from "../catalog.ts";
import { cancelDeviceChange, type DeviceSettings, type PendingChange } from "../contract/index.ts";
import {
  type Change,
  changeSchema,
  changesCollection,
  type DeviceRecord,
  keyOfChange,
  MAX_REPLACED,
} from "../records.ts";
import {
  describeChange,
  digestOf,
  fingerprintOf,
  fingerprintOfName,
  type Part,
  partOf,
  rightToMake,
  stampOf,
  wantedBy,
} from "./change.ts";
import { conflictOptions, lostLabelsProblem, problemOf, refusedChanges } from "./conflicts.ts";
import { Follower, type FollowerComponents } from "./follower.ts";
import {
  entryOf,
  moveAmong,
  type OpenChanges,
  openChangesAmong,
  type Unapplied,
  unlistedPendingOf,
} from "./open-changes.ts";
import type { PendingMove } from "./pending-move.ts";
import { receiptFor } from "./receipts.ts";

export const changesFormat = stateMap(changeSchema);

export interface DeviceChangesComponents
  extends Omit<FollowerComponents, "accepted" | "catalog" | "records" | "statuses"> {
  readonly catalog: Pick<
    DeviceCatalog,
    "all" | "entries" | "find" | "nodeDevices" | "observe" | "publishedAt" | "publishedWithId" | "refresh"
  >;
}

type Place = Pick<Change, "name" | "node">;
type Draft = Omit<Change, "lineage" | "savedAt" | "signature" | "version">;

export interface SettingsEdit {
  readonly before: DeviceSettings;
  readonly after: DeviceSettings;
}

/** A device with the channels that follow from its settings. */
export type PlannedDevice = Pick<
  DeviceRecord,
  "channels" | "id" | "intervalSeconds" | "resource" | "settings"
> & { readonly move?: PendingMove | undefined };

/** Outputs wait for it at a start, so a disk or a peer that hangs must not keep them off. */
const APPLY_WITHIN_MS = 10_000;

const NODE_REMOVED = { state: "failed", problem: "That node is no longer in the mesh" } as const;

/** The changes that users have made to devices while their nodes were down. See the README. */
export class DeviceChanges implements Service {
  readonly name = "pending device changes";
  readonly follower: Follower;
  readonly #components: DeviceChangesComponents;
  readonly #file: StateMap<Change>;
  readonly #records: VersionedCollection<Change>;
  readonly #statuses: NodeStatuses;
  readonly #writes = new SerialQueue();
  readonly #subscriptions = new Subscriptions();
  #isWatchingDevices = false;
  #caughtUp: Promise<void> | undefined;
  /** By node and name, so that an unchanged device keeps its entry. */
  readonly #entries = new Map<string, CatalogEntry>();

  constructor(components: DeviceChangesComponents) {
    const { calls, state } = components;
    const { mesh } = components.documents;
    this.#components = components;
    this.#file = state.open("changes", changesFormat);
    // In the mesh document, so that every node gets the reports together with the changes.
    this.#statuses = new NodeStatuses({ documents: { own: mesh, node: () => mesh } }, changesCollection);
    this.#records = new VersionedCollection(components, {
      kind: "device",
      collection: changesCollection,
      copy: ownCopyIn(this.#file),
      digestOf,
      keyOf: keyOfChange,
      rightsOf: (change) => [rightToMake(change)],
      describe: (change) => describeChange(change, components.names),
      isDeletion: ({ text }) => text === null,
      removerOf:
        ({ name, node }) =>
        (call) =>
          calls.call(cancelDeviceChange, { name, node }, call),
      conflicts: conflictOptions(components),
      onReconciled: async () => this.#onChange(),
    });
    this.follower = new Follower({
      ...components,
      accepted: () => this.#file.values(),
      records: this.#records,
      statuses: this.#statuses,
    });
  }

  async start(): Promise<void> {
    await this.#file.load();
    const { catalog, network } = this.#components;
    this.#subscriptions.add(this.#statuses.observe(network.self, () => catalog.refresh()));
    await this.#records.start();
  }

  async stop(): Promise<void> {
    this.#subscriptions.end();
    this.follower.stop();
    await this.#records.stop();
  }

  /** Applies the changes that the mesh document has at a start. Those of other devices get a limited time. Never rejects. */
  async catchUp(name: string): Promise<void> {
    const { clock, logger } = this.#components;
    this.#caughtUp ??= unlessLate(
      clock,
      APPLY_WITHIN_MS,
      this.#records.adopt().then(() => this.follower.catchUp()),
      async () => undefined,
    ).catch((error: unknown) => logger.warn({ error }, "Starting the devices without their pending changes"));
    await this.#caughtUp;
    if (this.follower.hasUntried(name)) await this.follower.catchUp();
  }

  /** Of the changes for a removed node, only the moves to it stay open, as failed. @param node by default, all nodes */
  open(node?: NodeId): OpenChanges[] {
    const { catalog, membership } = this.#components;
    const members = membership.all();
    // Replacing the removed node creates its devices anew.
    const isReplaced = ({ name }: Change) => node === undefined && catalog.find(name) !== undefined;
    const unapplied = this.#file.values().flatMap((change): Unapplied[] => {
      if (node !== undefined && change.node !== node) return [];
      const status = this.#statusOf(change);
      if (status.state === "applied") return [];
      if (members.includes(change.node)) return [{ change, status }];
      return change.move === undefined || isReplaced(change) ? [] : [{ change, status: NODE_REMOVED }];
    });
    return openChangesAmong(catalog, unapplied);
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
    return this.#file.values().find((change) => change.id === id && !members.includes(change.node))?.node;
  }

  openAt({ name, node }: Place): OpenChanges | undefined {
    // A device can take the name of one that was renamed and then deleted.
    const named = this.open(node).filter((each) => each.name === name);
    return named.find(({ intended }) => intended !== undefined) ?? named[0];
  }

  /** A node's devices as its pending changes will leave them. */
  overlay(node: NodeId, published: readonly CatalogEntry[]): readonly CatalogEntry[] {
    const open = this.open(node);
    const changed = open.flatMap((each) => {
      const entry = entryOf(each, { isOwn: node === this.#components.network.self });
      if (entry === undefined) return [];
      if (!isDeepStrictEqual(entry, this.#entries.get(placeKey(each))))
        this.#entries.set(placeKey(each), entry);
      return this.#entries.get(placeKey(each)) ?? entry;
    });
    const names = new Set(open.map((each) => each.published?.name));
    return [...published.filter(({ record }) => !names.has(record.name)), ...changed];
  }

  /**
   * Signs the parts of a device that differ from what users see now, and stores them for its node.
   *
   * @param wanted undefined deletes it
   * @param beforeStoring runs once the user has signed
   * @throws MeshError as `VersionedCollection.sign`
   */
  save(
    place: Place,
    wanted: PlannedDevice | undefined,
    call: CallContext,
    beforeStoring?: () => Promise<void>,
  ): Promise<void> {
    return this.#writes.run(() => {
      const open = this.openAt(place);
      const shown = open === undefined ? this.#components.catalog.publishedAt(place) : open.intended;
      const parts: Part[] =
        wanted !== undefined && wanted.id === shown?.id ? ["wiring", "labels"] : ["wiring"];
      // Under the name that its node knows, so that the edits before and after a pending rename are one record.
      const name = (shown && open?.published?.name) ?? place.name;
      const drafts = parts
        .filter((part) => fingerprintOf(wanted, part) !== fingerprintOf(shown, part))
        .map((part) => this.#draft({ ...place, name, part }, shown, wanted));
      return this.#commit(drafts, call, beforeStoring);
    });
  }

  /**
   * Asks for the device as its node has published it. That is a change too, because a node that only seems to be down may have applied the first.
   *
   * @param isCancelled by default, all its changes are
   * @throws MeshError as `save`
   */
  cancel(
    place: Place,
    call: CallContext,
    isCancelled: (each: Unapplied) => boolean = () => true,
  ): Promise<void> {
    return this.#writes.run(() => {
      const { parts = [], published } = this.openAt(place) ?? {};
      const drafts = parts
        .filter((each) => isCancelled(each) && (each.change.part !== "labels" || published !== undefined))
        .map(({ change }) =>
          change.part === "name"
            ? this.#renameDraft(change, published?.id === change.id ? published.name : change.name)
            : this.#draft(change, published, published),
        );
      return this.#commit(drafts, call);
    });
  }

  /** Cancels the failed changes that a later edit has replaced. @param edit undefined for a creation or a deletion @throws as `save` */
  dropFailed(place: Place, edit: SettingsEdit | undefined, call: CallContext): Promise<void> {
    const isEdited = (part: Part) =>
      edit === undefined ||
      (part !== "name" && !isDeepStrictEqual(partOf(edit.before, part), partOf(edit.after, part)));
    return this.cancel(
      place,
      call,
      ({ change, status }) => status.state === "failed" && isEdited(change.part),
    );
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

  async conflicts(): Promise<Conflict[]> {
    const refused = this.open().flatMap((open) => refusedChanges(this.#components, open));
    return [...(await this.#records.conflicts()), ...refused];
  }

  problems(): Problem[] {
    return this.open().flatMap((open) => problemOf(this.#components, open) ?? []);
  }

  /** The labels that this node's devices were given while other nodes moved them away. */
  lostLabels(): Problem[] {
    return this.#file
      .values()
      .flatMap(
        (change) => lostLabelsProblem(this.#components, change, this.follower.lostLabelsOf(change)) ?? [],
      );
  }

  /** A change that was applied is history, and needs no signature any more. */
  async signedRecords(): Promise<SignedRecord[]> {
    const open = this.open().flatMap(({ parts }) => parts.map(({ change }) => change));
    const needed = new Set([...open, ...this.#records.unverified()].map(digestOf));
    return (await this.#records.list()).map((record) => {
      const isInEffect = record.isInEffect && record.problem === undefined;
      if (!needed.has(record.digest)) return { ...record, isInEffect, isObsolete: true, remove: undefined };
      const description = `${record.description}, pending until its node has applied it`;
      return {
        ...record,
        description,
        isInEffect,
        isObsolete: false,
      };
    });
  }

  /**
   * The node compares these with its own file, so it refuses a change that rests on a forged copy of the device. An edit
   * of an unapplied change replaces all that this one does, and its outcome.
   */
  #replacedBy(earlier: Change | undefined, shown: string): string[] {
    if (earlier === undefined || this.#statusOf(earlier).state === "applied") return [shown];
    const { part, replaces } = earlier;
    const outcome = part === "name" ? fingerprintOfName(earlier) : fingerprintOf(wantedBy(earlier), part);
    const chain = [...new Set([...replaces, outcome])];
    if (!chain.includes(shown)) return [shown];
    return chain.length > MAX_REPLACED ? chain.toSpliced(1, 1) : chain;
  }

  #statusOf(change: Change): NodeStatus {
    return this.#statuses.of(change.node, keyOfChange(change), stampOf(change));
  }

  #draft(
    { name, node, part }: Place & Pick<Change, "part">,
    seen: PlannedDevice | undefined,
    wanted: PlannedDevice | undefined,
  ): Draft {
    const earlier = this.#file.get(keyOfChange({ id: "", name, node, part }));
    const draft = { name, node, part, replaces: this.#replacedBy(earlier, fingerprintOf(seen, part)) };
    if (wanted === undefined) {
      const labelsSeen = fingerprintOf(this.#components.catalog.publishedAt({ name, node }), "labels");
      return { ...draft, id: seen?.id ?? earlier?.id ?? "", text: null, labelsSeen };
    }
    const { channels, id, intervalSeconds, resource, settings } = wanted;
    const plan = JSON.parse(canonicalJson({ channels, intervalSeconds, resource })) as Change["plan"];
    // An edit of a device that is on its way must not drop its protection.
    const isOnItsWay = earlier?.id === id && this.#statusOf(earlier).state !== "applied";
    const move =
      wanted.move === undefined ? (isOnItsWay ? earlier.move : undefined) : canonicalJson(wanted.move);
    const wiring = { plan, ...(move !== undefined && { move }) };
    return { ...draft, id, text: canonicalJson(settings), ...(part === "wiring" && wiring) };
  }

  /** Cancels a rename that an earlier release has left pending. Both names are the same if the device is gone. */
  #renameDraft({ id, name: formerName, node }: Place & Pick<Change, "id">, name: string): Draft {
    const draft = { id, name, formerName, node, part: "name", text: "" } as const;
    const earlier = name === formerName ? undefined : this.#file.get(keyOfChange(draft));
    return { ...draft, replaces: this.#replacedBy(earlier, fingerprintOfName({ id, name: formerName })) };
  }

  async #commit(
    drafts: readonly Draft[],
    call: CallContext,
    beforeStoring?: () => Promise<void>,
  ): Promise<void> {
    const savedAt = new Date(this.#components.now()).toISOString();
    const changes: Change[] = [];
    for (const draft of drafts) {
      const version = this.#records.newVersion(keyOfChange(draft));
      changes.push(await this.#records.sign({ ...draft, savedAt, version }, call));
    }
    call.beginChange?.();
    await beforeStoring?.();
    for (const change of changes) await this.#records.keep(change);
    this.#onChange();
    for (const change of changes) await this.#records.publish(keyOfChange(change));
  }

  #onChange(): void {
    const { catalog, network } = this.#components;
    const isOpen = (change: Change) =>
      change.node === network.self && receiptFor(this.#components, change) !== "applied";
    if (!this.#isWatchingDevices && this.#file.values().some(isOpen)) {
      this.#isWatchingDevices = true;
      // A change that has failed may have lacked another device, or its pin.
      this.#subscriptions.add(catalog.observe(() => void this.follower.catchUp()));
    }
    catalog.refresh();
    void this.follower.catchUp();
  }
}

function placeKey({ name, node }: Place): string {
  return `${node}/${name}`;
}
