import { manifests } from "@pi-controller/catalog/manifests";
import { SimulatedFile, SimulatedStore } from "@pi-controller/document/simulated";
import type { Feature } from "@pi-controller/feature";
import {
  hardwareMonitor,
  openPinHardware,
  type PinHardware,
  simulatedMachine,
} from "@pi-controller/hardware";
import {
  AddressBook,
  discoveryTag,
  type Network,
  openGater,
  type SelfReportSigner,
} from "@pi-controller/mesh";
import { evidence } from "@pi-controller/pins/testing";
import { announcementsCollection } from "@pi-controller/roster";
import type { Clock, Service } from "@pi-controller/runtime";
import { accessModelOf, type Board } from "@pi-controller/schema";
import { EventLog, publishIntervalMs } from "@pi-controller/telemetry";
import {
  type Keyring,
  MeshSecrets,
  memberGater,
  revocationInquiry,
  Trust,
  trustIntroduction,
} from "@pi-controller/trust";
import { createMemberCore, type FeatureParts } from "../../../peer/src/member/core.ts";
import { createMemberEnrolment } from "../../../peer/src/member/enrolment.ts";
import { witnessesOf } from "../../../peer/src/member/witnesses.ts";
import { type PinCall, watchedPins } from "../gpio/watched-pins.ts";
import type { UnclaimedContext } from "./compose-unclaimed.ts";
import type { SimulatedMachine } from "./simulated-machine.ts";
import { worldLogger } from "./world-logger.ts";

const VERSION = "1.0.0";
/** Freshly flashed machines are all called so. */
export const NAME = "raspberrypi";
export const BUILD_MS = Date.UTC(2026, 0, 1);
/** What events a peer keeps; little, as a thousand peers keep them in one process. */
const EVENTS = { maxEvents: 500, maxAgeMs: 7 * 24 * 3_600_000, minEvents: 0, maxBytes: 2 ** 20 };

export interface SimulatedPeerContext extends UnclaimedContext {
  readonly keyring: Keyring;
  readonly signerOf: (machine: SimulatedMachine) => SelfReportSigner;
  /** Addresses given with `--join`. */
  readonly join: readonly string[];
  /** Their APIs. */
  readonly joinOrigins: readonly string[];
  /** A network of its own for speaking to a node that is no member; see `EnrolmentComponents`. */
  readonly openPendingNetwork: (machine: SimulatedMachine, clock: Clock) => Promise<Network>;
  /** Told of what a peer reports as an error: in a simulation nothing should. */
  readonly onError: (machine: SimulatedMachine, message: string, fields: object) => void;
  /** Told of what the drivers of its pins are told to do. */
  readonly onPinCall: (machine: SimulatedMachine, call: PinCall) => void;
}

export type PeerFeatures = (parts: FeatureParts, clock: Clock) => readonly Feature[];
export type RunningPeer = ReturnType<typeof composePeer>;

