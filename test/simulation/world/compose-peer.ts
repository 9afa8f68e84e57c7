import { manifests } from "@pi-controller/catalog/manifests";
import { SimulatedFile, SimulatedStore } from "@pi-controller/document/simulated";
import type { Feature } from "@pi-controller/feature";
import { MemoryEdits } from "@pi-controller/feature/testing/memory-edits";
import { hardwareMonitor, openPinHardware, simulatedMachine } from "@pi-controller/hardware";
import { AddressBook, type Network, openGater, type SelfReportSigner } from "@pi-controller/mesh";
import { type PinMachine, type PinsFeature, pinsFeature } from "@pi-controller/pins";
import { evidence, signatures } from "@pi-controller/pins/testing";
import { announcementsCollection } from "@pi-controller/roster";
import {
  type Clock,
  decodePage,
  encodePage,
  type Logger,
  type Random,
  type Service,
  seededRandom,
} from "@pi-controller/runtime";
import { accessModelOf } from "@pi-controller/schema";
import { EventLog, publishIntervalMs } from "@pi-controller/telemetry";
import {
  type Keyring,
  memberGater,
  networkKeyOf,
  revocationInquiry,
  Trust,
  trustIntroduction,
} from "@pi-controller/trust";
import type { Card } from "../../../peer/src/member/card-guard.ts";
import { type CoreParts, createMemberCore, type FeatureParts } from "../../../peer/src/member/core.ts";
import { createMemberEnrolment } from "../../../peer/src/member/enrolment.ts";
import type { CorePorts } from "../../../peer/src/member/feature-ports.ts";
import type { MeshStateComponents } from "../../../peer/src/member/mesh-state.ts";
import { sealOf } from "../../../peer/src/member/own-seal.ts";
import { observeWitnesses, witnessesOf } from "../../../peer/src/member/witnesses.ts";
import { type PinCall, watchedPins } from "../gpio/watched-pins.ts";
import type { MachineThings } from "../operations/machine-things.ts";
import type { UnclaimedContext } from "./compose-unclaimed.ts";
import { SIMULATED_PINS } from "./lazy-modules.ts";
import { BUILD_MS, type MachineGuard, type MachineParts, NAME } from "./machine-parts.ts";
import { worldLogger } from "./world-logger.ts";

const VERSION = "1.0.0";
/** A simulated mesh has no time zone, location, clock policy, emergency kit or apps. */
const DEFAULT_PORTS: Omit<CorePorts, "hardwareAlarms"> = {
  place: { timeZone: () => undefined, location: () => undefined, observePlace: () => () => {} },
  recoveryKeys: {
    kits: () => [],
    observe: () => () => {},
    wrap: async () => ({ kits: [], keyForKits: null, keyForAuthority: { encapsulated: "", sealed: "" } }),
  },
  timePolicy: () => "auto",
  reservedHostNames: () => [],
};
/** A small event log, because a thousand peers share one process. */
const EVENTS = { maxEvents: 500, maxAgeMs: 7 * 24 * 3_600_000, minEvents: 0, maxBytes: 2 ** 20 };

/** The parts of a `SimulatedMachine` that a member uses. */
interface MemberMachine extends MachineParts {
  readonly things: MachineThings;
  readonly isRogue: boolean;
  readonly hasTimeServer: boolean;
  readonly recovers: boolean;
  readonly boardSeed: number | undefined;
  readonly cardSerial: string | null;
  readonly guard: MachineGuard | undefined;
  readonly moreFeatures: PeerFeatures;
  nextBootEpoch(): number;
  saveBootEpoch(epoch: number): void;
  worldMs(): number;
  wipe(): void;
  onGone(reason: "left" | "revoked"): void;
}

