import type { NodeStatus, NodeStatuses } from "@pi-controller/feature/node-status";
import { type StateMap, stateMap } from "@pi-controller/feature/state";
import type { VersionedCollection } from "@pi-controller/feature/versioned-collection";
import { demand } from "@pi-controller/procedures";
import { Reconciler } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import * as z from "zod";
import type { LocalDevices } from "../local/local-devices.ts";
import type { DevicesContext, DevicesPorts } from "../ports.ts";
import { type Change, keyOfChange } from "../records.ts";
import { withExplicitRemovals } from "../settings-update.ts";
import {
  digestOf,
  fingerprintOf,
  isSatisfied,
  outcomeOf,
  replaces,
  rightToMake,
  stampOf,
  type Version,
  wantedBy,
} from "./change.ts";

const appliedSchema = z.object({
  version: z.int(),
  digest: z.string(),
  /** The fingerprints of the part before and after the change. */
  before: z.string(),
  after: z.string(),
});
export const appliedFormat = stateMap(appliedSchema);

export interface FollowerComponents extends DevicesContext, Pick<DevicesPorts, "rules"> {
  readonly local: () => Promise<Pick<LocalDevices, "editor" | "listed">>;
  readonly accepted: () => readonly Change[];
  readonly records: Pick<VersionedCollection<Change>, "problemOf" | "unverified">;
  readonly statuses: Pick<NodeStatuses, "of" | "publish">;
}

const OVERTAKEN = "The device was changed in the meantime";

/** Errors of the disk, whose end no event announces. */
const TRANSIENT_CODES = ["UNAVAILABLE", "RESOURCE_EXHAUSTED"];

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

  /** Its report counts too, because an old card has forgotten what this node has applied since. */
  hasApplied(change: Change): boolean {
    return this.remembers(change) || this.#reportOn(change).state === "applied";
  }

  /** Whether its card says that it has applied this change. Unlike a report, no other member can forge that. */
  remembers(change: Change): boolean {
    const last = this.#applied.get(keyOfChange(change));
    return last !== undefined && (last.version > change.version || last.digest === digestOf(change));
  }

  hasUntried(name: string): boolean {
    return this.#open().some((change) => change.name === name && !this.#failures.has(change));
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

  #reportOn(change: Change): NodeStatus {
    return this.#components.statuses.of(change.node, keyOfChange(change), stampOf(change));
  }

  #own(changes: readonly Change[]): Change[] {
    return changes.filter(({ node }) => node === this.#components.network.self);
  }

  #open(): Change[] {
    const open = this.#own(this.#components.accepted()).filter((change) => !this.hasApplied(change));
    // Labels would be dropped if their device did not exist yet.
    const isWaiting = ({ name, part }: Change) =>
      part === "labels" && open.some((other) => other.name === name && this.#isCreation(other));
    return open.filter((change) => !isWaiting(change)).sort((one, other) => rankOf(one) - rankOf(other));
  }

  #isCreation(change: Change): boolean {
    return change.part === "wiring" && change.text !== null && !this.#failures.has(change);
  }

  async #try(change: Change): Promise<void> {
    const { name, part, version } = change;
    try {
      const devices = await this.#components.local();
      const held = () => devices.listed().find((record) => record.name === name);
      const before = fingerprintOf(held(), part);
      if (!isSatisfied(change, held())) await this.#apply(change, held(), devices.editor);
      const after = fingerprintOf(held(), part);
      await this.#applied.set(keyOfChange(change), { version, digest: digestOf(change), before, after });
    } catch (error) {
      const isExpected = error instanceof MeshError;
      if (!isExpected) this.#components.logger.error({ error, device: name }, "Could not change a device");
      this.#failures.set(change, isExpected ? error.message : "It ran into an unexpected error");
      if (!isExpected || TRANSIENT_CODES.includes(error.code) || change.text === null)
        this.#passes.retryLater();
    }
  }

  async #apply(change: Change, held: Version | undefined, editor: LocalDevices["editor"]): Promise<void> {
    const { evidence, rules } = this.#components;
    const { name, signature, text } = change;
    const wanted = outcomeOf(change, held);
    if (wanted === undefined && text !== null)
      throw new MeshError("UNIMPLEMENTED", "It cannot read these settings: upgrade it first");
    // A change that has lost must not take effect when that edit is undone.
    const report = this.#reportOn(change);
    const hasLost = report.state === "failed" && report.problem === OVERTAKEN;
    if (hasLost || !(replaces(change, held) || this.#beatsApplied(change, held)))
      throw new MeshError("FAILED_PRECONDITION", OVERTAKEN);
    const requester = await evidence.verifyIntent(signature, digestOf(change), { isLasting: true });
    const by = requester.userName;
    demand(requester, rightToMake(change));
    if (held !== undefined && held.id !== wanted?.id) {
      demand(requester, { verb: "delete", resource: "devices", name });
      // The effects were checked when it was signed. Rights for this name alone have ended since.
      await editor.delete(name, { by });
    }
    if (wanted === undefined) return;
    // A thermostat switches its output on, so the blocks that were saved with it come first.
    if (wanted.settings.kind === "thermostat") await rules?.catchUp();
    if (held?.id === wanted.id) {
      const update = withExplicitRemovals(held.settings, { ...wanted.settings, name, replace: true });
      await editor.update(update, { by, requester });
    } else {
      demand(requester, { verb: "create", resource: "devices" });
      await editor.create(name, wanted.settings, { by, requester, arrival: { id: wanted.id } });
    }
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
      const hasNews = problem !== undefined || this.hasApplied(change);
      if (!hasNews || this.#reportOn(change).state === "applied") continue;
      const failed = problem === undefined ? undefined : { ...stampOf(change), problem };
      await statuses.publish(key, { applied: this.#applied.get(key), failed });
    }
  }
}

/** Deletions free pins, and formulas and thermostats read other devices. */
function rankOf(change: Change): number {
  const settings = wantedBy(change)?.settings;
  if (settings === undefined) return 0;
  if (settings.kind === "thermostat") return 3;
  return settings.formula === undefined ? 1 : 2;
}
