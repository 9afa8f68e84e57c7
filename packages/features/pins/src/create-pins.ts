import type { Documents, MeshCatchUpComponents } from "@pi-controller/document";
import type { SignedRecordSource } from "@pi-controller/feature";
import type { ConflictSource, DeletionSource } from "@pi-controller/feature/conflicts";
import type { MetricsCollector } from "@pi-controller/feature/metrics";
import type { NewerCopy, OldCardPart } from "@pi-controller/feature/old-card";
import type { ProblemSource } from "@pi-controller/feature/problems";
import type { ResourceContext } from "@pi-controller/feature/resources";
import {
  type HardwareEventType,
  type Machine,
  nextAlarms,
  noAlarms,
  type PinHardware,
} from "@pi-controller/hardware";
import { type Implementation, within } from "@pi-controller/procedures";
import type { Service, UnsyncedPage } from "@pi-controller/runtime";
import type { Board, NodeId } from "@pi-controller/schema";
import { type PinBackups, pinBackups, settingsPart } from "./backup/pin-backups.ts";
import { reservationsCollection, reservationsIn, stopsCollection } from "./collections.ts";
import { PinLimits } from "./limits/pin-limits.ts";
import { channelProcedure } from "./mesh/channel-requests.ts";
import { gpioUseCases } from "./mesh/gpio-use-cases.ts";
import { KnownStops, type KnownStopsComponents } from "./mesh/known-stops.ts";
import { ownerProcedures, pinStatesProcedure } from "./mesh/owner-procedures.ts";
import type { GpioUseCaseComponents } from "./mesh/ports.ts";
import type { ReservationNames } from "./mesh/reservation-names.ts";
import { type StopCheck, stopCheck } from "./mesh/stop-check.ts";
import { StopConfirmations, type StopConfirmationsComponents } from "./mesh/stop-confirmations.ts";
import { collectPinMetrics, pinMetrics } from "./metrics.ts";
import type { AlarmKind, MachineTime, PinOwnerComponents } from "./owner/components.ts";
import { createPinOwner } from "./owner/create-pin-owner.ts";
import { OwnPins } from "./owner/own-pins.ts";
import type { OwnerService } from "./owner/owner-service.ts";
import { StoredAtStart } from "./owner/records/sealing.ts";
import { pinProcedures } from "./procedures.ts";
import { AgreedSettings, type AgreedSettingsComponents } from "./settings/agreed-settings.ts";
import type { GpioUseCases } from "./use-cases.ts";

/** The pin feature's dependencies on the machine. */
export interface PinMachine {
  /** Creates the drivers for a board, without starting them. */
  readonly openHardware: (board: Board) => PinHardware;
  /** Stores renewed lease deadlines and emergency stops. */
  readonly leasePage: UnsyncedPage;
  readonly saveBootEpoch: PinOwnerComponents["saveBootEpoch"];
  /** As `Machine.sample`. */
  readonly measure: Machine["sample"];
  readonly time: MachineTime;
}

export interface PinsComponents
  extends Pick<
      PinOwnerComponents,
      "evidence" | "knowsUser" | "events" | "onStopsChanged" | "overlays" | "seal" | "random" | "thefts"
    >,
    Pick<AgreedSettingsComponents, "calls" | "signatures" | "signer" | "isMember" | "trust">,
    Pick<GpioUseCaseComponents, "procedures" | "nodes" | "now" | "clock" | "logger"> {
  readonly resourceContext: ResourceContext;
  /** Gives the present name of a device, whose reservations have its id. */
  readonly nameOfDevice?: ((id: string) => string) | undefined;
  readonly machine: PinMachine;
  readonly network: StopConfirmationsComponents["network"] & MeshCatchUpComponents["network"];
  /** See `MeshContext.isCardChanged`. */
  readonly isCardChanged: boolean;
  readonly board: () => Promise<Board>;
  readonly documents: Pick<Documents, "mesh" | "node" | "own">;
  readonly documentSync: Pick<Documents, "staggerBroadcasts" | "wasLost"> &
    MeshCatchUpComponents["documents"];
}

