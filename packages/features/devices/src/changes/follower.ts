import { hash } from "node:crypto";
import { canonicalJson } from "@pi-controller/document";
import {
  type Applied,
  type Attempt,
  appliedSchema,
  type Due,
  type Wanted,
} from "@pi-controller/feature/resources";
import { type StateMap, stateMap } from "@pi-controller/feature/state";
import { demand, type Requester } from "@pi-controller/procedures";
import { MeshError, type NodeId, parseJson } from "@pi-controller/schema";
import * as z from "zod";
import type { DeviceCatalog } from "../catalog.ts";
import { type DeviceSettings, isOutput, operating } from "../contract/index.ts";
import type { LocalDevices } from "../local/local-devices.ts";
import type { DevicesContext, DevicesPorts } from "../ports.ts";
import type { DeviceRecord } from "../records.ts";
import {
  ABSENT,
  fingerprintOf,
  isReturn,
  isSatisfied,
  labelsLostBy,
  outcomeOf,
  replaces,
  rightToMake,
  wantedBy,
} from "./change.ts";
import { deletionFor, type NodeChange, type NodeChanges, sharesOf } from "./node-changes.ts";
import { moveOf, withoutTotal } from "./pending-move.ts";
import type { Receipts } from "./receipts.ts";
import type { Change } from "./resource.ts";

export const appliedFormat = stateMap(appliedSchema);

/** The `result` of an applied change, as JSON. */
const resultSchema = z.object({
  /** The fingerprints of the part before and after the change. */
  before: z.string(),
  after: z.string(),
  /** The digest of the last move to this node that it has applied. */
  move: z.string().optional(),
  /** The digest of the last return whose protection it has taken over, even if it has then refused the rest. */
  inherited: z.string().optional(),
  /** The digest of the last return that it has refused, but whose total and values it has taken over. */
  kept: z.string().optional(),
  /** For a deletion or a return: the labels that the device had, if they were edited since its author saw them. */
  lostLabels: z.record(z.string(), z.unknown()).optional(),
});
type Result = z.infer<typeof resultSchema>;

export interface FollowerComponents extends DevicesContext, Pick<DevicesPorts, "rules"> {
  readonly applied: StateMap<Applied>;
  readonly catalog: Pick<DeviceCatalog, "protectionOf" | "publishedWithId">;
  readonly changes: NodeChanges;
  readonly local: () => Promise<Pick<LocalDevices, "editor" | "listed">>;
  /** See `ReportUrls.inherit`. */
  readonly inheritReportUrl: (id: string, from: NodeId) => Promise<void>;
  readonly receipts: Receipts;
}

type Editor = LocalDevices["editor"];

const OVERTAKEN = "The device was changed in the meantime";

/** Applies this node's share of each change. */
export class Follower {
  /** The devices that wait for the changes before their first start. None of them starts only to be handed over. */
  readonly starting = new Set<string>();
  readonly #components: FollowerComponents;
  readonly #tried = new WeakSet<Wanted<Change>["stamp"]>();

  constructor(components: FollowerComponents) {
    this.#components = components;
  }

  /** What a change has done on this node. Undefined if it is not applied, or was applied only by a newer card. */
  resultOf({ id, stamp }: Wanted<Change>): Result | undefined {
    const applied = this.#components.applied.get(id);
    return applied?.digest === stamp.digest ? resultIn(applied) : undefined;
  }

