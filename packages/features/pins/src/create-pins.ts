import type { Documents } from "@pi-controller/document";
import type { MetricsCollector } from "@pi-controller/feature/metrics";
import {
  type HardwareEventType,
  type Machine,
  nextAlarms,
  noAlarms,
  type PinHardware,
} from "@pi-controller/hardware";
import type { Implementation } from "@pi-controller/procedures";
import type { Service, UnsyncedPage } from "@pi-controller/runtime";
import type { Board } from "@pi-controller/schema";
import { type PinBackups, pinBackups } from "./backup/pin-backups.ts";
import { reservationsIn } from "./collections.ts";
import { gpioUseCases } from "./mesh/gpio-use-cases.ts";
import { ownerProcedures } from "./mesh/owner-procedures.ts";
import type { GpioUseCaseComponents } from "./mesh/ports.ts";
import { pinMetrics } from "./metrics.ts";
import type { AlarmKind, MachineTime, PinOwnerComponents } from "./owner/components.ts";
import { createPinOwner } from "./owner/create-pin-owner.ts";
import { OwnPins } from "./owner/own-pins.ts";
import { StoredAtStart } from "./owner/records/sealing.ts";
import { catchUpWithMesh, type MeshCatchUpComponents } from "./owner/restoring/mesh-catch-up.ts";
import { pinProcedures } from "./procedures.ts";
import { AgreedSettings, type AgreedSettingsComponents } from "./settings/agreed-settings.ts";
import type { GpioUseCases } from "./use-cases.ts";

/** What pins need of the machine that they are at. */
export interface PinMachine {
  /** What drives the pins of such a board; not started. */
  readonly openHardware: (board: Board) => PinHardware;
  /** For renewed ends of leases, and emergency stops. */
  readonly leasePage: UnsyncedPage;
  /** As `Machine.sample`. */
  readonly measure: Machine["sample"];
  readonly time: MachineTime;
}

export interface PinsComponents
  extends Pick<PinOwnerComponents, "knowsUser" | "events" | "seal" | "random">,
    Pick<AgreedSettingsComponents, "evidence" | "signer" | "isMember">,
    Pick<GpioUseCaseComponents, "procedures" | "network" | "nodes" | "now" | "clock" | "logger"> {
  readonly machine: PinMachine;
  readonly board: () => Promise<Board>;
  readonly documents: Pick<Documents, "mesh" | "node" | "own" | "wasLost"> &
    MeshCatchUpComponents["documents"];
}

export interface MemberPins
  extends PinBackups,
    Pick<OwnPins, "expectRestart" | "pause" | "resume" | "suspend"> {
  /** For what this peer does by itself; all others ask for the procedures. */
  readonly useCases: GpioUseCases;
  /** This node's, in process. */
  readonly own: Pick<OwnPins, "changes" | "owner">;
  readonly procedures: readonly Implementation[];
  readonly metrics: MetricsCollector;
  /** Reads what the disk says of the pins: after the documents were opened, and before the network starts. */
  readonly disk: Service;
  readonly service: Service;
  /** Counts the pins and bus devices of this node that are reserved now. */
  countReserved(): number;
  /** Has the pins react to what the board suffers from. */
  onHardwareEvent(type: HardwareEventType): void;
  /** What outputs are stopped for since before the start, or since it: the end of that ends the stop. */
  alarmsBefore(): Promise<readonly ("hot" | "lowVoltage")[]>;
}

/**
 * Puts together the pins of this node and the way to those of all others. Starts nothing.
 *
 * @param options.bootEpoch grows with each start of this peer
 */
export function createPins(components: PinsComponents, options: { readonly bootEpoch: number }): MemberPins {
  const { clock, documents, logger, machine, nodes, seal } = components;
  const { mesh, own } = documents;
  const { self } = components.network;
  const others = () => nodes.all().filter((id) => id !== self);
  const stored = new StoredAtStart({ own, seal });
  const settings = new AgreedSettings(
    { ...components, mesh, own, otherDocuments: () => others().map((id) => documents.node(id)) },
    { self },
  );
  const pins = new OwnPins({
    logger,
    async open() {
      const hardware = machine.openHardware(await components.board());
      const service = createPinOwner(
        {
          ...components,
          hardware,
          own,
          stored,
          wasLost: () => documents.wasLost,
          mesh,
          settings,
          otherNodes: () => others().map((id) => ({ node: id, document: documents.node(id) })),
          machineTime: machine.time,
          alarms: async () =>
            nextAlarms(noAlarms, await machine.measure(), 0).events.map(({ type }) => alarms[type].kind),
          catchUp: (withinMs, signal) =>
            catchUpWithMesh({ clock, documents, otherMembers: others }, withinMs, signal),
          leasePage: machine.leasePage,
          trustedNow: () => components.now(),
        },
        { node: self, bootEpoch: options.bootEpoch },
      );
      return { hardware, service };
    },
  });
  const useCases = gpioUseCases({ ...components, feed: pins.changes, settings });
  return {
    ...pinBackups({ ...components, useCases }),
    useCases,
    own: pins,
    metrics: pinMetrics,
    procedures: [
      ...ownerProcedures(
        () => pins.owner(),
        () => pins.ownerToStop(),
      ),
      ...pinProcedures(useCases),
    ],
    disk: {
      name: "pins on disk",
      async start() {
        stored.read();
        await settings.start();
      },
      stop: () => settings.stop(),
    },
    service: pins,
    suspend: (reason) => pins.suspend(reason),
    countReserved: () => reservationsIn(own, self).filter(({ state }) => state === "granted").length,
    pause: (reason) => pins.pause(reason),
    resume: () => pins.resume(),
    expectRestart: () => pins.expectRestart(),
    onHardwareEvent(type) {
      const alarm = alarms[type];
      if (alarm !== undefined) pins.onAlarm(alarm.kind, alarm.on);
    },
    alarmsBefore: async () =>
      (await pins.stoppedFor()).map((kind) => (kind === "under-voltage" ? "lowVoltage" : "hot")),
  };
}

const alarms: Readonly<Record<HardwareEventType, { readonly kind: AlarmKind; readonly on: boolean }>> = {
  "hardware.voltage.low": { kind: "under-voltage", on: true },
  "hardware.voltage.normal": { kind: "under-voltage", on: false },
  "hardware.temperature.high": { kind: "over-temperature", on: true },
  "hardware.temperature.normal": { kind: "over-temperature", on: false },
};
