import { join } from "node:path";
import { manifests } from "@pi-controller/catalog/manifests";
import {
  hardwareMonitor,
  type Machine,
  openPinHardware,
  type TestableGuard,
  type WearWatch,
  wearWatch,
} from "@pi-controller/hardware";
import type { PinMachine } from "@pi-controller/pins";
import { expanderActions } from "@pi-controller/pins/root";
import type { Service } from "@pi-controller/runtime";
import type { Board, NodeId } from "@pi-controller/schema";
import { publishIntervalMs } from "@pi-controller/telemetry";
import type { Config } from "../config/config.ts";
import type { Component, PeerContext } from "../context.ts";
import { createMachine } from "../machine/board.ts";
import { createHost, type OwnHost } from "../machine/host.ts";
import { machineTime } from "../machine/machine-time.ts";
import { saveBootEpoch } from "../storage/boot-epoch.ts";
import type { SpillFiles } from "../storage/spill-files.ts";
import type { StartNote } from "../storage/start-note.ts";
import type { Card } from "./card-guard.ts";
import type { MemberCore } from "./core.ts";

/** The publishing interval of the smallest mesh; see the metrics budget in the telemetry package. */
const MEASURE_INTERVAL_MS = publishIntervalMs(1);
/** File in the data directory that holds the pin levels of a simulated board. */
const SIMULATION_FILE = "simulated-pins";

/** The machine that a member runs on, real or simulated. */
export interface Hardware {
  readonly machine: Machine;
  readonly machineServices: readonly Service[];
  /** Detects the board on the first call, and caches the result. */
  readonly board: () => Promise<Board>;
  readonly card: Card;
  readonly host: OwnHost;
  readonly pinMachine: PinMachine;
  readonly testGuard: TestableGuard["test"];
}

/** Selects the machine, root helper and pin drivers that the configuration asks for. Opens no devices. */
export async function createHardware(
  config: Config,
  context: PeerContext,
  { cardNote, spillFiles }: { readonly cardNote: StartNote; readonly spillFiles: SpillFiles },
): Promise<Hardware> {
  const { component, env } = context;
  const { machine, services: machineServices } = createMachine(component("hardware"), config);
  let detected: Promise<Board> | undefined;
  const board = () => (detected ??= machine.detect());
  const host = await createHost({ ...component("hardware"), board, env }, config);
  const card = { ...cardNote, serial: await machine.diskSerial(config.dataDir) };
  let guard: TestableGuard | undefined;
  const connectGuard = () => (guard = context.connectGuard());
  return {
    machine,
    machineServices,
    board,
    card,
    host,
    pinMachine: createPinMachine(config, { connectGuard, host, machine, spillFiles }, context),
    testGuard: async () => guard?.test(),
  };
}

interface PinMachineComponents extends Pick<Hardware, "host" | "machine"> {
  readonly connectGuard: () => TestableGuard;
  readonly spillFiles: SpillFiles;
}

function createPinMachine(
  config: Config,
  { connectGuard, host, machine, spillFiles }: PinMachineComponents,
  { component, platform }: PeerContext,
): PinMachine {
  const components = {
    ...component("gpio"),
    binder: host.rootClient(expanderActions),
  };
  return {
    openHardware: (board) =>
      openPinHardware({ ...components, guard: connectGuard() }, board, {
        driver: config.gpioDriver,
        chip: config.gpioChip,
        pigpiodAddress: config.pigpiod,
        simulationFile: join(config.dataDir, SIMULATION_FILE),
      }),
    leasePage: spillFiles.page(manifests.pins.stateFiles.leases.name),
    saveBootEpoch: (epoch) => saveBootEpoch(config.dataDir, epoch),
    time: platform?.time ?? machineTime(),
    measure: () => machine.sample(),
  };
}

export interface MonitorComponents {
  readonly component: Component;
  readonly machine: Machine;
  /** Called only after the member is assembled. */
  readonly core: () => Pick<MemberCore, "alarmsBefore" | "events" | "onHardwareEvent" | "onMetricsSample">;
}

export interface Monitors {
  readonly metrics: Service;
  readonly wear: WearWatch;
}

/** Creates the services that measure the machine, and publish its metrics and alarms. */
export function createMonitors({ component, core, machine }: MonitorComponents, self: NodeId): Monitors {
  const metrics = hardwareMonitor(
    {
      ...component("hardware"),
      machine,
      publish: (sample) => core().onMetricsSample(sample),
      emit: (type, data) => core().onHardwareEvent(type, data),
    },
    { intervalMs: () => MEASURE_INTERVAL_MS, alarmsBefore: () => core().alarmsBefore() },
  );
  const wear = wearWatch({
    ...component("hardware"),
    machine,
    emit: (data) => core().events.emit("storage.wear.high", { node: self, data }),
  });
  return { metrics, wear };
}