interface Common {
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

export interface SimulatedPeerContext<Machine> extends UnclaimedContext {
  readonly keyring: Keyring;
  readonly signerOf: (machine: Machine) => SelfReportSigner;
  /** Addresses given with `--join`. */
  readonly join: readonly string[];
  /** Their APIs. */
  readonly joinOrigins: readonly string[];
  /** A separate network for talking to a node that is not a member; see `EnrolmentComponents`. */
  readonly openPendingNetwork: (machine: Machine, clock: Clock) => Promise<Network>;
  /** Called for each error that a peer logs; there should be none. */
  readonly onError: (machine: Machine, message: string, fields: object) => void;
  /** Called for each call of a pin driver. */
  readonly onPinCall: (machine: Machine, call: PinCall) => void;
}

export type PeerFeatures = (parts: FeatureParts, clock: Clock, pins: PinsFeature) => readonly Feature[];
export type RunningPeer = ReturnType<typeof composePeer>;

/** A member as it ships, on a simulated machine: only sockets, disks, boards and passwords are not real. */
export function composePeer<Machine extends MemberMachine>(
  machine: Machine,
  context: SimulatedPeerContext<Machine>,
) {
  const { disk, id, node } = machine;
  const bootEpoch = machine.nextBootEpoch();
  const { common, process, ...identity } = openProcess(machine, context);
  const { network, gossip, clock } = process;
  const board = simulatedBoard(common, machine, (call) => context.onPinCall(machine, call));
  const core = createMemberCore(
    {
      ...identity,
      component: () => common,
      nodeKey: node.key,
      privateKey: node.privateKey,
      signer: context.signerOf(machine),
      network,
      gossip,
      documentStore: new SimulatedStore({ disk }),
      eventLog: new EventLog(common, { ...EVENTS, file: ":memory:" }),
      board: board.detect,
      card: { serial: machine.cardSerial, ...simulatedNote(machine, "card.json") },
      clockMachine: simulatedClockMachine(machine),
      security: (parts) => composeSecurity(machine, context, { ...common, ...identity, ...parts, network }),
      features(parts) {
        const pins = pinsFeature(
          {
            ...parts.meshContext(manifests.pins),
            signatures,
            ownEdits: new MemoryEdits(),
            confirm: async () => {},
          },
          {
            board: board.detect,
            machine: board.pinMachine,
            network,
            seal: sealOf(node.privateKey),
          },
        );
        const features = [
          pins,
          { actions: [machine.things.action()] },
          ...machine.moreFeatures(parts, clock, pins),
        ];
        return { features, ports: { ...DEFAULT_PORTS, hardwareAlarms: pins } };
      },
      isPending: async () => false,
      toMultiaddrs: async () => [],
      apiUrls: () => [context.apis.originOf(machine)],
    },
    {
      name: NAME,
      version: VERSION,
      bootEpoch,
      startedAtMs: clock.now(),
      join: context.join,
      recover: machine.recovers,
    },
  );
  const monitor = hardwareMonitor(
    {
      ...common,
      machine: board.machine,
      publish: (sample) => core.metrics.record(sample),
      emit: core.onHardwareEvent,
    },
    { intervalMs: () => publishIntervalMs(1), alarmsBefore: core.alarmsBefore },
  );
  const services: readonly Service[] = [...core.services, ...core.lateServices, core.registration, monitor];
  return {
    id,
    bootEpoch,
    /** On the world's monotonic clock. */
    beganMs: machine.worldMs(),
    core,
    enrolment: core.security.enrolment,
    inventory: () => process.inventory(),
    network,
    gossip,
    clock,
    services,
    board: board.machine.control,
    /** The wiring of its header, once its pins are open. */
    get pinSimulation() {
      return board.pinSimulation();
    },
  };
}

/** Loads the machine's trust database, and creates its process on the simulated network. */
function openProcess<Machine extends MemberMachine>(
  machine: Machine,
  context: SimulatedPeerContext<Machine>,
) {
  const { id } = machine;
  const logger = worldLogger((message, fields) => context.onError(machine, message, fields));
  const store = machine.trustDisk.open();
  if (store === undefined) throw new Error(`${machine.name} belongs to no mesh`);
  const trust = Trust.load(
    { clock: machine.clock, logger, store },
    { buildDateMs: BUILD_MS, accessModel: accessModelOf(Object.values(manifests)) },
  );
  const gater = machine.isRogue ? openGater : memberGater(trust, id);
  const addressBook = new AddressBook();
  const process = context.hub.createPeer(id, {
    addressBook,
    logger,
    gater,
    introduction: trustIntroduction({ trust }),
    networkKey: networkKeyOf(trust),
    clock: machine.clock,
  });
  const common: Common = { clock: process.clock, random: context.random, logger };
  return { common, process, trust, gater, addressBook };
}

function simulatedClockMachine(machine: MemberMachine): MeshStateComponents["clockMachine"] {
  const { clock } = machine;
  return {
    ...simulatedNote(machine, "clock.json"),
    bootId: clock.bootId,
    uptimeMs: () => clock.uptimeMs(),
    source: async () => (machine.hasTimeServer ? { source: "time-server", atMs: clock.now() } : undefined),
  };
}

function simulatedNote({ disk }: MemberMachine, name: string): Pick<Card, "note" | "saveNote"> {
  const { life } = disk;
  return {
    note: decodePage(disk.files.read(name)) as string | undefined,
    async saveNote(text) {
      if (disk.life !== life) return new Promise(() => {});
      // In one step, because the real file is replaced atomically.
      disk.writeFile(name, encodePage(text));
      disk.files.sync(name);
    },
  };
}

/** @param seed determines its serial number; without one, the number is random */
export function simulatedPi(common: Common, seed: number | undefined) {
  const random = seed === undefined ? common.random : seededRandom(seed);
  return simulatedMachine({ ...common, random }, { board: "pi-4", hostname: NAME });
}

/** A simulated Pi 4 whose pin drivers report every call. */
function simulatedBoard(common: Common, member: MemberMachine, onPinCall: (call: PinCall) => void) {
  const { boardSeed, clock, disk } = member;
  const machine = simulatedPi(common, boardSeed);
  let hardware: ReturnType<typeof openPinHardware> | undefined;
  const pinMachine: PinMachine = {
    openHardware(board) {
      hardware = openPinHardware(
        { ...common, guard: member.guard?.connect(common.clock) },
        board,
        SIMULATED_PINS,
      );
      return watchedPins(hardware, onPinCall);
    },
    leasePage: new SimulatedFile({ disk }, { name: "gpio-leases" }),
    saveBootEpoch: async (epoch) => member.saveBootEpoch(epoch),
    time: { bootId: clock.bootId, uptimeMs: () => clock.uptimeMs() },
    measure: () => machine.sample(),
  };
  return {
    machine,
    pinMachine,
    detect: () => machine.detect(),
    pinSimulation: () => hardware?.simulation ?? undefined,
  };
}

/** Enrolment and the inquiry about revocations, as they ship. Users are not authenticated, and nothing is audited. */
function composeSecurity<Machine extends MemberMachine>(
  machine: Machine,
  context: SimulatedPeerContext<Machine>,
  parts: Common & CoreParts & Pick<MeshStateComponents, "addressBook" | "network" | "trust">,
) {
  const { id, node } = machine;
  const { clock, documents, membership, network, trust } = parts;
  const enrolment = createMemberEnrolment({
    ...parts,
    keyring: context.keyring,
    nodeKey: node.key,
    discovery: context.localNetwork.discovery(id),
    openPendingNetwork: () => context.openPendingNetwork(machine, clock),
    signCertificates: undefined,
    wipe: async () => machine.wipe(),
    onGone: (reason) => machine.onGone(reason),
  });
  const inquiry = revocationInquiry({
    ...parts,
    nodeKey: node.key,
    observeWitnesses: (listener) => observeWitnesses(parts, listener),
    witnesses: () =>
      witnessesOf({
        self: id,
        members: trust.view.members.keys(),
        connected: network.status().connections.map(({ peer }) => peer),
        stateOf: (member) => membership.member(member)?.state,
        apiUrlsOf: (member) => documents.mesh.collection(announcementsCollection).get(member)?.apiUrls ?? [],
        joinOrigins: context.joinOrigins,
      }),
    ask: (origin, question) =>
      context.apis.ask(machine, origin, (asked, address) => asked.revocationOf(question, { address })),
  });
  return { evidence, callAudit: { record() {} }, early: [], late: [enrolment, inquiry], enrolment };
}
