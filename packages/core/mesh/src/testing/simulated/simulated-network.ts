import type { Clock, Logger, Random, Unsubscribe } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import type { AddressBook } from "../../address-book.ts";
import type { Gossip, GossipMessage, Network, NetworkInventory } from "../../network.ts";
import type { Circuits } from "../../relay/ports.ts";
import { KeepAliveMonitor } from "./keep-alive-monitor.ts";
import type { LinkConditions } from "./link-direction.ts";
import type { Connection, Host, Peer, Trust } from "./model.ts";
import { PausableClock } from "./pausable-clock.ts";
import { simulatedCircuits } from "./simulated-circuits.ts";
import { GossipFlood } from "./simulated-gossip.ts";
import { SimulatedLinks } from "./simulated-links.ts";
import type { WireEvent } from "./simulated-packet.ts";
import { SimulatedPeer } from "./simulated-peer.ts";
import { MachineCounters } from "./traffic-counters.ts";
import { Wire } from "./wire.ts";

/** A machine of a simulated network: its address and its kernel outlive its processes. */
class SimulatedHost implements Host {
  readonly id: NodeId;
  /** Its zero-based index among all machines. */
  readonly index: number;
  readonly address: string;
  readonly counters = new MachineCounters();
  /** The process that runs there. */
  peer: Peer | undefined;
  state: "on" | "paused" | "off" = "on";
  /** Monotonic ms. */
  stateSinceMs = 0;

  constructor(id: NodeId, index: number, address: string) {
    this.id = id;
    this.index = index;
    this.address = address;
  }

  /** Whether this process is running here, and is neither paused nor dead. */
  runs(peer: Peer): boolean {
    return this.peer === peer && this.state === "on";
  }
}

export interface SimulatedProcess {
  readonly network: Network;
  readonly gossip: Gossip;
  readonly circuits: Circuits;
  inventory(): NetworkInventory;
  /** Fires nothing while the process is paused. All code in the process must use this clock. */
  readonly clock: Clock;
}

interface PeerComponents extends Partial<Trust> {
  readonly addressBook: AddressBook;
  readonly logger: Logger;
  /** The machine's own clock, which may drift. Defaults to the network's clock. */
  readonly clock?: Clock;
}

/**
 * A clock-driven network of simulated machines. Links can be cut, slow or lossy, and processes can be paused
 * or killed. Peers use it through the same ports as the real network.
 */
export class SimulatedNetwork {
  readonly links: SimulatedLinks;
  readonly wire: Wire;
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #silence: KeepAliveMonitor;
  readonly #hosts = new Map<NodeId, SimulatedHost>();
  readonly #byAddress = new Map<string, SimulatedHost>();
  #lastSerial = 0;

  constructor(components: { clock: Clock; random: Random }, conditions: Partial<LinkConditions> = {}) {
    this.#clock = components.clock;
    this.#random = components.random;
    this.links = new SimulatedLinks(components, conditions);
    this.wire = new Wire({ ...components, links: this.links });
    this.#silence = new KeepAliveMonitor({ clock: components.clock, links: this.links });
  }