export interface MemberPins
  extends PinBackups,
    Pick<StopCheck, "waitReason">,
    Pick<OwnPins, "beforeStop" | "pause" | "resume" | "suspend"> {
  /** For this peer's own use; everyone else calls the procedures. */
  readonly useCases: GpioUseCases;
  readonly reservationsNamed: ReservationNames["find"];
  /** This node's pins, in process. */
  readonly own: Pick<OwnPins, "changes" | "outputs" | "owner">;
  readonly procedures: readonly Implementation[];
  readonly metrics: MetricsCollector;
  readonly problems: ProblemSource;
  readonly oldCardPart: OldCardPart;
  readonly signedRecords: readonly SignedRecordSource[];
  readonly conflicts: ConflictSource;
  readonly deletions: DeletionSource;
  readonly resources: ReturnType<PinLimits["feature"]>["resources"];
  /** Reads the stored reservations and settings, before the network can change the documents. */
  readonly storageServices: readonly Service[];
  /** Drives the valid reservations again, and makes the expired ones safe. */
  readonly safetyServices: readonly Service[];
  /** Counts the pins and bus devices of this node that are reserved now. */
  countReserved(): number;
  /** Applies the policy for a hardware alarm to the outputs. */
  onHardwareEvent(type: HardwareEventType): void;
  /** The alarms for which outputs are stopped. The stop ends when they do. */
  alarmsBefore(): Promise<readonly ("hot" | "lowVoltage")[]>;
}

/**
 * Assembles this node's pins and the access to those of all others. Starts nothing.
 *
 * @param options.bootEpoch grows with each start of this peer
 */
export function createPins(components: PinsComponents, options: { readonly bootEpoch: number }): MemberPins {
  const { clock, documents, documentSync, logger, machine, nodes, seal } = components;
  const { mesh, own } = documents;
  const { self } = components.network;
  const others = () => nodes.all().filter((id) => id !== self);
  const stored = new StoredAtStart({ own, seal });
  const settings = agreedSettings(components, others);
  const pinLimits = new PinLimits(components.resourceContext, () => settings.formerLimits());
  const limits = pinLimits.feature();
  const check = stopCheck({ ...components, documents: documentSync, otherMembers: others });
  let service: OwnerService | undefined;
  let newerCopy: NewerCopy | undefined;
  const pins = new OwnPins({
    logger,
    async open() {
      const hardware = machine.openHardware(await components.board());
      service = createPinOwner(
        {
          ...components,
          hardware,
          own,
          stored,
          wasLost: () => documentSync.wasLost,
          mesh,
          settings,
          pinLimits,
          otherNodes: () => others().map((id) => ({ node: id, document: documents.node(id) })),
          machineTime: machine.time,
          alarms: () => measureAlarms(machine),
          catchUp: (limits, signal) => check.run(limits, signal),
          checkCard: () => ({
            isUnconfirmedCopy: components.isCardChanged && documentSync.syncedPeers.size === 0,
            newerCopy,
          }),
          leasePage: machine.leasePage,
          saveBootEpoch: machine.saveBootEpoch,
          trustedNow: () => components.now(),
        },
        { node: self, bootEpoch: options.bootEpoch },
      );
      return { hardware, service };
    },
  });
  const shared = { ...components, settings, ...stopsOf(() => service) };
  const confirmations = stopConfirmations(shared, pins);
  const useCases = gpioUseCases({ ...shared, confirmations, feed: pins.changes });
  const backups = pinBackups({ ...components, pinLimits, settings, useCases });
  return {
    ...backups,
    backupParts: [settingsPart(limits.backupParts ?? []), ...backups.backupParts],
    useCases,
    reservationsNamed: useCases.find,
    own: pins,
    waitReason: () => check.waitReason(),
    metrics: metricsCollector(shared, pins),
    problems: {
      onRequest: async () => (await import("./problems.ts")).pinProblems({ ...shared, pins }),
    },
    resources: limits.resources,
    signedRecords: [asOneKind(settings.records, limits.signedRecords)],
    conflicts: async () => (await limits.conflicts?.()) ?? [],
    deletions: async (requester) => limits.deletions?.(requester) ?? [],
    oldCardPart: {
      name: "pins",
      collections: [reservationsCollection, stopsCollection],
      applyNewerCopy(copy) {
        newerCopy = copy;
        return pins.settleOldCard(copy);
      },
      applyChangedCard: () => pins.settleOldCard(),
    },
    procedures: [
      ...ownerProcedures(
        () => pins.owner(),
        () => pins.ownerToStop(),
        useCases.turnsOff,
      ),
      pinStatesProcedure({ clock, feed: pins.changes, owner: () => pins.owner() }),
      channelProcedure(() => pins.owner(), clock),
      ...pinProcedures(useCases),
      ...(limits.procedures ?? []),
    ],
    storageServices: [onDisk(stored, settings), ...(limits.storageServices ?? [])],
    safetyServices: [pins, confirmations],
    suspend: (reason) => pins.suspend(reason),
    countReserved: () => reservationsIn(own, self).filter(({ state }) => state === "granted").length,
    pause: (reason) => pins.pause(reason),
    resume: () => pins.resume(),
    beforeStop: (stop) => pins.beforeStop(stop),
    onHardwareEvent(type) {
      const alarm = alarms[type];
      if (alarm !== undefined) pins.onAlarm(alarm.kind, alarm.on);
    },
    alarmsBefore: async () => (await pins.stoppedFor()).map((kind) => ALARM_NAMES[kind]),
  };
}

