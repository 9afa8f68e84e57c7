// The devices feature alone, on a virtual clock. Its nodes have no pins, so outputs are virtual switches, and tests play the rules.

import type { DeviceAlarm, DeviceDirectory, DeviceState, DeviceUse } from "@pi-controller/device-model";
import { memoryState, TestMesh } from "@pi-controller/feature/testing";
import type { SupervisedOutputs } from "@pi-controller/hardware";
import { simulatedSigner } from "@pi-controller/mesh/simulated";
import { type Access, type Board, MeshError } from "@pi-controller/schema";
import {
  createDevice,
  type Device,
  type DeviceSettings,
  type DeviceUpdate,
  type DeviceValue,
  listDevices,
  reportValues,
  setDevice,
  updateDevice,
} from "../contract/index.ts";
import { type DevicesFeature, devicesFeature } from "../feature.ts";
import { manifest } from "../manifest.ts";
import type { DevicePins, DevicesContext, DevicesPorts, PinOwner } from "../ports.ts";
import { diskWith, MemoryFile } from "./memory-files.ts";
// The virtual clock does not wait for `import()`.
import "../api/cancel.ts";
import "../api/devices-api.ts";
import "../api/move.ts";
import "../api/pending.ts";
import "../kinds/formula.ts";
import "../kinds/script.ts";
import "../local/local-devices.ts";
import "../local/script/input.ts";
import "../local/script/output.ts";
import "../local/press-detector.ts";
import "../local/sources/formula-source.ts";
import "../local/thermostat/pid.ts";
import "../local/thermostat/proportional-law.ts";
import "../problems/other-nodes.ts";
import "../problems/unfinished.ts";
import "../remote/remote-states.ts";
import "../report-urls.ts";
import "../api/report-url-requests.ts";
import "../report-url-recovery.ts";
import "../restoring.ts";
import "../starting-outputs.ts";
import "../snapshots/inheritance.ts";

interface Machine {
  readonly definitionsFile: MemoryFile;
  readonly statesFile: MemoryFile;
  readonly snapshotsFile: MemoryFile;
  readonly appliedChangesFile: MemoryFile;
  readonly reportKeysFile: MemoryFile;
  bootId: string;
}

interface Stop {
  isSet: boolean;
  readonly listeners: Set<() => void>;
}

function noPins(stop: Stop): DevicePins {
  const refuse = (): never => {
    throw new Error("Devices with pins are tested in test/simulation/devices");
  };
  const owner: PinOwner = {
    describe: async () => ({ header: [] }),
    list: async () => [],
    reserve: refuse,
    rename: refuse,
    release: refuse,
    read: refuse,
    write: refuse,
  };
  const outputs: SupervisedOutputs = {
    notes: { inherited: new Map(), set() {} },
    memos: () => new Map(),
    rightsToTake: refuse,
    setTerms: refuse,
    observeTrips: refuse,
    observeHalts(output) {
      const onHalt = (): void => output.onHalt();
      stop.listeners.add(onHalt);
      return () => void stop.listeners.delete(onHalt);
    },
    stopRefusal: () =>
      stop.isSet ? new MeshError("FAILED_PRECONDITION", "An emergency stop is active") : undefined,
  };
  return { owner: async () => owner, outputs: async () => outputs, changes: refuse, observe: () => () => {} };
}

/** Its nodes are called a, b and c. Methods act on a unless they are given another. */
export class DeviceMesh {
  readonly mesh: TestMesh<typeof manifest, { devices: DevicesFeature }> = new TestMesh({
    manifests: [manifest],
    features: (context) => ({
      devices: devicesFeature(
        { ...context, boardOf: () => this.board, state: this.#stateOf(context) },
        this.#portsOf(context.network.self),
      ),
    }),
  });
  readonly alarms = new Map<string, DeviceAlarm[]>();
  readonly ruleUses: DeviceUse[] = [];
  readonly endedGrants = new Set<string>();
  /** By user id: up to when a thief had their access. */
  readonly stolenUntilMs = new Map<string, number>();
  /** The board that every node has published. */
  board: Board | undefined;
  /** How every chip answers. It measures a temperature from -55 to 125 °C. */
  read: () => Promise<Record<string, number>> = async () => ({ temperature: 15 });
  readonly #machines = new Map<string, Machine>();
  readonly #stop: Stop = { isSet: false, listeners: new Set() };
  #ports: Partial<DevicesPorts> = {};

  /** @param devices added to the first node, by name */
  static async start(
    devices: Readonly<Record<string, DeviceSettings>> = {},
    { nodes = 1, ...ports }: Partial<DevicesPorts> & { readonly nodes?: number } = {},
  ): Promise<DeviceMesh> {
    const home = new DeviceMesh();
    home.#ports = ports;
    await home.mesh.add(...["a", "b", "c"].slice(0, nodes));
    for (const [name, settings] of Object.entries(devices)) await home.add(name, settings);
    return home;
  }

  id(node = "a"): string {
    return this.mesh.node(node).id;
  }

  machine(node = "a"): Machine {
    const machine = this.#machines.get(this.id(node)) ?? {
      definitionsFile: new MemoryFile(),
      statesFile: new MemoryFile(),
      snapshotsFile: new MemoryFile(),
      appliedChangesFile: new MemoryFile(),
      reportKeysFile: new MemoryFile(),
      bootId: "first",
    };
    this.#machines.set(this.id(node), machine);
    return machine;
  }

