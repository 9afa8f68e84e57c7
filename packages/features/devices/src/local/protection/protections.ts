import { isDeepStrictEqual } from "node:util";
import type { RuleBlock } from "@pi-controller/device-model";
import { Reconciler, type ReconcilerComponents, type SerialQueue } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { isOutput, protectedOutputsOf } from "../../contract/index.ts";
import type { BlockTable } from "../../demands.ts";
import type { DevicesPorts } from "../../ports.ts";
import type { DeviceRecord, StoredProtection } from "../../records.ts";
import type { Definitions, StoredProtections } from "../definitions.ts";
import { DeviceProtection, type ProtectionComponents } from "./device-protection.ts";
import type { Block } from "./lockout.ts";

type Components = ProtectionComponents &
  ReconcilerComponents &
  Pick<DevicesPorts, "rulesStarted"> & {
    readonly blocks: BlockTable;
    readonly changes: Pick<SerialQueue, "always">;
    readonly definitions: Pick<Definitions, "protections" | "saveProtections">;
    readonly onSaved: () => void;
    /** The devices that run, including those of thermostat rules. */
    readonly records: () => readonly DeviceRecord[];
  };

/**
 * Gives each output and cover of this node its blocks. Trips and the names of the blocking rules are also stored with the
 * devices, so that a lost file of rules does not let a device run unprotected.
 */
export class Protections {
  readonly #components: Components;
  readonly #byId = new Map<string, DeviceProtection>();
  readonly #saver: Reconciler;
  #phase: "waiting" | "running" | "stopped" = "waiting";