function onDisk(stored: StoredAtStart, settings: AgreedSettings): Service {
  return {
    name: "pins on disk",
    async start() {
      stored.read();
      await settings.start();
    },
    stop: () => settings.stop(),
  };
}

/** Users know stops, quotas and the policy as one kind of signed record. */
function asOneKind(
  first: SignedRecordSource,
  others: readonly SignedRecordSource[] = [],
): SignedRecordSource {
  const list = async () => (await Promise.all([first, ...others].map((source) => source.list()))).flat();
  return { kind: first.kind, list };
}

/** After a boot, the owner may wait minutes for the network before it answers. */
const OWNER_WITHIN_MS = 1_000;

function metricsCollector(
  components: KnownStopsComponents & Pick<PinsComponents, "clock" | "documents" | "nameOfDevice">,
  pins: Pick<OwnPins, "owner">,
): MetricsCollector {
  const { clock, documents, nameOfDevice, network } = components;
  return async (scrape) => {
    const stops = new KnownStops(components);
    const isStopped = stops.ofMesh().length + stops.ofNode(network.self).length > 0;
    const isNeeded = scrape.wants(pinMetrics.level) && reservationsIn(documents.own, network.self).length > 0;
    const owner = isNeeded
      ? await within(clock, OWNER_WITHIN_MS, "Opening the pins", pins.owner())
      : undefined;
    const reservations = (await owner?.list(undefined, scrape.call)) ?? [];
    return collectPinMetrics({ reservations, isStopped, nameOfDevice }, scrape);
  };
}

const ALARM_NAMES = { "under-voltage": "lowVoltage", "over-temperature": "hot" } as const;

const alarms: Readonly<Record<HardwareEventType, { readonly kind: AlarmKind; readonly on: boolean }>> = {
  "hardware.voltage.low": { kind: "under-voltage", on: true },
  "hardware.voltage.normal": { kind: "under-voltage", on: false },
  "hardware.temperature.high": { kind: "over-temperature", on: true },
  "hardware.temperature.normal": { kind: "over-temperature", on: false },
};

async function measureAlarms(machine: PinsComponents["machine"]): Promise<AlarmKind[]> {
  return nextAlarms(noAlarms, await machine.measure(), 0).events.map(({ type }) => alarms[type].kind);
}

/** What the owner of this node's pins knows of its stops, which a full disk keeps out of the documents. */
function stopsOf(service: () => OwnerService | undefined) {
  return {
    unpublishedStops: () => service()?.unpublishedStops() ?? [],
    ownStops: () => service()?.ownStops(),
  };
}

function stopConfirmations(
  components: KnownStopsComponents &
    Omit<StopConfirmationsComponents, "activeStops" | "obeyStop" | "ownerStarted">,
  pins: OwnPins,
): StopConfirmations {
  const known = new KnownStops(components);
  return new StopConfirmations({
    ...components,
    activeStops: () => known.ofMesh(),
    obeyStop: (stop) => pins.obeyStop(stop),
    ownerStarted: () => pins.owner(),
  });
}

function agreedSettings(components: PinsComponents, others: () => readonly NodeId[]): AgreedSettings {
  const { documents, documentSync, network } = components;
  const { mesh, own } = documents;
  const settings = new AgreedSettings(
    { ...components, mesh, own, otherDocuments: () => others().map((id) => documents.node(id)) },
    { self: network.self },
  );
  // Every node records a mesh-wide stop, and that must not crowd out the confirmations.
  settings.observe(() => {
    if (settings.stops().length > 0) documentSync.staggerBroadcasts();
  });
  return settings;
}
