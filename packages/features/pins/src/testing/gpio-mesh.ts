import { createHmac } from "node:crypto";
import { Documents } from "@pi-controller/document";
import { SimulatedDisk, SimulatedFile, SimulatedStore } from "@pi-controller/document/simulated";
import type { ProblemSource } from "@pi-controller/feature/problems";
import { MemoryEdits } from "@pi-controller/feature/testing/memory-edits";
import {
  type GuardConnection,
  openPinHardware,
  type PinSimulation,
  simulatedMachine,
} from "@pi-controller/hardware";
import { AddressBook, type Network, openGater, RelayingNetwork } from "@pi-controller/mesh";
import { SimulatedNetwork, simulatedSigner } from "@pi-controller/mesh/simulated";
import { Dispatcher, type MeshNodes, type Procedures } from "@pi-controller/procedures";
import {
  type Clock,
  type Logger,
  type Random,
  type Service,
  seededRandom,
  silentLogger,
  startAll,
  stopAll,
} from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { MeshError, type NodeId } from "@pi-controller/schema";
import type { PinLimits } from "../limits/pin-limits.ts";
import { gpioUseCases } from "../mesh/gpio-use-cases.ts";
import { KnownStops } from "../mesh/known-stops.ts";
import { ownerProcedures, pinStatesProcedure } from "../mesh/owner-procedures.ts";
import { StopConfirmations } from "../mesh/stop-confirmations.ts";
import type { GpioEvents, PinOwnerComponents } from "../owner/components.ts";
import { createPinOwner } from "../owner/create-pin-owner.ts";
import type { OwnerService } from "../owner/owner-service.ts";
import { type Seal, StoredAtStart } from "../owner/records/sealing.ts";
import { pinProblems } from "../problems.ts";
import { pinProcedures } from "../procedures.ts";
import { AgreedSettings } from "../settings/agreed-settings.ts";
import type { GpioUseCases } from "../use-cases.ts";
import { testLimits } from "./test-limits.ts";
import { evidence, requesterOf, signatures, unchangingTrust } from "./test-users.ts";
// The virtual clock does not wait for `import()`.
import "../problems.ts";

const SIMULATED = { driver: "simulated", chip: "", pigpiodAddress: "", simulationFile: "" } as const;

/** One process of a peer. */
export interface GpioPeer {
  readonly id: NodeId;
  readonly gpio: GpioUseCases;
  /** The procedures for its users, and for requests from other nodes. */
  readonly procedures: Procedures;
  readonly documents: Documents;
  readonly settings: AgreedSettings;
  readonly limits: PinLimits;
  /** The simulated hardware on its header. */
  readonly simulation: PinSimulation;
  /** Its drivers, for faults that the simulation does not have. */
  readonly hardware: ReturnType<typeof openPinHardware>;
  /** The events that its owner emitted, such as `gpio.reservation.granted`. */
  readonly events: { readonly type: string; readonly data: unknown }[];
  readonly problems: ProblemSource;
  readonly services: readonly Service[];
  /** The dependencies of a feature that is built on pins, for running it in this process. */
  readonly parts: {
    readonly clock: Clock;
    readonly network: Network;
    readonly nodes: MeshNodes;
    readonly dispatcher: Dispatcher;
    readonly pins: OwnerService;
  };
  connect(other: NodeId): Promise<void>;
}

export interface GpioMeshOptions {
  readonly nodes: number;
  /** Defaults to a virtual clock, which `run` and `finish` advance. */
  readonly clock?: Clock;
  readonly logger?: Logger;
  /** Requests take a relay while a link is cut, and every node counts as alive. */
  readonly hasRelays?: boolean;
  /** Lets a test give each process an output guard, and watch its drivers. */
  readonly openHardware?: (
    node: NodeId,
    clock: Clock,
    open: (guard?: GuardConnection) => GpioPeer["hardware"],
  ) => GpioPeer["hardware"];
}

interface Machine {
  readonly disk: SimulatedDisk;
  readonly ownEdits: MemoryEdits;
  starts: number;
}

/**
 * A test mesh with real owners, routing and documents, and simulated boards and network. The users are `ada` (all
 * rights), `mona` (read-only), `tom` (all rights in the namespace `plant`) and `nemo` (none): see `contextOf`.
 */
export class GpioMesh {
  readonly hub: SimulatedNetwork;
  readonly peers = new Map<NodeId, GpioPeer>();
  /** The wait for other nodes at each start from now on. */
  catchUp: PinOwnerComponents["catchUp"];
  readonly #openHardware: NonNullable<GpioMeshOptions["openHardware"]>;
  readonly #machines = new Map<NodeId, Machine>();
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #hasRelays: boolean;
  readonly #random: Random = seededRandom(1);

