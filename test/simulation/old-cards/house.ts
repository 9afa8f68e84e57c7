// Whole members with pins, devices and rules, of which the first has its card copied and written back.

import { manifests } from "@pi-controller/catalog/manifests";
import type { Sensors } from "@pi-controller/device-model";
import { devicesFeature } from "@pi-controller/devices";
import { createDevice, type DeviceSettings, getDevice, setDevice } from "@pi-controller/devices/contract";
import type { Feature } from "@pi-controller/feature";
import type { PinsFeature } from "@pi-controller/pins";
import { reservePin } from "@pi-controller/pins/contract";
import { contextOf } from "@pi-controller/pins/testing";
import type { ProcedureDefinition } from "@pi-controller/procedures";
import { type RulesFeature, rulesFeature } from "@pi-controller/rules";
import { createRule, listRules } from "@pi-controller/rules/contract";
import { MeshError } from "@pi-controller/schema";
import { onTestFinished, vi } from "vitest";
import type * as z from "zod";
import { oldCardProcedures } from "../../../packages/features/backups/src/old-cards.ts";
// Members import these on first use, which would take real time; see `loadLazyModules`.
import "../../../packages/features/backups/src/restoring/newer-copy.ts";
import "../../../packages/features/devices/src/api/devices-api.ts";
import "../../../packages/features/devices/src/local/local-devices.ts";
import "../../../packages/features/devices/src/snapshots/inheritance.ts";
import "../../../packages/features/devices/src/remote/remote-states.ts";
import "../../../packages/features/devices/src/restoring.ts";
import "../../../packages/features/rules/src/node/local-rules.ts";
import "../../../packages/features/rules/src/registry.ts";
import type { FeatureParts } from "../../../peer/src/member/core.ts";
import { rulesPorts } from "../../../peer/src/member/rules-ports.ts";
import { noAlerts } from "../devices/no-alerts.ts";
import { signaturesBy } from "../outputs/home-features.ts";
import { ownEditsOn, stateOn } from "../outputs/state-files.ts";
import { beDeterministic } from "../world/determinism.ts";
import type { CardImage, SimulatedMachine } from "../world/simulated-machine.ts";
import { World } from "../world/world.ts";

/** Longer than the wait for the mesh after a boot. */
const SETTLE_MS = 20_000;

export class House {
  /** The node whose card is copied. */
  readonly pi: SimulatedMachine;
  /** The node that users talk to. */
  readonly other: SimulatedMachine;
  /** The pins of `pi` that were driven high at any moment since it last started. */
  readonly everHigh = new Set<number>();
  readonly #high = new Set<number>();
  readonly #world: World;

  private constructor(world: World) {
    const [pi, other = pi] = world.machines as [SimulatedMachine, SimulatedMachine?];
    this.#world = world;
    this.pi = pi;
    this.other = other;
    world.pinWatchers.add((machine, call) => {
      if (machine !== pi) return;
      if (call.kind === "drive" && call.level === "high") {
        this.#high.add(call.line);
        this.everHigh.add(call.line);
      } else if (call.kind !== "let-go") this.#high.delete(call.line);
    });
  }

  static async start(members = 2): Promise<House> {
    const determinism = beDeterministic();
    const world = await World.create({ seed: 1, members, strangers: 0, conditions: {} }, determinism);
    onTestFinished(() => {
      for (const machine of world.machines) machine.powerOff();
      determinism.restore();
    });
    const house = new House(world);
    for (const machine of world.machines) {
      machine.boardSeed = machine.index;
      machine.moreFeatures = (parts, _clock, pins) => homeFeatures(machine, parts, pins);
      machine.start();
    }
    await house.run(5_000);
    return house;
  }

