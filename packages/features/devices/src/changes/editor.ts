import { isDeepStrictEqual } from "node:util";
import { canonicalJson } from "@pi-controller/document";
import { requireSigner } from "@pi-controller/feature/signing";
import type { CallContext } from "@pi-controller/procedures";
import { SerialQueue } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import type { CatalogEntry, DeviceCatalog } from "../catalog.ts";
import type { DeviceSettings } from "../contract/index.ts";
import type { DevicesContext } from "../ports.ts";
import type { DeviceRecord } from "../records.ts";
import { fingerprintOf, fingerprintOfName, type Part, partOf, wantedBy } from "./change.ts";
import type { DeviceChanges, Place } from "./device-changes.ts";
import { type NodeChange, sharesOf } from "./node-changes.ts";
import { moveAmong, type Unapplied } from "./open-changes.ts";
import type { PendingMove } from "./pending-move.ts";
import { type Change, type Departure, keyOf, MAX_REPLACED } from "./resource.ts";

interface Components extends Pick<DevicesContext, "logger" | "membership" | "names"> {
  readonly catalog: Pick<DeviceCatalog, "entries" | "publishedAt">;
  readonly changes: DeviceChanges;
}

export interface SettingsEdit {
  readonly before: DeviceSettings;
  readonly after: DeviceSettings;
}

/** A device with the channels that follow from its settings. */
type PlannedDevice = Pick<DeviceRecord, "channels" | "id" | "intervalSeconds" | "resource" | "settings">;

interface Destination {
  readonly node: NodeId;
  readonly device: PlannedDevice;
  readonly move: PendingMove;
  /** Whether that node has just answered. */
  readonly isUp: boolean;
}

/** Signs and stores changes, on the node that the user is connected to. Its methods throw as `ResourceStore.put`. */
export class ChangeEditor {
  readonly #components: Components;
  readonly #writes = new SerialQueue();

  constructor(components: Components) {
    this.#components = components;
  }

