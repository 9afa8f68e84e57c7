import type { NodeStatuses } from "@pi-controller/feature/node-status";
import { type StateMap, stateMap } from "@pi-controller/feature/state";
import type { VersionedCollection } from "@pi-controller/feature/versioned-collection";
import { demand, type Requester } from "@pi-controller/procedures";
import { Reconciler } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import * as z from "zod";
import type { DeviceCatalog } from "../catalog.ts";
import { operating } from "../contract/index.ts";
import type { LocalDevices } from "../local/local-devices.ts";
import type { DevicesContext, DevicesPorts } from "../ports.ts";
import { type Change, type DeviceRecord, keyOfChange } from "../records.ts";
import {
  digestOf,
  fingerprintOf,
  isSatisfied,
  labelsLostBy,
  outcomeOf,
  replaces,
  rightToMake,
  stampOf,
  type Version,
  wantedBy,
} from "./change.ts";
import { moveOf, withoutTotal } from "./pending-move.ts";
import { leaveReceipt, receiptFor } from "./receipts.ts";

const appliedSchema = z.object({
  version: z.int(),
  digest: z.string(),
  /** The fingerprints of the part before and after the change. */
  before: z.string(),
  after: z.string(),
  /** For a deletion: the labels that the device had, if they were edited since its author saw them. */
  lostLabels: z.record(z.string(), z.unknown()).optional(),
});
export const appliedFormat = stateMap(appliedSchema);

export interface FollowerComponents extends DevicesContext, Pick<DevicesPorts, "rules"> {
  readonly catalog: Pick<DeviceCatalog, "publishedWithId">;
  readonly local: () => Promise<Pick<LocalDevices, "editor" | "listed">>;
  /** See `ReportUrls.inherit`. */
  readonly inheritReportUrl: (id: string, from: NodeId) => Promise<void>;
  readonly accepted: () => readonly Change[];
  readonly records: Pick<VersionedCollection<Change>, "problemOf" | "unverified">;
  readonly statuses: Pick<NodeStatuses, "publish">;
}

type Editor = LocalDevices["editor"];

const OVERTAKEN = "The device was changed in the meantime";

/** Errors of the disk, and an emergency stop, end without a new change that would start a pass. */
function isTransient({ code, details }: MeshError): boolean {
  return code === "UNAVAILABLE" || code === "RESOURCE_EXHAUSTED" || details.reason === "EMERGENCY_STOP";
}

/** Applies the changes that have waited for this node, and reports how far it has come. */
export class Follower {
  readonly #components: FollowerComponents;
  readonly #applied: StateMap<z.infer<typeof appliedSchema>>;
  readonly #failures = new WeakMap<Change, string>();
  readonly #passes: Reconciler;
  /** Separate, because a write to the document can wait for other nodes, and outputs wait for a pass. */
  readonly #reports: Reconciler;