  constructor(components: Components) {
    this.#components = components;
    this.#saver = new Reconciler(components, {
      pass: () => components.changes.always(() => this.#save()),
      failureMessage: "Could not save which devices have blocks",
    });
  }

  /** Call it before the devices start. They also wait for the rules, and must not go on before lost ones are noticed. */
  start(): void {
    this.#components.blocks.follower = this;
    this.#recoverTrips();
    this.update();
    void this.#components.rulesStarted().then(() => {
      if (this.#phase === "stopped") return;
      this.#phase = "running";
      this.#tripForLostRules();
      this.update();
    });
  }

  stop(): void {
    this.#phase = "stopped";
    this.#saver.stop();
    for (const protection of this.#byId.values()) protection.close();
  }

  /** A cover's relay gets one that never applies. */
  of(record: DeviceRecord): DeviceProtection {
    return (
      this.#byId.get(record.id) ?? new DeviceProtection(this.#components, record, () => this.#saver.trigger())
    );
  }

  /** Undefined for a device that is neither an output nor a cover. */
  find(name: string): DeviceProtection | undefined {
    return this.#byId.get(this.#recordsByName().get(name)?.id ?? "");
  }

  /** Call it after a change of the devices or the blocks. */
  update(): void {
    if (this.#phase === "stopped") return;
    const all = this.#components.records();
    const records = all.filter(({ settings: { kind } }) => isOutput(kind) || kind === "cover");
    const withRiseCheck = all.flatMap(({ name, settings }) =>
      settings.riseWithinSeconds === undefined ? [] : protectedOutputsOf(name, settings),
    );
    const blocks = this.#blocksById();
    this.#forgetOthers(new Set(records.map(({ id }) => id)));
    for (const record of records) {
      const protection = this.of(record);
      this.#byId.set(record.id, protection);
      const hasRiseCheck = withRiseCheck.includes(record.name);
      protection.configure({ record, blocks: blocks.get(record.id) ?? [], hasRiseCheck });
    }
    if (this.#needsSaving()) this.#saver.trigger();
  }

  /** Gives a restored or moved device the trip of its original, and holds it until the rules that blocked that one do so here. */
  inherit({ id }: DeviceRecord, { rules, trip }: StoredProtection): void {
    const protection = this.#byId.get(id);
    if (trip !== undefined && trip.awaits === undefined) protection?.trip(trip);
    protection?.awaitBlocks([...rules, ...(trip?.awaits ?? trip?.thenAwaits ?? [])]);
  }

  /** Trips a device on an old card if it has tripped since the image was made, or has got a block that the card lacks. */
  distrustCard(record: DeviceRecord, newer: StoredProtection): void {
    const { id } = record;
    const protection = this.#byId.get(id);
    // The rules may not have started yet.
    const known = [this.#components.definitions.protections.get(id), protection?.view].flatMap(
      (each) => each?.rules ?? [],
    );
    const lost = newer.rules.find((rule) => !known.includes(rule) && !newer.trip?.awaits?.includes(rule));
    this.inherit(record, { ...newer, rules: [] });
    if (lost === undefined) return;
    const text = `tripped because its node started from an old card, on which the rule ${lost} does not protect it`;
    protection?.trip({ cause: "lost-rule", text });
  }

  /** @throws MeshError FAILED_PRECONDITION if a device of this name would take a block away from the renamed device that had it */
  checkNameIsUnblocked({ id, name, settings }: DeviceRecord): void {
    // A thermostat takes back the block that has passed to its outputs.
    if (settings.kind === "thermostat") return;
    for (const [rule, block] of this.#components.blocks.byRule) {
      if (block?.targets.some(({ device }) => device === name) !== true) continue;
      const { positions } = resolve(block.targets, this.#recordsByName());
      if (this.#protectedBy(rule).every((each) => each === id || positions.has(each))) continue;
      const message = `The rule ${rule} still blocks another device under the name ${name}. Edit that rule first`;
      throw new MeshError("FAILED_PRECONDITION", message, { manual: "guides/protections" });
    }
  }

  /** See `RuleBlocks.saved`. */
  saved(): Promise<void> {
    return this.#saver.settled();
  }

  #forgetOthers(ids: ReadonlySet<string>): void {
    for (const [id, protection] of this.#byId) {
      if (ids.has(id)) continue;
      protection.close();
      this.#byId.delete(id);
    }
  }

  #recordsByName(): Map<string, DeviceRecord> {
    return new Map(this.#components.records().map((record) => [record.name, record]));
  }

  #blocksById(): Map<string, Block[]> {
    const records = this.#recordsByName();
    const byId = new Map<string, Block[]>();
    for (const [rule, block] of this.#components.blocks.byRule) {
      if (block === undefined) continue;
      const { targets, ...common } = block;
      const { missing, positions } = resolve(targets, records);
      // The block of a thermostat that is gone passes to its outputs, and a renamed device keeps its own.
      if (missing !== undefined)
        for (const id of this.#protectedBy(rule)) if (!positions.has(id)) positions.set(id, missing.position);
      for (const [id, position] of positions)
        byId.set(id, [...(byId.get(id) ?? []), { ...common, rule, position }]);
    }
    return byId;
  }

  /** The ids of the devices that a rule has protected until now or, during a start, before it. */
  #protectedBy(rule: string): string[] {
    const known = this.#phase === "running" ? this.#toStore() : this.#components.definitions.protections;
    return [...known].filter(([, { rules }]) => rules.includes(rule)).map(([id]) => id);
  }

  /** The file of saved states may be lost or damaged. */
  #recoverTrips(): void {
    const { definitions, saved } = this.#components;
    for (const [id, { trip }] of definitions.protections) {
      if (trip !== undefined && !saved.isIntact(id)) saved.set(id, { trip, ...saved.get(id) });
    }
  }

  #tripForLostRules(): void {
    const { blocks, definitions } = this.#components;
    for (const [id, { rules }] of definitions.protections) {
      const lost = rules.find((rule) => !blocks.byRule.has(rule));
      if (lost === undefined || this.#byId.get(id)?.view?.trip?.awaits?.includes(lost) === true) continue;
      const text = `tripped because its node has lost the rule ${lost}, which protected it`;
      this.#byId.get(id)?.trip({ cause: "lost-rule", text });
    }
  }

  #toStore(): StoredProtections {
    const stored = new Map<string, StoredProtection>();
    for (const [id, { view }] of this.#byId) {
      if (view !== undefined)
        stored.set(id, { rules: view.rules.toSorted(), ...(view.trip && { trip: view.trip }) });
    }
    return stored;
  }

  #needsSaving(): boolean {
    const { protections } = this.#components.definitions;
    return this.#phase === "running" && !isDeepStrictEqual(this.#toStore(), protections);
  }

  async #save(): Promise<void> {
    if (!this.#needsSaving()) return;
    // The trip for a lost rule has to be on the disk before that rule is forgotten.
    await this.#components.saved.flush();
    await this.#components.definitions.saveProtections(this.#toStore());
    this.#components.onSaved();
  }
}

/** Finds the outputs behind a block's targets, by id, and the first target that has an output of an unknown name. */
function resolve(targets: RuleBlock["targets"], records: ReadonlyMap<string, DeviceRecord>) {
  // A rule may name both a thermostat and its output.
  const positions = new Map<string, number | undefined>();
  let missing: RuleBlock["targets"][number] | undefined;
  for (const target of targets) {
    for (const name of protectedOutputsOf(target.device, records.get(target.device)?.settings)) {
      const id = records.get(name)?.id;
      if (id === undefined) missing ??= target;
      else positions.set(id, target.position);
    }
  }
  return { missing, positions };
}