  feature(node = "a"): DevicesFeature {
    return this.mesh.peer(node).features.devices;
  }

  directory(node = "a"): DeviceDirectory {
    return this.feature(node).directory;
  }

  async run(durationMs = 0): Promise<void> {
    await this.mesh.clock.advance(durationMs);
  }

  async add(name: string, settings: DeviceSettings, node = "a"): Promise<Device> {
    const device = await this.mesh.call(
      createDevice,
      { name, node: this.id(node), ...settings },
      { at: node },
    );
    await this.run();
    return device;
  }

  async update(name: string, update: Omit<DeviceUpdate, "name">, user = "ada"): Promise<Device> {
    const device = await this.mesh.call(updateDevice, { name, ...update }, { user });
    await this.run();
    return device;
  }

  async set(name: string, value: DeviceValue, forSeconds?: number): Promise<DeviceState> {
    const state = await this.mesh.call(setDevice, { name, value, forSeconds });
    await this.run();
    return state;
  }

  async report(name: string, value: number): Promise<void> {
    await this.mesh.call(reportValues, { name, values: { value } });
    await this.run();
  }

  async demand(...demand: Parameters<DeviceDirectory["demand"]>): Promise<void> {
    this.directory().demand(...demand);
    await this.run();
  }

  /** Sets or clears an emergency stop of all nodes, and gives outputs time to notice. */
  async setStop(isSet: boolean): Promise<void> {
    this.#stop.isSet = isSet;
    if (isSet) for (const onHalt of this.#stop.listeners) onHalt();
    await this.run(2_000);
  }

  state(name: string): DeviceState {
    return this.directory().stateOf(name);
  }

  async names(): Promise<string[]> {
    return (await this.mesh.call(listDevices, {})).items.map(({ name }) => name);
  }

  eventsOf(what: string): unknown[] {
    return this.mesh.events
      .filter(({ type }) => type.startsWith("devices.") && type.endsWith(what))
      .map(({ data }) => data);
  }

  /** @returns the name of a user who has every right but this one */
  userWithout({ name, resource, verb }: Access): string {
    this.mesh.users.setRights(
      "kim",
      (access) => access.verb !== verb || access.resource !== resource || access.name !== name,
    );
    return "kim";
  }

  /** Kills the peer, and starts it again after some time. */
  async crash(downMs = 0): Promise<void> {
    this.mesh.crash("a");
    await this.run(downMs);
    await this.mesh.start("a");
    await this.run();
  }

  #stateOf(context: Omit<DevicesContext, "names">): DevicesContext["state"] {
    const machine = this.machine(context.network.self);
    return memoryState(
      manifest,
      diskWith({
        "devices.json": machine.definitionsFile,
        "device-states.json": machine.statesFile,
        "snapshots.json": machine.snapshotsFile,
        "device-changes-applied.json": machine.appliedChangesFile,
        "report-keys.json": machine.reportKeysFile,
      }),
      context,
    );
  }

  #portsOf(node: string): DevicesPorts {
    const machine = this.machine(node);
    return {
      pins: noPins(this.#stop),
      machineTime: { bootId: machine.bootId, uptimeMs: () => this.mesh.clock.monotonic() },
      rulesStarted: async () => {},
      userMay: (user, access, atMs) =>
        atMs > (this.stolenUntilMs.get(user) ?? -1) &&
        this.mesh.users.signer(user).requester.refusal(access) === undefined,
      reportUrls: {
        apiUrls: () => ["https://192.0.2.1:8443"],
        isInForce: (id, atMs) => atMs > (this.stolenUntilMs.get(id) ?? 0),
        signer: simulatedSigner(this.id(node)),
      },
      ruleUses: () => this.ruleUses,
      alarms: () => ({ byRule: () => new Map(), byDevice: () => this.alarms, observe: () => () => {} }),
      endGrants: async (name) => void this.endedGrants.add(name),
      sensors: {
        describe: async (source) => ({
          source,
          channels: [{ name: "temperature", type: "gauge", unit: "°C", decimals: 1, min: -55, max: 125 }],
          claim: { type: "1-wire", serial: source.serial ?? "" },
          minIntervalSeconds: 2,
        }),
        open: async () => ({ read: () => this.read(), close: async () => {} }),
      },
      ...this.#ports,
    };
  }
}