  constructor(components: FollowerComponents) {
    this.#components = components;
    this.#applied = components.state.open("appliedChanges", appliedFormat);
    this.#passes = new Reconciler(components, {
      pass: () => this.#pass(),
      failureMessage: "Could not apply the pending changes of devices",
      // An output that is stuck on cannot be deleted until it is repaired, and each attempt writes to its pin.
      retry: { initialMs: 1_000, maximumMs: 60_000, jitterFraction: 0.2 },
    });
    this.#reports = new Reconciler(components, {
      pass: () => this.#report(),
      failureMessage: "Could not report which changes of devices this node has applied",
    });
  }

  /** Resolves once it has tried all changes that are accepted by now. Never rejects. */
  catchUp(): Promise<void> {
    this.#passes.trigger();
    return this.#passes.caughtUp();
  }

  /** Its receipt counts too, because an old card has forgotten what this node has applied since. */
  hasApplied(change: Change): boolean {
    return this.remembers(change) || receiptFor(this.#components, change) === "applied";
  }

  /** Whether its card says that it has applied this change. */
  remembers(change: Change): boolean {
    const last = this.#applied.get(keyOfChange(change));
    return last !== undefined && (last.version > change.version || last.digest === digestOf(change));
  }

  lostLabelsOf(change: Change): object | undefined {
    const last = this.#applied.get(keyOfChange(change));
    return last?.digest === digestOf(change) ? last.lostLabels : undefined;
  }

  hasUntried(name: string): boolean {
    const isAboutIt = (change: Change) => change.name === name || change.formerName === name;
    return this.#open().some((change) => isAboutIt(change) && !this.#failures.has(change));
  }

  stop(): void {
    this.#passes.stop();
    this.#reports.stop();
  }

  /** Retries the failed changes until none succeeds, because one can free a pin or add an input that another needs. */
  async #pass(): Promise<void> {
    await this.#applied.load();
    let open = this.#open();
    for (let before = Infinity; open.length > 0 && open.length < before; open = this.#open()) {
      before = open.length;
      for (const change of open) if (!this.#passes.isStopped) await this.#try(change);
    }
    this.#reports.trigger();
  }

  #own(changes: readonly Change[]): Change[] {
    return changes.filter(({ node }) => node === this.#components.network.self);
  }

  #open(): Change[] {
    const { accepted, catalog } = this.#components;
    const own = this.#own(accepted());
    const open = own.filter((change) => !this.hasApplied(change));
    // Labels would be dropped if their device did not exist yet. Its creation may not even have been accepted.
    const isWaiting = (change: Change) =>
      change.part === "labels" &&
      catalog.publishedWithId(change) === undefined &&
      !own.some(({ id, text }) => id === change.id && text === null);
    return open.filter((change) => !isWaiting(change)).sort((one, other) => rankOf(one) - rankOf(other));
  }

  async #try(change: Change): Promise<void> {
    const { id, name, part, version } = change;
    try {
      const devices = await this.#components.local();
      const held = () =>
        devices.listed().find((record) => record.id === id) ??
        devices.listed().find((record) => record.name === name);
      const before = fingerprintOf(held(), part);
      const lostLabels = labelsLostBy(change, held());
      if (!isSatisfied(change, held())) await this.#apply(change, held(), devices.editor);
      const after = fingerprintOf(held(), part);
      await this.#applied.set(keyOfChange(change), {
        version,
        digest: digestOf(change),
        before,
        after,
        lostLabels,
      });
    } catch (error) {
      const isExpected = error instanceof MeshError;
      if (!isExpected) this.#components.logger.error({ error, device: name }, "Could not change a device");
      this.#failures.set(change, isExpected ? error.message : "It ran into an unexpected error");
      if (!isExpected || isTransient(error) || change.text === null) this.#passes.retryLater();
    }
  }

  async #apply(change: Change, held: DeviceRecord | undefined, editor: Editor): Promise<void> {
    const { rules } = this.#components;
    const requester = await this.#admit(change, held);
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
    if (held !== undefined && held.id !== wanted?.id) {
      demand(requester, { verb: "delete", resource: "devices", name });
      // The effects were checked when it was signed. Rights for this name alone have ended since.
      await editor.delete(name, { by });
    }
    if (wanted === undefined) return;
    // A thermostat switches its output on, so the blocks that were saved with it come first.
    if (wanted.settings.kind === "thermostat") await rules?.catchUp();
    if (held?.id !== wanted.id) return this.#create(change, wanted, editor, requester);
    if (name !== change.name) demand(requester, { verb: "update", resource: "devices", name });
    await editor.update({ ...wanted.settings, name, replace: true }, { by, requester });
  }

  /** @returns the change's signer @throws MeshError if the change is unreadable, outdated or not allowed */
  async #admit(change: Change, held: Version | undefined): Promise<Requester> {
    const { move, part, signature, text } = change;
    const hasSettings = part !== "name" && text !== null;
    if (
      (hasSettings && wantedBy(change) === undefined) ||
      (move !== undefined && moveOf(change) === undefined)
    )
      throw new MeshError("UNIMPLEMENTED", "It cannot read these settings: upgrade it first");
    // A change that has lost must not take effect when that edit is undone.
    const hasLost = receiptFor(this.#components, change) === "lost";
    if (hasLost || !(replaces(change, held) || this.#beatsApplied(change, held)))
      throw new MeshError("FAILED_PRECONDITION", OVERTAKEN);
    const requester = await this.#components.evidence.verifyIntent(signature, digestOf(change), {
      isLasting: true,
    });
    demand(requester, rightToMake(change));
    return requester;
  }

  async #create(
    change: Change,
    { id, settings }: Version,
    editor: Editor,
    requester: Requester,
  ): Promise<void> {
    const { name } = change;
    const { belongings = {}, formerSettings, from } = moveOf(change) ?? {};
    const { arrival, original, values } =
      formerSettings?.startCount === settings.startCount ? belongings : withoutTotal(belongings);
    demand(requester, { verb: "create", resource: "devices" });
    await editor.create(name, settings, {
      by: requester.userName,
      requester,
      arrival: { ...arrival, id },
      movedFrom: from,
      formerSettings,
      original,
      values: requester.refusal(operating(name)) === undefined ? values : undefined,
    });
    if (from !== undefined && settings.source === "api") await this.#components.inheritReportUrl(id, from);
  }

  /** Whether the device is as a concurrent change has left it, which has lost to this one. */
  #beatsApplied(change: Change, held: Version | undefined): boolean {
    const last = this.#applied.get(keyOfChange(change));
    return last?.after === fingerprintOf(held, change.part) && change.replaces.includes(last.before);
  }

  async #report(): Promise<void> {
    const { accepted, records, statuses } = this.#components;
    const problems = new Map(
      this.#own(accepted()).map((change) => {
        const problem = this.hasApplied(change) ? undefined : this.#failures.get(change);
        return [keyOfChange(change), { change, problem }];
      }),
    );
    for (const change of this.#own(records.unverified())) {
      if ((await records.problemOf(change)) !== undefined)
        problems.set(keyOfChange(change), { change, problem: "The signature of the change is not valid" });
    }
    for (const [key, { change, problem }] of problems) {
      const isApplied = this.hasApplied(change);
      // An old card must not replace the report that this node has made since.
      if (isApplied ? !this.remembers(change) : problem === undefined) continue;
      if (isApplied || problem === OVERTAKEN)
        await leaveReceipt(this.#components, change, isApplied ? "applied" : "lost");
      const failed = problem === undefined ? undefined : { ...stampOf(change), problem };
      await statuses.publish(key, { applied: this.#applied.get(key), failed });
    }
  }
}

/** Other changes use the new names, deletions free pins, and formulas and thermostats read other devices. */
function rankOf(change: Change): number {
  if (change.part === "name") return -1;
  const settings = wantedBy(change)?.settings;
  if (settings === undefined) return 0;
  if (settings.kind === "thermostat") return 3;
  return settings.formula === undefined ? 1 : 2;
}