  /**
   * Starts a process on the machine with this id, powering it on and killing any process that still runs
   * there. A machine keeps its address. Without a gater, the process allows all peers.
   */
  createPeer(id: NodeId, components: PeerComponents): SimulatedProcess {
    const host = this.#machineOf(id);
    this.kill(id);
    const clock = new PausableClock(components.clock ?? this.#clock);
    const peer = new SimulatedPeer({ ...components, clock, hub: this }, host);
    host.peer = peer;
    this.#setState(host, "on");
    const circuits = simulatedCircuits(this, peer);
    return { network: peer, gossip: peer, circuits, clock, inventory: () => peer.inventory() };
  }

  /** Where the machine of this id can be dialled. */
  addressOf(id: NodeId): string {
    return this.#machineOf(id).address;
  }

  /** A machine's traffic and connection counters. */
  countersOf(id: NodeId): Readonly<MachineCounters> {
    return this.#machineOf(id).counters;
  }

  /** The number of a process's outstanding requests. */
  requestsUnderWay(id: NodeId): number {
    return this.#machineOf(id).peer?.requestsUnderWay ?? 0;
  }

  /** Whether two machines run a peer and can send each other messages now. */
  reach(one: NodeId, other: NodeId): boolean {
    const runs = (id: NodeId) => {
      const host = this.#hosts.get(id);
      return host?.state === "on" && host.peer?.listening === true;
    };
    return runs(one) && runs(other) && this.links.open(one, other) && this.links.open(other, one);
  }

  /** Observes all traffic. An exception in the listener ends the simulation. */
  observe(listener: (event: WireEvent) => void): Unsubscribe {
    return this.wire.observe(listener);
  }

  /**
   * Cuts the link between two machines in both directions. Their connection breaks if the cut lasts.
   *
   * @returns a function that undoes only this cut
   */
  cut(one: NodeId, other: NodeId): Unsubscribe {
    return this.cutPairs([[one, other]]);
  }

  /** As `cut`, between the machines of each pair. */
  cutPairs(pairs: Iterable<readonly [NodeId, NodeId]>): Unsubscribe {
    const undo: Unsubscribe[] = [];
    for (const [one, other] of pairs) undo.push(this.cutOneWay(one, other), this.cutOneWay(other, one));
    return () => {
      for (const undoOne of undo) undoOne();
    };
  }

  /**
   * Blocks all traffic in one direction, and leaves the reverse unchanged.
   *
   * @returns a function that undoes only this cut
   */
  cutOneWay(from: NodeId, to: NodeId): Unsubscribe {
    const undo = this.links.cutOneWay(from, to);
    const connection = this.#hosts.get(from)?.peer?.connections.of(to);
    if (connection !== undefined) this.#silence.watch(connection);
    const back = this.#hosts.get(to)?.peer?.connections.of(from);
    if (back !== undefined) this.#silence.watch(back);
    return undo;
  }

  /** Undoes all cuts between two machines. */
  heal(one: NodeId, other: NodeId): void {
    this.links.healOneWay(one, other);
    this.links.healOneWay(other, one);
  }

  /**
   * Cuts all links between different groups, and leaves those within a group unchanged.
   *
   * @returns a function that undoes only these cuts
   */
  partition(groups: readonly (readonly NodeId[])[]): Unsubscribe {
    return this.cutPairs(pairsAcross(groups));
  }

  healAll(): void {
    this.links.healAll();
  }

  /** SIGKILL: the process is gone at once, the machine's kernel closes its connections and refuses new ones. */
  kill(id: NodeId): void {
    const host = this.#machineOf(id);
    if (host.peer === undefined) return;
    for (const { local, remote, serials } of host.peer.connections.all())
      this.wire.close(local, remote, serials);
    this.#endProcess(host);
    if (host.state === "paused") this.#setState(host, "on");
  }

  /** Power loss: no connections are closed, and nothing responds. */
  powerOff(id: NodeId): void {
    const host = this.#machineOf(id);
    if (host.peer !== undefined) {
      this.#watchBothEnds(host.peer);
      this.#endProcess(host);
    }
    this.#setState(host, "off");
  }

  /** SIGSTOP: the kernel still accepts traffic, but the process does not run. */
  pause(id: NodeId): void {
    const host = this.#machineOf(id);
    if (host.state !== "on") return;
    this.#setState(host, "paused");
    if (host.peer === undefined) return;
    host.peer.clock.pause();
    this.#watchBothEnds(host.peer);
  }

  /** SIGCONT: the process handles its backlog once the clock advances. */
  resume(id: NodeId): void {
    const host = this.#machineOf(id);
    if (host.state !== "paused") return;
    this.#setState(host, "on");
    if (host.peer === undefined) return;
    host.peer.clock.resume();
    // It starts timing the silence of others only now.
    this.#silence.watchAll(host.peer);
  }

  /** The machine with this address, in any state. */
  machineAt(address: string): SimulatedHost | undefined {
    return this.#byAddress.get(address.replace(/\/p2p\/[^/]+$/, ""));
  }

  get hostCount(): number {
    return this.#hosts.size;
  }

  /** All machines, in order of first use. */
  hosts(): Iterable<SimulatedHost> {
    return this.#hosts.values();
  }

  /** A unique serial number for each dial. */
  nextSerial(): number {
    return ++this.#lastSerial;
  }

  /** Spreads a message over open connections, as gossip does. */
  flood(author: Peer, topic: string, message: GossipMessage): void {
    const components = { clock: this.#clock, hub: this, random: this.#random };
    author.clock.whenRunning(() => new GossipFlood(components, topic, message).start(author));
  }

  opened(connection: Connection): void {
    const { local, remote } = connection;
    local.host.counters.connectionOpened();
    this.#silence.watch(connection);
    this.wire.tellOfConnection("connected", local.self, remote.self);
  }

  closed({ local, remote }: Connection): void {
    local.host.counters.connectionClosed();
    this.wire.tellOfConnection("lost", local.self, remote.self);
  }

  #watchBothEnds(peer: Peer): void {
    this.#silence.watchAll(peer);
    for (const { remote } of peer.connections.all()) {
      const back = remote.connections.of(peer.self);
      if (back?.remote === peer) this.#silence.watch(back);
    }
  }

  #setState(host: SimulatedHost, state: SimulatedHost["state"]): void {
    if (host.state === state) return;
    host.state = state;
    host.stateSinceMs = this.#clock.monotonic();
  }

  #endProcess(host: SimulatedHost): void {
    host.peer?.clock.kill();
    host.peer?.die();
    host.peer = undefined;
  }

  #machineOf(id: NodeId): SimulatedHost {
    const known = this.#hosts.get(id);
    if (known !== undefined) return known;
    const number = this.#hosts.size + 1;
    const host = new SimulatedHost(id, number - 1, `/ip4/10.0.${number >> 8}.${number & 0xff}/tcp/4101`);
    this.#hosts.set(id, host);
    this.#byAddress.set(host.address, host);
    return host;
  }
}

function* pairsAcross(groups: readonly (readonly NodeId[])[]): Iterable<readonly [NodeId, NodeId]> {
  for (const [index, group] of groups.entries()) {
    for (const other of groups.slice(index + 1).flat()) for (const one of group) yield [one, other];
  }
}