  constructor({
    clock = new VirtualClock(),
    logger = silentLogger,
    hasRelays = false,
    openHardware,
  }: Partial<GpioMeshOptions>) {
    this.#clock = clock;
    this.#logger = logger;
    this.#hasRelays = hasRelays;
    this.#openHardware = openHardware ?? ((_node, _clock, open) => open());
    this.hub = new SimulatedNetwork({ clock, random: this.#random });
  }

  /** The index is 0-based. */
  peer(index: number): GpioPeer {
    const peer = this.peers.get(nodeIdOf(index));
    if (peer === undefined) throw new MeshError("NOT_FOUND", `Peer ${index} does not run`);
    return peer;
  }

  /** Starts an unconnected peer on a machine. */
  async begin(index: number): Promise<GpioPeer> {
    const id = nodeIdOf(index);
    const machine = this.#machines.get(id) ?? {
      disk: new SimulatedDisk({ clock: this.#clock, random: this.#random }),
      ownEdits: new MemoryEdits(),
      starts: 0,
    };
    this.#machines.set(id, machine);
    machine.starts++;
    const peer = await this.#process(id, machine);
    this.peers.set(id, peer);
    await this.finish(startAll(peer.services, new AbortController().signal));
    return peer;
  }

  /** Shuts a peer down gracefully. @param options.comesBack it is a planned restart */
  async end(index: number, { comesBack = false } = {}): Promise<void> {
    const peer = this.peer(index);
    this.peers.delete(peer.id);
    if (comesBack) await this.finish(peer.parts.pins.stop({ comesBack }));
    await this.finish(stopAll(peer.services));
  }

  /** Kills a peer, leaving its outputs as they are. */
  kill(index: number): void {
    const { id } = this.peer(index);
    this.peers.delete(id);
    this.hub.kill(id);
    this.#machines.get(id)?.disk.kill();
  }

  /** Kills a peer, and takes it out of the mesh. The others notice at their next start. */
  remove(index: number): void {
    this.kill(index);
    this.#machines.delete(nodeIdOf(index));
  }

  diskOf(index: number): SimulatedDisk {
    const machine = this.#machines.get(nodeIdOf(index));
    if (machine === undefined) throw new Error(`There is no machine ${index}`);
    return machine.disk;
  }

  /** Stalls all writes to a machine's disk for a while. */
  stallDisk(index: number, durationMs: number): void {
    this.#machines.get(nodeIdOf(index))?.disk.stall(durationMs);
  }

  /** Wipes the documents of a machine whose peer was killed. */
  loseDocuments(index: number): void {
    this.#machines.get(nodeIdOf(index))?.disk.wipe();
  }

  /** Simulates a member that runs other software: nothing maintains the pin records in its document. */
  async endOwner(index: number): Promise<void> {
    const owner = this.peer(index).services.find(({ name }) => name === "pin-owner");
    await this.finish(owner?.stop() ?? Promise.resolve());
  }

  /** Connects all peers and lets them sync. */
  async connectAll(): Promise<void> {
    const peers = [...this.peers.values()];
    for (const [index, peer] of peers.entries()) {
      for (const other of peers.slice(index + 1)) await this.finish(peer.connect(other.id));
    }
    await this.run(3_000);
  }

  /** Advances virtual time, or waits if the clock is not virtual. */
  async run(durationMs: number): Promise<void> {
    if (this.#clock instanceof VirtualClock) {
      await this.#clock.advance(durationMs);
      return;
    }
    await new Promise<void>((resolve) => void this.#clock.setTimer(resolve, durationMs));
  }

  /** Waits for something that takes virtual time. */
  async finish<T>(work: Promise<T>): Promise<T> {
    let isSettled = false;
    const done = work.finally(() => {
      isSettled = true;
    });
    done.catch(() => undefined);
    const isVirtual = this.#clock instanceof VirtualClock;
    for (let round = 0; isVirtual && !isSettled && round < 20_000; round++) await this.run(5);
    return done;
  }

  /** Waits until something holds. @throws MeshError DEADLINE_EXCEEDED */
  async until(holds: () => boolean | Promise<boolean>, withinMs = 30_000): Promise<void> {
    for (let waitedMs = 0; waitedMs < withinMs; waitedMs += 20) {
      if (await this.finish(Promise.resolve(holds()))) return;
      await this.run(20);
    }
    throw new MeshError("DEADLINE_EXCEEDED", `It does not hold after ${withinMs} ms`);
  }

  async dispose(): Promise<void> {
    for (const peer of this.peers.values()) await this.finish(stopAll(peer.services));
    this.peers.clear();
  }

  async #process(id: NodeId, machine: Machine): Promise<GpioPeer> {
    const { disk, ownEdits, starts } = machine;
    const logger = this.#logger;
    const random = this.#random;
    const process = this.hub.createPeer(id, { addressBook: new AddressBook(), logger });
    const { network: direct, circuits, clock } = process;
    const common = { clock, random, logger };
    const members = { stateOf: () => "alive" as const, nameOf: String, observe: () => () => {} };
    const network: Network = this.#hasRelays
      ? new RelayingNetwork({ ...common, direct, circuits, gater: openGater, members })
      : direct;
    const connected = () => network.status().connections.map(({ peer }) => peer);
    const documents = new Documents({
      ...process,
      ...common,
      store: new SimulatedStore({ disk }),
      reachablePeers: connected,
    });
    const board = await simulatedMachine(common, { board: "pi-4", hostname: id }).detect();
    const hardware = this.#openHardware(id, clock, (guard) =>
      openPinHardware({ ...common, guard }, board, SIMULATED),
    );
    const events: GpioPeer["events"] = [];
    const emit: GpioEvents["emit"] = (type, data) => void events.push({ type, data });
    const now = () => clock.now();
    const others = () => [...this.#machines.keys()].filter((other) => other !== id);
    const seal: Seal = { mac: (text) => createHmac("sha256", id).update(text).digest("base64") };
    const witnessing = { signer: simulatedSigner(id), isMember: (node: NodeId) => this.#machines.has(node) };
    const settings = new AgreedSettings(
      {
        ...common,
        mesh: documents.mesh,
        own: documents.own,
        seal,
        signatures,
        trust: unchangingTrust,
        calls: { call: (...call) => procedures.call(...call) },
        ...witnessing,
        otherDocuments: () => others().map((node) => documents.node(node)),
      },
      { self: id },
    );
    const limits = testLimits({ ...common, documents, ownEdits, settings, signatures }, id, () => [
      ...this.#machines.keys(),
    ]);
    const { procedures: ofLimits = [], storageServices = [] } = limits.feature();
    const service = createPinOwner(
      {
        ...common,
        hardware,
        own: documents.own,
        seal,
        stored: new StoredAtStart({ own: documents.own, seal }),
        wasLost: () => documents.wasLost,
        mesh: documents.mesh,
        settings,
        pinLimits: limits,
        otherNodes: () => others().map((node) => ({ node, document: documents.node(node) })),
        events: { emit },
        evidence,
        knowsUser: (name) => ({ userId: requesterOf(name).userId }),
        machineTime: { bootId: "boot-1", uptimeMs: () => clock.monotonic() },
        ...(this.catchUp && { catchUp: this.catchUp }),
        alarms: async () => [],
        saveBootEpoch: async (epoch) => {
          machine.starts = epoch;
        },
        leasePage: new SimulatedFile({ disk }, { name: "gpio-leases" }),
        trustedNow: now,
      },
      { node: id, bootEpoch: starts },
    );
    const { owner, changes: feed } = service;
    const nodes: MeshNodes = {
      all: () => [...this.#machines.keys()],
      nameOf: (node) => node.replace("node-", ""),
      stateOf: (node) => (this.#hasRelays || node === id || connected().includes(node) ? "alive" : "dead"),
      observe: (listener) => network.observe((event) => "peer" in event && listener(event.peer)),
    };
    const audit = { record() {} };
    const procedures: Dispatcher = new Dispatcher({
      ...common,
      network,
      nodes,
      evidence,
      audit,
    });
    const components = {
      ownStops: () => service.ownStops(),
      unpublishedStops: () => service.unpublishedStops(),
      ...common,
      procedures,
      feed,
      network,
      documents,
      settings,
      events: { emit },
      now,
      nodes,
    };
    const confirmations = new StopConfirmations({
      ...components,
      ...witnessing,
      activeStops: () => new KnownStops(components).ofMesh(),
      obeyStop: (stop) => service.obeyStop(stop),
      ownerStarted: async () => {},
    });
    const gpio = gpioUseCases({ ...components, confirmations });
    procedures.add([
      ...ownerProcedures(async () => owner),
      pinStatesProcedure({ clock, feed, owner: async () => owner }),
      ...pinProcedures(gpio),
      ...ofLimits,
    ]);
    procedures.serve();
    const pins = {
      name: "pins",
      start: (signal: AbortSignal) => hardware.start(signal),
      stop: () => hardware.stop(),
    };
    return {
      id,
      gpio,
      hardware,
      procedures,
      documents,
      settings,
      limits,
      events,
      problems: { onRequest: async () => pinProblems({ ...components, pins: service }) },
      services: [documents, settings, ...storageServices, pins, service, confirmations, network],
      parts: { clock, network, nodes, dispatcher: procedures, pins: service },
      get simulation() {
        if (hardware.simulation === null)
          throw new MeshError("FAILED_PRECONDITION", "The pins are not started");
        return hardware.simulation;
      },
      connect: async (other) => {
        await network.dial({ addresses: [this.hub.addressOf(other)] }, 1_000);
      },
    };
  }
}

/** The id of the peer with this index in a `GpioMesh`. */
export function nodeIdOf(index: number): NodeId {
  return `node-gpio-${`${index}`.padStart(4, "0")}`;
}

/** Starts and connects a mesh of peers with pins. Call `dispose` when done. */
export async function startGpioMesh(options: GpioMeshOptions): Promise<GpioMesh> {
  const mesh = new GpioMesh(options);
  for (let index = 0; index < options.nodes; index++) await mesh.begin(index);
  await mesh.connectAll();
  return mesh;
}