  hasUntried(name: string): boolean {
    return this.#own().some(
      (change) =>
        (change.name === name || change.formerName === name) &&
        !this.#tried.has(change.wanted.stamp) &&
        this.resultOf(change.wanted) === undefined,
    );
  }

  /** Other changes use the new names, deletions free pins, formulas and thermostats read other devices, and labels need theirs. */
  rankOf(due: Due<Change>): number {
    const change = this.#shareOf(due);
    if (change?.part === "name") return -1;
    if (change?.part === "labels") return 4;
    const settings = change && wantedBy(change)?.settings;
    if (settings === undefined) return 0;
    if (settings.kind === "thermostat") return 3;
    return settings.formula === undefined ? 1 : 2;
  }

  /** See `NodeBehaviour.apply`. */
  async apply(
    due: Due<Change>,
    { noteResult, retryLater }: Attempt<Change>,
  ): Promise<string | null | undefined> {
    const { changes, receipts } = this.#components;
    const change = this.#shareOf(due);
    // An old card has forgotten what this node has applied since.
    if (change === undefined || receipts.outcomeOf(change) === "applied") return null;
    const isHandedOver = this.starting.has(change.name) && changes.isUnderWay(change);
    if (changes.isHeldBack(change) && !isHandedOver) return undefined;
    try {
      const last = await this.#inheritProtection(change, resultIn(due.applied), noteResult);
      // An old card must not go back to the values of a return that had lost before.
      const hadLost = receipts.outcomeOf(change) === "lost";
      const result = await this.#bringAbout(change, last).catch(async (refusal: unknown) => {
        if (!hadLost) await this.#keepBelongings(change, last, noteResult);
        throw refusal;
      });
      receipts.leave(change, "applied");
      return JSON.stringify(result);
    } catch (error) {
      // An emergency stop, or a stuck output that keeps a device from being deleted, ends without an event.
      const isStop = error instanceof MeshError && error.reason === "EMERGENCY_STOP";
      if (isStop || change.text === null) retryLater();
      throw error;
    } finally {
      this.#tried.add(due.stamp);
    }
  }

  #own(): NodeChange[] {
    const { changes, network } = this.#components;
    return changes.all().filter(({ node }) => node === network.self);
  }

  /** Undefined if this node has nothing to do, as when a newer change has replaced one of 0.4.0. */
  #shareOf(due: Due<Change>): NodeChange | undefined {
    const { catalog, changes, network } = this.#components;
    const { applied, id, spec } = due;
    const share = sharesOf(due).find(({ node }) => node === network.self);
    if (share !== undefined) return changes.at(share)?.wanted.id === id ? share : undefined;
    // A move to this node has lost to a concurrent one, whose author could not name this node. The winner may have been edited since.
    if (spec?.part !== "wiring" || spec.text === null) return undefined;
    const { after = ABSENT, move } = resultIn(applied) ?? {};
    if ((spec.move ?? move) === undefined) return undefined;
    const place = { id: spec.id, node: network.self };
    const held = after === ABSENT ? undefined : catalog.publishedWithId(place);
    return held && deletionFor({ ...place, replaces: [after] }, held.name, due);
  }

  /**
   * The other node lets go whether or not this one accepts a return, so the trip comes first. It comes once, so that a reset lasts.
   *
   * @returns `last`, with a note of that
   */
  async #inheritProtection(
    change: NodeChange,
    last: Result | undefined,
    noteResult: Attempt<Change>["noteResult"],
  ): Promise<Result | undefined> {
    const { belongings, from } = moveOf(change) ?? {};
    const protection = from === change.node ? undefined : belongings?.original?.protection;
    const inherited = digestOfMove(change);
    if (protection === undefined || [last?.inherited, last?.move].includes(inherited)) return last;
    const devices = await this.#components.local();
    const held = devices.listed().find(({ id }) => id === change.id);
    if (held === undefined) return last;
    await devices.editor.inherit(held, protection);
    const unchanged = fingerprintOf(held, "wiring");
    const noted = { before: unchanged, after: unchanged, ...last, inherited };
    await noteResult(JSON.stringify(noted));
    return noted;
  }

  /** Takes the total and values of a refused return once, if they mean the same here. Not for a real output, which the restart would switch off. */
  async #keepBelongings(
    change: NodeChange,
    last: Result | undefined,
    noteResult: Attempt<Change>["noteResult"],
  ): Promise<void> {
    const kept = digestOfMove(change);
    const staysElsewhere = change.departures?.some(({ waits }) => waits) === true;
    if (!isReturn(change) || staysElsewhere || [last?.kept, last?.move].includes(kept)) return;
    const devices = await this.#components.local();
    const held = devices.listed().find(({ id }) => id === change.id);
    if (held === undefined || (isOutput(held.settings.kind) && held.settings.virtual !== true)) return;
    if (canonicalJson(held.channels) !== canonicalJson(change.plan?.channels ?? [])) return;
    await devices.editor.rejoin(held.name, carriedBy(change, held.settings, await this.#signerOf(change)));
    const unchanged = fingerprintOf(held, "wiring");
    await noteResult(JSON.stringify({ before: unchanged, after: unchanged, ...last, kept }));
  }

  /** @param last the result of the change that this node has applied before */
  async #bringAbout(share: NodeChange, last: Result | undefined): Promise<Result> {
    const { id, name, part } = share;
    const devices = await this.#components.local();
    const held = () =>
      devices.listed().find((record) => record.id === id) ??
      devices.listed().find((record) => record.name === name);
    // Labels would be dropped if their device did not exist yet. Its creation may not even have been accepted.
    const isDeleted = () => this.#own().some((each) => each.id === id && each.text === null);
    if (part === "labels" && held()?.id !== id && !isDeleted())
      throw new MeshError("NOT_FOUND", "It does not have the device");
    const move = digestOfMove(share) ?? last?.move;
    // An edit repeats the move if its author has not seen the device arrive.
    const change = held()?.id === id && move === last?.move ? { ...share, move: undefined } : share;
    const before = fingerprintOf(held(), part);
    const lostLabels = labelsLostBy(change, held());
    if (!isSatisfied(change, held())) await this.#carryOut(change, held(), devices.editor, last);
    return { before, after: fingerprintOf(held(), part), move, lostLabels };
  }

  /** @returns the change's signer @throws MeshError if the change is unreadable, outdated or not allowed */
  async #admit(
    change: NodeChange,
    held: DeviceRecord | undefined,
    last: Result | undefined,
  ): Promise<Requester> {
    const { receipts } = this.#components;
    const { move, part, text } = change;
    const hasSettings = part !== "name" && text !== null;
    if (
      (hasSettings && wantedBy(change) === undefined) ||
      (move !== undefined && moveOf(change) === undefined)
    )
      throw new MeshError("UNIMPLEMENTED", "It cannot read these settings: upgrade it first");
    // The device may be as a concurrent change has left it, which has lost to this one.
    const beatsLast = last?.after === fingerprintOf(held, part) && change.replaces.includes(last.before);
    // A change that has lost must not take effect when that edit is undone.
    if (receipts.outcomeOf(change) === "lost" || !(replaces(change, held) || beatsLast)) {
      receipts.leave(change, "lost");
      throw new MeshError("FAILED_PRECONDITION", OVERTAKEN);
    }
    if (held !== undefined && change.waits === true) this.#checkTrip(change, held);
    return this.#signerOf(change);
  }

  /** @throws MeshError PERMISSION_DENIED if the signer may not make the change */
  async #signerOf(change: NodeChange): Promise<Requester> {
    const { digest, signature } = change.wanted.edit;
    const requester = await this.#components.evidence.verifyIntent(signature, digest, { isLasting: true });
    demand(requester, rightToMake(change));
    return requester;
  }

  /** An output that has gone on running here may have tripped, which its new node does not know. */
  #checkTrip({ node, wanted: { spec } }: NodeChange, record: DeviceRecord): void {
    const { trip } = this.#components.catalog.protectionOf({ node, record }) ?? {};
    const carried = spec && moveOf(spec)?.belongings.original?.protection?.trip;
    if (trip !== undefined && trip.awaits === undefined && carried === undefined)
      throw new MeshError(
        "FAILED_PRECONDITION",
        "It has tripped since. Fix the cause, and reset it there first",
      );
  }

  async #carryOut(
    change: NodeChange,
    held: DeviceRecord | undefined,
    editor: Editor,
    last: Result | undefined,
  ): Promise<void> {
    const { rules } = this.#components;
    const requester = await this.#admit(change, held, last);
    const by = requester.userName;
    const { name } = held ?? change;
    if (change.part === "name") {
      demand(requester, { verb: "update", resource: "devices", name });
      demand(requester, { verb: "delete", resource: "devices", name });
      await editor.rename(name, change.name, { by, requester });
      // At a start, the output waits for this pass, and so for the blocks that were saved under its new name.
      return rules?.catchUp();
    }
    const wanted = outcomeOf(change, held);
    const isKept = held?.id === wanted?.id;
    if (held !== undefined && !isKept) {
      demand(requester, { verb: "delete", resource: "devices", name });
      // The effects were checked when it was signed. Rights for this name alone have ended since.
      await editor.delete(name, { by });
    }
    if (wanted === undefined) return;
    // A thermostat switches its output on, so the blocks that were saved with it come first.
    if (wanted.settings.kind === "thermostat") await rules?.catchUp();
    const { belongings: { original } = {}, formerSettings, from } = moveOf(change) ?? {};
    const carried = carriedBy(change, wanted.settings, requester);
    if (isKept) {
      if (name !== change.name) demand(requester, { verb: "update", resource: "devices", name });
      await editor.update({ ...wanted.settings, name, replace: true }, { by, requester });
      if (!isReturn(change)) return;
      if (last?.kept !== digestOfMove(change)) await editor.rejoin(name, carried);
    } else {
      demand(requester, { verb: "create", resource: "devices" });
      const creation = { ...carried, by, requester, movedFrom: from, formerSettings, original };
      await editor.create(change.name, wanted.settings, creation);
    }
    if (from !== undefined && wanted.settings.source === "api")
      await this.#components.inheritReportUrl(wanted.id, from);
  }
}

/** @param settings the device's on this node. A counter that a user has set since keeps that count */
function carriedBy(
  change: Change,
  settings: DeviceSettings,
  signer: Requester,
): Parameters<Editor["rejoin"]>[1] {
  const { belongings = {}, formerSettings } = moveOf(change) ?? {};
  const { arrival, values } =
    formerSettings?.startCount === settings.startCount ? belongings : withoutTotal(belongings);
  return {
    arrival: { ...arrival, id: change.id },
    values: signer.refusal(operating(change.name)) === undefined ? values : undefined,
  };
}

function digestOfMove({ move }: Change): string | undefined {
  return move && hash("sha256", move);
}

function resultIn(applied: Applied | undefined): Result | undefined {
  return resultSchema.safeParse(parseJson(applied?.result ?? "")).data;
}
