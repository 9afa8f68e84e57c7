// Devices and rules on real pin owners, documents and dispatchers, with simulated boards and a virtual clock.

import { manifests } from "@pi-controller/catalog/manifests";
import type { DeviceDirectory, DeviceState, Sensors } from "@pi-controller/device-model";
import { type DevicesFeature, type DevicesPorts, devicesFeature } from "@pi-controller/devices";
import {
  createDevice,
  type Device,
  type DeviceSettings,
  type DeviceValue,
  getDevice,
  lifting,
  listDevices,
  operating,
  seeing,
  setDevice,
} from "@pi-controller/devices/contract";
import type { BackupPart } from "@pi-controller/feature/backup";
import { isProblem, type Problem } from "@pi-controller/feature/problems";
import { memoryState, TestSignatures } from "@pi-controller/feature/testing";
import {
  contextOf,
  evidence,
  GpioMesh,
  type GpioPeer,
  nodeIdOf,
  reservationsCollection,
} from "@pi-controller/pins/testing";
import { type CallContext, isGone, type ProcedureDefinition } from "@pi-controller/procedures";
import { type RulesFeature, type RulesPorts, rulesFeature } from "@pi-controller/rules";
import { createRule, getRule, type Rule as HomeRule, type RuleInput } from "@pi-controller/rules/contract";
import {
  Emitter,
  type Service,
  seededRandom,
  silentLogger,
  sleep,
  startAll,
  stopAll,
  ulidFactory,
} from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { type Board, MeshError, type Rule, rulesAllow } from "@pi-controller/schema";
import { expect, onTestFinished, vi } from "vitest";
import type * as z from "zod";
// Members import this on first use, which would take real time.
import "../../../packages/features/devices/src/migrations/pending-rename.ts";
import { watchedPins } from "../gpio/watched-pins.ts";
import { GuardedBoard } from "./guarded-board.ts";
import { diskOf, type Machine, newMachine } from "./machine.ts";
import { MemoryBroker } from "./memory-broker.ts";
import { noAlerts } from "./no-alerts.ts";
import { startingAtZero } from "./process-clock.ts";

type Reader = () => Promise<Record<string, number>>;