  /**
   * Stores the parts of a device that differ from what users see now, for its node.
   *
   * @param wanted undefined deletes it
   * @param beforeStoring runs if the user can sign
   */
  save(
    place: Place,
    wanted: PlannedDevice | undefined,
    call: CallContext,
    beforeStoring?: () => Promise<void>,
  ): Promise<void> {
    return this.#writes.run(() => {
      const { name, shown } = this.#shownAt(place);
      const parts: Part[] =
        wanted !== undefined && wanted.id === shown?.id ? ["wiring", "labels"] : ["wiring"];
      const drafts = parts
        .filter((part) => fingerprintOf(wanted, part) !== fingerprintOf(shown, part))
        .map((part) => this.#draft({ ...place, name, part }, shown, wanted));
      return this.#commit(drafts, call, beforeStoring);
    });
  }

  /**
   * Gives a device another node, in one edit. The nodes that are up apply it, and if one of them refuses, it is taken back.
   *
   * @throws MeshError as that node; FAILED_PRECONDITION if the device has changed since it was read
   */
  async move(source: CatalogEntry, destination: Destination, call: CallContext): Promise<void> {
    const { catalog, changes, logger, membership } = this.#components;
    const { isUp, move, node } = destination;
    const isSourceUp =
      membership.all().includes(source.node) && !(await changes.onNodes.isAbsent(source.node, call));
    const asked = [...(isUp ? [node] : []), ...(isSourceUp ? [source.node] : [])];
    const { delivery, key, revision } = await this.#writes.run(async () => {
      this.#requireUnchanged(source);
      const { name } = source.record;
      const waits = isUp && isSourceUp && catalog.publishedAt({ name, node: source.node }) !== undefined;
      const change = this.#moveDraft(name, source.node, destination, waits);
      const known = [...membership.all(), source.node];
      const key = keyOf(change);
      const delivery = changes.onNodes.delivery(key, change, nested(call), {
        absentNodes: known.filter((each) => !asked.includes(each)),
        mayWaitFor: (each) => each !== node || !isUp,
      });
      await delivery.store();
      return { delivery, key, revision: changes.store.revisionOf(key) };
    });
    try {
      await delivery.send();
    } catch (error) {
      if (changes.store.revisionOf(key) !== revision) throw error;
      try {
        await this.takeBack(source, node, move, call);
      } catch (failure) {
        logger.warn({ device: source.record.name, error: failure }, "Could not take back a move");
        throw error;
      }
      // The outer message says that the change stays pending.
      throw error instanceof MeshError ? (error.cause ?? error) : error;
    }
  }

  /** Ends a move to another node that nothing has followed yet. If the device has left its source unseen, it returns there. */
  takeBack(source: CatalogEntry, from: NodeId, move: PendingMove, call: CallContext): Promise<void> {
    return this.#writes.run(() => {
      const { node, record } = source;
      // Its source may have refused to let go because the device was edited there.
      const device = this.#shownAt({ name: record.name, node }).shown ?? record;
      return this.#commit([this.#moveDraft(record.name, from, { node, device, move })], call);
    });
  }

  /**
   * Asks for the device as its node has published it. That is a change too, because a node that only seems to be down may have applied the first.
   *
   * @param isCancelled by default, all its changes are
   */
  cancel(
    place: Place,
    call: CallContext,
    isCancelled: (each: Unapplied) => boolean = () => true,
  ): Promise<void> {
    return this.#writes.run(() => {
      const { parts = [], published } = this.#components.changes.openAt(place) ?? {};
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

  /** Cancels the failed changes that a later edit has replaced. @param edit undefined for a creation or a deletion */
  dropFailed(place: Place, edit: SettingsEdit | undefined, call: CallContext): Promise<void> {
    const isEdited = (part: Part) =>
      edit === undefined ||
      (part !== "name" && !isDeepStrictEqual(partOf(edit.before, part), partOf(edit.after, part)));
    // An edit of a copy that a move has left behind must not take the device from its new node.
    const isLeftBehind = ({ id, node, wanted: { spec } }: NodeChange) =>
      spec?.id === id && spec.node !== node;
    return this.cancel(
      place,
      call,
      ({ change, status }) => status.state === "failed" && isEdited(change.part) && !isLeftBehind(change),
    );
  }

  /** Its name is the one that its node knows, so that the edits before and after a pending rename are one resource. */
  #shownAt(place: Place): { readonly name: string; readonly shown: DeviceRecord | undefined } {
    const { catalog, changes } = this.#components;
    const open = changes.openAt(place);
    const shown = open === undefined ? catalog.publishedAt(place) : open.intended;
    return { name: (shown && open?.published?.name) ?? place.name, shown };
  }

  /** Another request may have moved or deleted it while this one was asking its nodes. */
  #requireUnchanged({ node, record: { id, name } }: CatalogEntry): void {
    const { catalog, changes, names } = this.#components;
    const open = changes.openAt({ name, node });
    const earlier = changes.byNode.at({ id, name, node, part: "wiring" });
    const isThere =
      catalog.entries().some((each) => each.node === node && each.record.id === id) ||
      (open !== undefined && moveAmong(open) !== undefined);
    if (!isThere || (earlier !== undefined && changes.byNode.isUnderWay(earlier)))
      throw new MeshError(
        "FAILED_PRECONDITION",
        `Someone else has just moved or deleted ${names.nameOf(name)}`,
      );
  }

  #isOpen(change: NodeChange | undefined): change is NodeChange {
    return change !== undefined && this.#components.changes.byNode.statusOf(change).state !== "applied";
  }

  /**
   * The node compares these with its own file, so it refuses a change that rests on a forged copy of the device. An edit
   * of an unapplied change replaces all that this one does, and its outcome.
   */
  #replacedBy(earlier: NodeChange | undefined, shown: string): string[] {
    if (!this.#isOpen(earlier)) return [shown];
    const { part, replaces } = earlier;
    const outcome = part === "name" ? fingerprintOfName(earlier) : fingerprintOf(wantedBy(earlier), part);
    const chain = [...new Set([...replaces, outcome])];
    if (!chain.includes(shown)) return [shown];
    return chain.length > MAX_REPLACED ? chain.toSpliced(1, 1) : chain;
  }

  #draft(
    { name, node, part }: Place & Pick<Change, "part">,
    seen: PlannedDevice | undefined,
    wanted: PlannedDevice | undefined,
    newMove?: string,
  ): Change {
    const { catalog, changes } = this.#components;
    const earlier = changes.byNode.at({ id: "", name, node, part });
    const draft = { name, node, part, replaces: this.#replacedBy(earlier, fingerprintOf(seen, part)) };
    const published = catalog.publishedAt({ name, node });
    const labelsSeen = fingerprintOf(published, "labels");
    if (wanted === undefined) return { ...draft, id: seen?.id ?? earlier?.id ?? "", text: null, labelsSeen };
    const { channels, id, intervalSeconds, resource, settings } = wanted;
    const plan = JSON.parse(canonicalJson({ channels, intervalSeconds, resource })) as Change["plan"];
    // An edit of a device that is on its way must not drop its protection.
    const state = earlier?.id === id ? changes.byNode.statusOf(earlier).state : "applied";
    const isOnItsWay = state === "pending" || (state === "failed" && published?.id !== id);
    const move = newMove ?? (isOnItsWay ? earlier?.move : undefined);
    const wiring = { plan, move, ...(move !== undefined && { labelsSeen }) };
    return { ...draft, id, text: canonicalJson(settings), ...(part === "wiring" && wiring) };
  }

  #moveDraft(
    name: string,
    from: NodeId,
    { device, move, node }: Omit<Destination, "isUp">,
    waits = false,
  ): Change {
    const draftAt = (at: NodeId, wanted?: PlannedDevice, newMove?: string): Change =>
      this.#draft(
        { name, node: at, part: "wiring" },
        this.#shownAt({ name, node: at }).shown,
        wanted,
        newMove,
      );
    const arrival = draftAt(node, device, canonicalJson(move));
    // A node that has refused an earlier move of the device may still accept it.
    const awaiting = this.#openElsewhere(arrival).filter(
      ({ id, node: other, text }) => id === device.id && text !== null && other !== from,
    );
    const departures = [
      { ...departureOf(draftAt(from)), id: device.id, ...(waits && { waits }) },
      ...awaiting.map((each) => departureOf(draftAt(each.node))),
    ];
    return this.#withDepartures(
      arrival,
      departures.filter((each) => each.node !== node),
    );
  }

  /** Cancels a rename that an earlier release has left pending. Both names are the same if the device is gone. */
  #renameDraft({ id, name: formerName, node }: Place & Pick<Change, "id">, name: string): Change {
    const draft = { id, name, formerName, node, part: "name", text: "" } as const;
    const earlier = name === formerName ? undefined : this.#components.changes.byNode.at(draft);
    return { ...draft, replaces: this.#replacedBy(earlier, fingerprintOfName({ id, name: formerName })) };
  }

  /** Keeping or editing a copy that a move has left behind would make the device's new node let go, and drop its trip. */
  #requireNotMovedAway(draft: Change): void {
    const { catalog, changes, membership, names } = this.#components;
    const placed = changes.onNodes.wanted(keyOf(draft))?.spec;
    const staysHere = draft.part === "wiring" && draft.text !== null && draft.move === undefined;
    if (!staysHere || placed === undefined || placed.node === draft.node) return;
    if (catalog.publishedAt(placed)?.id !== draft.id) return;
    throw new MeshError(
      "FAILED_PRECONDITION",
      `${names.nameOf(draft.name)} has moved to ${membership.nameOf(placed.node)}. Delete its copy on ${membership.nameOf(draft.node)}, and then move it back if you want it there`,
    );
  }

  /** What other nodes have yet to do for the change that this one replaces in the store. */
  #openElsewhere(draft: Change): NodeChange[] {
    const { changes, membership } = this.#components;
    const replaced = changes.onNodes.wanted(keyOf(draft));
    return (replaced ? sharesOf(replaced) : []).filter(
      (each) => each.node !== draft.node && membership.all().includes(each.node) && this.#isOpen(each),
    );
  }

  /**
   * Adds the deletions that other nodes have yet to apply.
   *
   * @throws MeshError FAILED_PRECONDITION if it would replace the pending change of a namesake
   */
  #withDepartures(draft: Change, given: readonly Departure[]): Change {
    const { changes, membership, names } = this.#components;
    const others = this.#openElsewhere(draft).filter(({ node }) => given.every((each) => each.node !== node));
    const isListed = (change: NodeChange) =>
      changes.openAt(change)?.parts.some((each) => each.change.wanted === change.wanted) === true;
    const rival = others.find(
      (each) => each.text !== null && (each.part === "wiring" || each.id !== draft.id) && isListed(each),
    );
    if (rival !== undefined) {
      const message = `${names.nameOf(draft.name)} has a pending change on ${membership.nameOf(rival.node)}. Cancel that first`;
      throw new MeshError("FAILED_PRECONDITION", message);
    }
    const departures = [...given, ...others.filter(({ text }) => text === null).map(departureOf)];
    return departures.length === 0 ? draft : { ...draft, departures };
  }

  async #commit(
    drafts: readonly Change[],
    call: CallContext,
    beforeStoring?: () => Promise<void>,
  ): Promise<void> {
    for (const draft of drafts) this.#requireNotMovedAway(draft);
    const changes = drafts.map((draft) => this.#withDepartures(draft, draft.departures ?? []));
    if (beforeStoring !== undefined) {
      await requireSigner(call);
      call.beginChange?.();
      await beforeStoring();
    }
    for (const change of changes)
      await this.#components.changes.store.put(keyOf(change), change, nested(call), {});
  }
}

function departureOf({ id, labelsSeen, node, replaces }: Change): Departure {
  return { id, labelsSeen, node, replaces };
}

/** The revision of a change is not its device's. */
function nested(call: CallContext): CallContext {
  return { ...call, ifMatch: undefined, tell: () => {} };
}
