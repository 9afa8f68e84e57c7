import { type Clock, type Random, randomInteger, type Timer } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import type { GossipMessage } from "../../network.ts";
import type { LinkDirection } from "./link-direction.ts";
import type { Connection, Host, Peer } from "./model.ts";
import { GOSSIP_OVERHEAD_BYTES, SimulatedPacket } from "./simulated-packet.ts";
import type { Wire } from "./wire.ts";

/**
 * The forwarding fan-out. In the libp2p adapter's gossipsub, a peer's mesh has 3 to 6 others (`Dlo`, `Dhi`),
 * one of which sent the message.
 */
const FORWARD_TO = 4;
/**
 * As in the libp2p adapter's gossipsub, each heartbeat advertises new messages to peers that may lack them.
 */
const HEARTBEAT_MS = 700;
/** How long a process advertises a message. */
const OFFERED_MS = 2 * HEARTBEAT_MS;

/** A message's delivery state on one machine. */
interface Standing {
  /** The process that this state belongs to. A later process on the machine has received nothing. */
  readonly peer: Peer;
  /** When it received the message, in monotonic ms; undefined if it has not. */
  heardMs: number | undefined;
  /** When the first acceptable copy will arrive, in monotonic ms. */
  expectedMs: number;
  /** The delivery timer of that copy. */
  expected: Timer | undefined;
}

/** The part of `SimulatedNetwork` that a flood uses. */
interface Hub {
  readonly wire: Wire;
  readonly hostCount: number;
  hosts(): Iterable<Host>;
  reach(one: NodeId, other: NodeId): boolean;
}

interface Components {
  readonly clock: Clock;
  readonly hub: Hub;
  readonly random: Random;
}

/**
 * Spreads one message through a simulated network as gossipsub does. The author sends it to all its
 * connections, each recipient forwards it to a few, and at each heartbeat peers that lack it get it from a
 * neighbour. A paused process forwards nothing until it resumes.
 */
export class GossipFlood {
  readonly #clock: Clock;
  readonly #hub: Hub;
  readonly #random: Random;
  readonly #topic: string;
  readonly #message: GossipMessage;
  readonly #bytes: number;
  /** By host index. */
  readonly #standings: (Standing | undefined)[];
  #lastHeardMs = 0;
  /** How many processes have it. */
  #heard = 0;
  #next: Timer | undefined;

  constructor(components: Components, topic: string, message: GossipMessage) {
    this.#clock = components.clock;
    this.#hub = components.hub;
    this.#random = components.random;
    this.#topic = topic;
    this.#message = message;
    this.#standings = Array.from({ length: components.hub.hostCount });
    this.#bytes = GOSSIP_OVERHEAD_BYTES + topic.length + message.payload.byteLength;
  }

  start(author: Peer): void {
    this.#note(author);
    for (const connection of author.connections.ready()) this.#copy(connection);
    if (!this.#isEverywhere()) this.#next = this.#clock.setTimer(this.#heartbeat, HEARTBEAT_MS);
  }

  /** Whether every host has it. Unlike in gossipsub, a process that starts afterwards is not offered it. */
  #isEverywhere(): boolean {
    return this.#heard >= this.#hub.hostCount;
  }