export class Home {
  readonly clock = new VirtualClock();
  readonly mesh = new GpioMesh({
    clock: this.clock,
    openHardware: (node, clock, open) => {
      const { board } = this;
      if (!this.#isGuarded || node !== nodeIdOf(0)) return open();
      return watchedPins(open(board.guard.connect(clock)), (call) => board.apply(call));
    },
  });
  /** The first node's, in a home that is guarded. */
  readonly board = new GuardedBoard(this.clock);
  readonly broker = new MemoryBroker();
  /** How long devices wait for the pins at each start. */
  pinsDelayMs = 0;
  /** For the nodes that start from now on. */
  caughtUp = Promise.resolve();
  /** When their pins have looked for an emergency stop. By default, that is `caughtUp`. */
  stopsChecked: Promise<void> | undefined;
  readonly events: { readonly type: string; readonly data: unknown }[] = [];
  readonly endedGrants = new Set<string>();
  /** How each sensor answers, by its 1-Wire id. Others read 20 °C. */
  readonly readers = new Map<string, Reader>();
  /** The 1-Wire ids of the sensors whose drivers were unbound. */
  readonly unbound: string[] = [];
  /** Stands in for the jobs feature on all nodes. */
  commands: DevicesPorts["commands"];
  /** What the nodes have published about their boards. Without it, any device may have any pin. */
  knownBoard: Board | undefined;
  timeZone: string | undefined;
  isClockSet = true;
  /** See `DevicesPorts.lastRanAtMs`. */
  lastRanAtMs: number | undefined;
  readonly #timeConfirmed = new Emitter<void>((error) => this.#errors.push(error));
  readonly #features = new Map<number, { readonly devices: DevicesFeature; readonly rules: RulesFeature }>();
  readonly #removed = new Set<string>();
  readonly #removedUsers = new Set<string>();
  readonly #trust = new Emitter<void>((error) => this.#errors.push(error));
  readonly #machines = new Map<number, Machine>();
  readonly #newId = ulidFactory({ clock: this.clock, random: seededRandom(1) });
  readonly #errors: unknown[] = [];
  #isGuarded = false;

  static async start(nodes = 1, { isConnected = true, isGuarded = false } = {}): Promise<Home> {
    const home = new Home();
    home.#isGuarded = isGuarded;
    onTestFinished(() => home.#dispose());
    for (let index = 0; index < nodes; index++) await home.begin(index);
    if (isConnected) await home.mesh.connectAll();
    return home;
  }

  machine(index = 0): Machine {
    const machine = this.#machines.get(index) ?? newMachine();
    this.#machines.set(index, machine);
    return machine;
  }

  feature(index = 0): DevicesFeature {
    const feature = this.#features.get(index)?.devices;
    if (feature === undefined) throw new Error(`Node ${index} is not running`);
    return feature;
  }

  rules(index = 0): RulesFeature {
    const feature = this.#features.get(index)?.rules;
    if (feature === undefined) throw new Error(`Node ${index} is not running`);
    return feature;
  }

  backupPart(name: "devices" | "outputs" | "rules", index = 0): Required<BackupPart> {
    const feature = this.#features.get(index)?.[name === "rules" ? name : "devices"];
    return feature?.backupParts?.find((part) => part.name === name) as Required<BackupPart>;
  }

  directory(index = 0): DeviceDirectory {
    return this.feature(index).directory;
  }

  pins(index = 0): GpioPeer["simulation"]["pins"] {
    return this.mesh.peer(index).simulation.pins;
  }

  async begin(index = 0): Promise<void> {
    const peer = await this.mesh.begin(index);
    if (index === 0) for (const line of this.board.closed) peer.simulation.pins.set(line, "low");
    // The pins have started with those contacts open, so the devices must not read them within the debounce time.
    if (index === 0 && !this.#isGuarded && this.board.closed.size > 0) await this.run(100);
    const features = this.#createFeatures(peer, this.machine(index));
    peer.parts.dispatcher.add(Object.values(features).flatMap(({ procedures = [] }) => procedures));
    this.#features.set(index, features);
    await this.finish(startAll(this.#servicesOf(index), new AbortController().signal));
    await this.run(100);
  }

  /** @param options.comesBack it is a planned restart */
  async end(index = 0, { comesBack = false } = {}): Promise<void> {
    if (this.#isGuarded) this.mesh.peer(index).parts.pins.beforeStop({ comesBack });
    for (const feature of Object.values(this.#features.get(index) ?? {})) feature.beforeStop?.({ comesBack });
    await this.finish(stopAll(this.#servicesOf(index)));
    this.#features.delete(index);
    await this.mesh.end(index, { comesBack });
  }

  kill(index = 0): void {
    this.#features.delete(index);
    this.mesh.kill(index);
    if (index === 0) this.board.guard.losePeer();
  }

  /** A planned restart of the first node. */
  async restart(downMs = 10_000): Promise<void> {
    await this.end(0, { comesBack: true });
    await this.run(downMs);
    await this.begin();
  }

  /** Takes the first node down while something happens, and boots it again. For a home that is not guarded. */
  async reboot(meanwhile?: () => Promise<void>, how: "power cut" | "shutdown" = "power cut"): Promise<void> {
    if (how === "shutdown") await this.end();
    else this.kill();
    await meanwhile?.();
    this.machine().bootId = this.#newId();
    await this.begin();
  }

  /** Freezes the first node's process for some time. */
  async hang(durationMs: number): Promise<void> {
    this.mesh.hub.pause(nodeIdOf(0));
    await this.run(durationMs);
    this.mesh.hub.resume(nodeIdOf(0));
  }

  /** Moves a contact of the first node, even while no peer runs there. */
  async setContact(line: number, state: "open" | "closed"): Promise<void> {
    if (state === "closed") this.board.closed.add(line);
    else this.board.closed.delete(line);
    if (this.#features.has(0)) this.pins().set(line, state === "closed" ? "low" : null);
    await this.run(100);
  }

  confirmTime(): void {
    this.isClockSet = true;
    this.#timeConfirmed.emit();
  }

  /** Kills the first node, and starts it again after some time. */
  async crash(downMs = 0): Promise<void> {
    this.kill();
    await this.run(downMs);
    await this.begin();
  }

  run(durationMs: number): Promise<void> {
    return this.mesh.run(durationMs);
  }

  /** Waits for work that takes virtual time, imports code, or both. */
  async finish<T>(work: Promise<T>): Promise<T> {
    const progress = { isDone: false };
    const markDone = () => Object.assign(progress, { isDone: true });
    work.then(markDone, markDone);
    await this.until(() => progress.isDone);
    return work;
  }

  /** No virtual time passes during an import, so that a slow machine cannot cause a timeout. */
  async until(holds: () => boolean): Promise<void> {
    for (let waitedMs = 0; !holds(); waitedMs += 5) {
      if (waitedMs > 60_000) throw new Error("The condition does not hold after a minute");
      await vi.dynamicImportSettled();
      await this.run(5);
    }
  }

  call<Input extends z.ZodObject, Output extends z.ZodType>(
    definition: ProcedureDefinition<Input, Output>,
    input: z.input<Input>,
    { at = 0, context = contextOf() }: { readonly at?: number; readonly context?: CallContext } = {},
  ): Promise<z.output<Output>> {
    return this.finish(this.mesh.peer(at).procedures.call(definition, input, context));
  }

  add(name: string, settings: DeviceSettings, index = 0): Promise<Device> {
    return this.call(createDevice, { name, node: nodeIdOf(index), ...settings }, { at: index });
  }

  set(name: string, value: DeviceValue, forSeconds?: number): Promise<DeviceState> {
    return this.call(setDevice, { name, value, forSeconds });
  }

  async state(name: string): Promise<DeviceState> {
    return (await this.call(getDevice, { name })).state;
  }

  addRule(name: string, rule: Omit<RuleInput, "name">, user = "ada"): Promise<HomeRule> {
    return this.call(createRule, { name, ...rule }, { context: contextOf(user) });
  }

  rule(name: string): Promise<HomeRule> {
    return this.call(getRule, { name });
  }

  /** Suspends the rules that this user has saved. */
  removeAsStolen(name: string): void {
    this.#removedUsers.add(name);
    this.#trust.emit();
  }

  removeNode(index: number): void {
    this.#removed.add(nodeIdOf(index));
    this.#trust.emit();
  }

  restoreUser(name: string): void {
    this.#removedUsers.delete(name);
    this.#trust.emit();
  }

  /** Sets what the sensors without a 1-Wire id read. */
  setTemperature(temperature: number | "unplugged"): void {
    this.readers.set("", temperature === "unplugged" ? unplugged : async () => ({ temperature }));
  }

  /** Records each change of a device's value from now on, as in "pump 1". */
  recordSwitching(): string[] {
    const changes: string[] = [];
    const last = new Map(
      this.directory()
        .list()
        .map(({ name }) => [name, this.directory().stateOf(name).values["on"]]),
    );
    this.directory().watchLocal((name, { values: { on } }) => {
      if (on !== undefined && on !== last.get(name)) changes.push(`${name} ${on}`);
      last.set(name, on);
    });
    return changes;
  }

  async names(at = 0): Promise<string[]> {
    return (await this.call(listDevices, {}, { at })).items.map(({ name }) => name);
  }

  /** What the pins, devices and rules of a node find wrong. */
  async problems(index = 0): Promise<Problem[]> {
    const { devices, rules } = this.#features.get(index) ?? {};
    const sources = [this.mesh.peer(index).problems, devices?.problems, rules?.problems];
    const findings = sources.map(async (source) => [
      ...(source?.current?.() ?? []),
      ...((await source?.onRequest?.()) ?? []),
    ]);
    return (await this.finish(Promise.all(findings))).flat().filter(isProblem);
  }

  /** Returns the errors that were logged, which then no longer fail the test. */
  takeErrors(): unknown[] {
    return this.#errors.splice(0);
  }

  eventsOf(what: string): unknown[] {
    return this.events.filter(({ type }) => type === `devices.device.${what}`).map(({ data }) => data);
  }

  #servicesOf(index: number): Service[] {
    const features = Object.values(this.#features.get(index) ?? {});
    return [
      ...features.flatMap(({ storageServices = [] }) => storageServices),
      ...features.flatMap(({ services = [] }) => services),
    ];
  }

  #createFeatures(
    { documents, parts }: GpioPeer,
    machine: Machine,
  ): { devices: DevicesFeature; rules: RulesFeature } {
    const { dispatcher, network, pins } = parts;
    const nodes = { ...parts.nodes, all: () => parts.nodes.all().filter((id) => !this.#removed.has(id)) };
    const clock = startingAtZero(parts.clock);
    const pinsReady = this.pinsDelayMs === 0 ? undefined : sleep(clock, this.pinsDelayMs);
    const context = {
      boardOf: () => this.knownBoard,
      calls: dispatcher,
      caughtUp: this.caughtUp,
      clock,
      documents,
      events: { emit: (type: string, { data }: { data: unknown }) => void this.events.push({ type, data }) },
      logger: { ...silentLogger, error: (fields: object) => void this.#errors.push(fields) },
      membership: nodes,
      network,
      newId: this.#newId,
      now: () => this.clock.now() + machine.clockErrorMs,
      random: seededRandom(1),
      roster: { lastMetrics: () => ({}) as never, observe: () => () => {} },
      timeZone: () => this.timeZone,
      location: () => undefined,
      vault: { seal: String, open: String },
      signatures: new TestSignatures().forNode(),
      trust: {
        view: {},
        clock: {
          isKnown: () => this.isClockSet,
          observe: (listener: () => void) => this.#timeConfirmed.on(listener),
        },
        observe: (listener: () => void) => this.#trust.on(listener),
      },
    };
    const disk = diskOf(machine);
    const ofStores = {
      nodes: {
        self: network.self,
        all: () => nodes.all(),
        nameOf: (node: string) => nodes.nameOf(node),
        isAlive: (node: string) => !isGone(nodes, node),
      },
      // The store uses only `view` and `observe`.
      trust: context.trust as never,
      ownEdits: machine.ownEdits,
      confirm: async () => {},
    };
    const devicesContext = {
      ...context,
      ...ofStores,
      evidence,
      state: memoryState(manifests.devices, disk, context),
    };
    const devices = devicesFeature(devicesContext, {
      broker: async () => this.broker.portFor(clock),
      commands: () => this.commands?.() ?? Promise.reject(new MeshError("UNAVAILABLE", "There are no jobs")),
      editBootLevels: (edit) =>
        machine.bootLevelsFile.write(JSON.stringify(edit(JSON.parse(machine.bootLevelsFile.text ?? "[]")))),
      lastRanAtMs: this.lastRanAtMs,
      reservationsOf: (node) => documents.node(node).collection(reservationsCollection).all(),
      rules: {
        blocks: (removedNode) => rules.blocks(removedNode),
        references: () => rules.references(),
        follow: (...change) => rules.follow(...change),
        catchUp: () => rules.catchUp(),
      },
      rulesStarted: () => rules.started(),
      alarms: () => rules.alarms,
      endGrants: async (name) => void this.endedGrants.add(`devices/${name}`),
      ruleUses: () => rules.uses(),
      machineTime: { bootId: machine.bootId, uptimeMs: () => this.clock.monotonic() },
      pins: {
        owner: async () => pinsReady?.then(() => pins.owner) ?? pins.owner,
        outputs: async () => pins.outputs,
        changes: () => pins.changes,
        observe: (listener) => documents.own.collection(reservationsCollection).observe(listener),
      },
      sensors: this.#sensors(),
    });
    const recallIntent = (signature: string) => {
      const recalled = evidence.recallIntent(signature);
      return this.#removedUsers.has(recalled.signer?.userName ?? "")
        ? { ...recalled, signer: undefined }
        : recalled;
    };
    const rules: RulesFeature = rulesFeature(
      {
        ...context,
        ...ofStores,
        state: memoryState(manifests.rules, disk, context),
        evidence: { ...evidence, recallIntent },
        observePlace: () => () => {},
      },
      { ...this.#rulesPorts(), devices: devices.directory, isLeaving: devices.isLeaving },
    );
    return { devices, rules };
  }

  #rulesPorts(): Omit<RulesPorts, "devices"> {
    const noJobs = () => Promise.reject(new MeshError("NOT_FOUND", "There are no jobs"));
    return {
      alerts: { ...noAlerts, send: async (data) => void this.events.push({ type: "alert", data }) },
      endGrants: async (kind, name) => void this.endedGrants.add(`${kind}/${name}`),
      jobs: { grant: noJobs, run: noJobs },
      stopsChecked: () => this.stopsChecked ?? this.caughtUp,
      eventLog: { types: () => [], observe: () => () => {} },
      rights: {
        seeing,
        operating,
        lifting,
        runningJobs: { verb: "create", resource: "job-execution" },
        sendingAlerts: { verb: "create", resource: "alert-messages" },
      },
    };
  }

  #sensors(): Sensors {
    const open: string[] = [];
    return {
      describe: async (source) => ({
        source,
        channels: [{ name: "temperature", type: "gauge", unit: "°C", decimals: 1 }],
        claim:
          source.serial === undefined
            ? { type: "i2c", bus: 1, address: source.address ?? 0x76 }
            : { type: "1-wire", serial: source.serial },
        minIntervalSeconds: 2,
      }),
      open: async ({ serial = "" }) => {
        open.push(serial);
        return {
          read: async () => this.readers.get(serial)?.() ?? { temperature: 20 },
          close: async () => {
            open.splice(open.indexOf(serial), 1);
            if (!open.includes(serial)) this.unbound.push(serial);
          },
        };
      },
    };
  }

  async #dispose(): Promise<void> {
    for (const index of [...this.#features.keys()]) await this.end(index);
    expect(this.#errors).toEqual([]);
  }
}

/** A user who has only these rules, for calls that stay on one node. */
export function userWith(rules: readonly Rule[]): CallContext {
  const refusal: CallContext["requester"]["refusal"] = (access) =>
    rulesAllow(rules, access) ? undefined : "Refused";
  return contextOf("kim", { requester: { userName: "kim", userId: "user-kim", refusal } });
}

export function unplugged(): Promise<never> {
  return Promise.reject(new MeshError("UNAVAILABLE", "Check its wires"));
}