  /** The pins of `pi` that are high now, in order. */
  get high(): number[] {
    return [...this.#high].sort((one, other) => one - other);
  }

  async run(durationMs = SETTLE_MS): Promise<void> {
    // Short steps at first, so that little virtual time passes during an import.
    for (let passedMs = 0; passedMs < durationMs;) {
      const stepMs = Math.min(durationMs - passedMs, passedMs < 500 ? 20 : 500);
      await vi.dynamicImportSettled();
      await this.#world.clock.advance(stepMs);
      passedMs += stepMs;
    }
  }

  /** Cuts the power of `pi` once the others have its changes, and boots it again, from an image if one is given. */
  async reboot({ from, alone = false, runMs = SETTLE_MS }: Reboot = {}): Promise<void> {
    await this.run(1_000);
    this.pi.powerOff();
    if (alone) this.other.powerOff();
    if (from !== undefined) this.pi.restore(from);
    this.#high.clear();
    this.everHigh.clear();
    this.pi.start();
    await this.run(runMs);
  }

  async startOther(): Promise<void> {
    this.other.start();
    await this.run();
  }

  /** Calls a procedure at the other node, or at `pi` while that is off. */
  async call<Input extends z.ZodObject, Output extends z.ZodType>(
    definition: ProcedureDefinition<Input, Output>,
    input: z.input<Input>,
    user = "ada",
  ): Promise<z.output<Output>> {
    const peer = this.other.peer ?? this.pi.peer;
    if (peer === undefined) throw new Error("No node is running");
    const progress = { isDone: false };
    const work = peer.core.procedures.call(definition, input, contextOf(user));
    const markDone = () => {
      progress.isDone = true;
    };
    work.then(markDone, markDone);
    while (!progress.isDone) await this.run(20);
    return work;
  }

  /** Reserves an output that is high from the start, and never expires. */
  async reserve(gpio: number, { keep = false } = {}): Promise<{ id: string; token: string }> {
    const mode = { kind: "output", initial: "high" } as const;
    const request = {
      node: this.pi.id,
      resource: `GPIO${gpio}`,
      mode,
      ttlMs: null,
      onExpire: "low",
      keep,
    } as const;
    const { id, token } = await this.call(reservePin, request);
    return { id, token: token ?? "" };
  }

  addSwitch(name: string, gpio: number, settings: Partial<DeviceSettings> = {}) {
    return this.call(createDevice, { name, node: this.pi.id, kind: "switch", gpio, ...settings });
  }

  /** Adds a sensor that reads 5 °C, a heater, and a thermostat that therefore keeps it on. */
  async addThermostat(name: string, gpio: number): Promise<void> {
    const [sensor, output] = [`${name}-air`, `${name}-heater`];
    const wiring = {
      kind: "sensor",
      chip: "ds18b20",
      serial: `28-0000000000${gpio}`,
      intervalSeconds: 2,
    } as const;
    await this.call(createDevice, { name: sensor, node: this.pi.id, ...wiring });
    await this.addSwitch(output, gpio);
    const thermostat = { sensor, output, target: 18, minOnSeconds: 1, minOffSeconds: 1 };
    await this.call(createRule, { name, thermostat });
  }

  set(name: string, value: "on" | "off") {
    return this.call(setDevice, { name, value });
  }

  async state(name: string) {
    return (await this.call(getDevice, { name })).state;
  }

  /** The status of each rule, by name. */
  async rules(): Promise<Record<string, string>> {
    const { items } = await this.call(listRules, {});
    return Object.fromEntries(items.map(({ name, status }) => [name, status]));
  }
}

interface Reboot {
  readonly from?: CardImage;
  /** Also cuts the power of the other node. */
  readonly alone?: boolean;
  readonly runMs?: number;
}

function homeFeatures(machine: SimulatedMachine, parts: FeatureParts, pins: PinsFeature): Feature[] {
  const context = parts.meshContext(manifests.rules);
  const ofStores = {
    ownEdits: ownEditsOn(machine),
    confirm: async () => {},
    signatures: signaturesBy(context.evidence),
  };
  const devices = devicesFeature(
    {
      ...parts.meshContext(manifests.devices),
      vault: { seal: String, open: String },
      state: stateOn(machine, manifests.devices, context),
      ...ofStores,
    },
    {
      pins: pins.local,
      sensors,
      machineTime: { bootId: machine.clock.bootId, uptimeMs: () => machine.clock.uptimeMs() },
      rulesStarted: () => rules.started(),
      alarms: () => rules.alarms,
      ruleUses: () => rules.uses(),
    },
  );
  const noJobs = () => Promise.reject(new MeshError("NOT_FOUND", "There are no jobs"));
  const ports = { alerts: noAlerts, jobs: { grant: noJobs, run: noJobs } };
  const rules: RulesFeature = rulesFeature(
    {
      ...context,
      state: stateOn(machine, manifests.rules, context),
      ...ofStores,
    },
    { ...rulesPorts(parts), ...ports, devices: devices.directory, stopsChecked: () => pins.local.owner() },
  );
  const procedures = oldCardProcedures({
    ...context,
    keptCopy: parts.keptCopy,
    auditedCalls: parts.procedures,
    parts: () => [devices, rules].flatMap(({ backupParts = [] }) => backupParts),
  });
  return [devices, rules, { procedures }];
}

const sensors: Sensors = {
  describe: async (source) => ({
    source,
    channels: [{ name: "temperature", type: "gauge", unit: "°C", decimals: 1 }],
    claim: { type: "1-wire", serial: source.serial ?? "" },
    minIntervalSeconds: 1,
  }),
  open: async () => ({ read: async () => ({ temperature: 5 }), close: async () => {} }),
};