/** A member as it ships, on a simulated machine: only sockets, disks, boards and passwords are not real. */
export function composePeer(machine: SimulatedMachine, context: SimulatedPeerContext) {
  const { disk, id, node } = machine;
  const { apis, hub, keyring, localNetwork, random } = context;
  const bootEpoch = machine.nextBootEpoch();
  const logger = worldLogger((message, fields) => context.onError(machine, message, fields));
  const store = machine.trustDisk.open();
  if (store === undefined) throw new Error(`${machine.name} belongs to no mesh`);
  const trust = Trust.load(
    { clock: machine.clock, logger, store },
    { buildDateMs: BUILD_MS, accessModel: accessModelOf(Object.values(manifests)) },
  );
  const gater = machine.isRogue ? openGater : memberGater(trust, id);
  const secrets = new MeshSecrets({ logger, trust, node: node.key, store }, { tagOf: discoveryTag });
  const addressBook = new AddressBook();
  const process = hub.createPeer(id, {
    addressBook,
    logger,
    gater,
    introduction: trustIntroduction({ trust }),
    networkKeys: secrets,
    clock: machine.clock,
  });
  const { network, gossip, clock } = process;
  const common = { clock, random, logger };
  const simulation = simulatedMachine(common, { board: "pi-4", hostname: NAME });
  let hardware: ReturnType<typeof openPinHardware> | undefined;
  const openHardware = (board: Board): PinHardware => {
    hardware = openPinHardware(common, board, {
      driver: "simulated",
      chip: "",
      pigpiodAddress: "",
      simulationFile: "",
    });
    return watchedPins(hardware, (call) => context.onPinCall(machine, call));
  };
  const startedAtMs = clock.now();
  const core = createMemberCore(
    {
      component: () => common,
      nodeKey: node.key,
      privateKey: node.privateKey,
      signer: context.signerOf(machine),
      network,
      gossip,
      gater,
      addressBook,
      trust,
      secrets,
      documentStore: new SimulatedStore({ disk }),
      documentClockPage: new SimulatedFile({ disk }, { name: "document-clocks" }),
      eventLog: new EventLog(common, { ...EVENTS, file: ":memory:" }),
      board: () => simulation.detect(),
      pinMachine: {
        openHardware,
        leasePage: new SimulatedFile({ disk }, { name: "gpio-leases" }),
        time: { bootId: machine.clock.bootId, uptimeMs: () => machine.clock.uptimeMs() },
        measure: () => simulation.sample(),
      },
      security: (parts) => {
        const enrolment = createMemberEnrolment({
          ...common,
          ...parts,
          trust,
          secrets,
          keyring,
          nodeKey: node.key,
          addressBook,
          discovery: localNetwork.discovery(id),
          openPendingNetwork: () => context.openPendingNetwork(machine, clock),
          signCertificates: undefined,
          wipe: async () => machine.wipe(),
          onGone: (reason) => machine.onGone(reason),
        });
        const inquiry = revocationInquiry({
          ...common,
          trust,
          nodeKey: node.key,
          witnesses: () =>
            witnessesOf({
              self: id,
              members: trust.view.members.keys(),
              connected: network.status().connections.map(({ peer }) => peer),
              stateOf: (member) => parts.membership.member(member)?.state,
              apiUrlsOf: (member) =>
                parts.documents.mesh.collection(announcementsCollection).get(member)?.apiUrls ?? [],
              joinOrigins: context.joinOrigins,
            }),
          ask: (origin, question) =>
            apis.ask(machine, origin, (asked, address) => asked.revocationOf(question, { address })),
        });
        return { evidence, callAudit: { record() {} }, early: [], late: [enrolment, inquiry], enrolment };
      },
      features: (parts) => [
        parts.pins,
        { actions: [machine.things.action()] },
        ...machine.moreFeatures(parts, clock),
      ],
      isPending: async () => false,
      toMultiaddrs: async () => [],
      apiUrls: () => [apis.originOf(machine)],
    },
    {
      name: NAME,
      version: VERSION,
      bootEpoch,
      startedAtMs,
      join: context.join,
      recover: machine.recovers,
    },
  );
  const monitor = hardwareMonitor(
    {
      ...common,
      machine: simulation,
      publish: (sample) => core.metrics.record(sample),
      emit(type, data) {
        core.pins.onHardwareEvent(type);
        core.events.emit(type, { node: id, data });
      },
    },
    { intervalMs: () => publishIntervalMs(1), alarmsBefore: () => core.pins.alarmsBefore() },
  );
  const services: readonly Service[] = [...core.services, ...core.lateServices, core.registration, monitor];
  return {
    id,
    bootEpoch,
    /** Of the world's monotonic clock. */
    beganMs: machine.worldMs(),
    core,
    enrolment: core.security.enrolment,
    secrets,
    inventory: () => process.inventory(),
    network,
    gossip,
    clock,
    services,
    board: simulation.control,
    /** What is soldered to its header, once its pins are open. */
    get pinSimulation() {
      return hardware?.simulation ?? undefined;
    },
  };
}