  #standingOf(peer: Peer): Standing {
    const known = this.#standings[peer.host.index];
    if (known?.peer === peer) return known;
    const standing: Standing = { peer, heardMs: undefined, expectedMs: Infinity, expected: undefined };
    // A dead process that a peer still believes to be connected. Keep its successor's state.
    if (peer.host.peer !== peer) return standing;
    if (known?.heardMs !== undefined) this.#heard--;
    this.#standings[peer.host.index] = standing;
    return standing;
  }

  #note(peer: Peer): void {
    this.#lastHeardMs = this.#clock.monotonic();
    this.#standingOf(peer).heardMs = this.#lastHeardMs;
    this.#heard++;
    // There are many floods, so release each one as soon as it is complete.
    if (this.#isEverywhere()) this.#next?.cancel();
  }

  #receive(connection: Connection): void {
    const { local, remote } = connection;
    const isNew = this.#standingOf(remote).heardMs === undefined;
    if (!isNew || !remote.hears(local, this.#message.from)) return;
    this.#note(remote);
    remote.receiveGossip(this.#topic, this.#message);
    this.#passOn(remote, local);
  }

  #passOn(peer: Peer, source: Peer): void {
    const neighbours = peer.connections.ready();
    const start = neighbours.length > FORWARD_TO ? randomInteger(this.#random, neighbours.length) : 0;
    let copies = 0;
    for (let index = 0; index < neighbours.length && copies < FORWARD_TO; index++) {
      const connection = neighbours[(start + index) % neighbours.length] as Connection;
      if (connection.remote === source || connection.remote.self === this.#message.from) continue;
      this.#copy(connection);
      copies++;
    }
  }

  /** Sends a copy over a connection whose local end has the message. */
  #copy(connection: Connection): void {
    const way = this.#hub.wire.wayOf(connection);
    this.#copyOnce(connection, way);
    if (way.duplicates(this.#random)) this.#copyOnce(connection, way);
  }

  #copyOnce(connection: Connection, way: LinkDirection): void {
    const { local, remote } = connection;
    const { host: from } = local;
    const { host: to } = remote;
    const kind = "gossip";
    const name = this.#topic;
    const bytes = this.#bytes;
    const arrivesMs = this.#hub.wire.transmit(kind, name, bytes, true, from, to, way);
    if (arrivesMs === undefined) return;
    const standing = this.#standingOf(remote);
    const isSecond = standing.heardMs !== undefined || standing.expectedMs <= arrivesMs;
    const isTaken = !isSecond && remote.hears(local, this.#message.from);
    // A copy that is certain to be a duplicate is only counted as traffic.
    if (to.state !== "off" && (isSecond || (isTaken && standing.expected !== undefined))) {
      to.counters.received.add(kind, name, bytes);
    }
    if (isSecond) return;
    const deliver = () => this.#receive(connection);
    const packet = new SimulatedPacket({ kind, name, bytes, lossy: true, from, to, target: remote, deliver });
    const timer = this.#hub.wire.schedule(packet, arrivesMs);
    if (!isTaken) return;
    standing.expected?.cancel();
    standing.expected = timer;
    standing.expectedMs = arrivesMs;
  }

  readonly #heartbeat = (): void => {
    const nowMs = this.#clock.monotonic();
    const offeredSinceMs = nowMs - OFFERED_MS;
    let lacking = 0;
    for (const { peer, state, index } of this.#hub.hosts()) {
      if (peer === undefined || !peer.listening) continue;
      const standing = this.#standings[index];
      const isKnown = standing?.peer === peer;
      if (isKnown && standing.heardMs !== undefined) continue;
      lacking++;
      // A copy is still in flight, or the process is paused.
      if (state !== "on" || (isKnown && standing.expectedMs !== Infinity && standing.expectedMs >= nowMs)) {
        continue;
      }
      const offer = this.#offerTo(peer, offeredSinceMs);
      if (offer === undefined) continue;
      // The expected copy did not arrive.
      if (isKnown) {
        standing.expectedMs = Infinity;
        standing.expected = undefined;
      }
      this.#copy(offer);
    }
    if (lacking > 0 && this.#lastHeardMs >= offeredSinceMs) {
      this.#next = this.#clock.setTimer(this.#heartbeat, HEARTBEAT_MS);
    }
  };

  /** A connection over which a neighbour that has the message can send it. */
  #offerTo(peer: Peer, sinceMs: number): Connection | undefined {
    const neighbours = peer.connections.ready();
    const start = randomInteger(this.#random, neighbours.length);
    for (let index = 0; index < neighbours.length; index++) {
      const { remote } = neighbours[(start + index) % neighbours.length] as Connection;
      if ((this.#standingOf(remote).heardMs ?? -Infinity) < sinceMs) continue;
      const back = remote.connections.of(peer.self);
      if (back?.remote === peer && back.ready && this.#hub.reach(remote.self, peer.self)) return back;
    }
    return undefined;
  }
}
