import { Emitter, type Logger, type Unsubscribe } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import type { AddressBook } from "../../address-book.ts";
import { openGater } from "../../gating/ports.ts";
import { Probation } from "../../gating/probation.ts";
import {
  type GatedRequests,
  gatedRequests,
  INTRODUCTION_METHOD,
  notAllowed,
} from "../../gating/readiness.ts";
import {
  type DialResult,
  type DialTarget,
  type Gossip,
  type GossipMessage,
  MAX_GOSSIP_BYTES,
  type Network,
  type NetworkEvent,
  type NetworkInventory,
  type NetworkStatus,
  type RequestHandler,
  type RequestOptions,
} from "../../network.ts";
import { checkRequest, NotConnectedError, unlessCancelled } from "../../request-calls.ts";
import { RequestHandlers } from "../../request-handlers.ts";
import { IncomingRequests } from "./incoming-requests.ts";
import type { Connection, Host, Peer, SimulatedCall, Trust } from "./model.ts";
import type { PausableClock } from "./pausable-clock.ts";
import { PeerConnections } from "./peer-connections.ts";
import type { SimulatedConnection } from "./simulated-connection.ts";
import { shakeHands } from "./simulated-handshake.ts";
import type { SimulatedLinks } from "./simulated-links.ts";
import { REQUEST_OVERHEAD_BYTES, SimulatedPacket } from "./simulated-packet.ts";
import type { Wire } from "./wire.ts";

const BLOCKED = "no route to the host";

interface Components extends Partial<Trust> {
  readonly addressBook: AddressBook;
  readonly clock: PausableClock;
  readonly logger: Logger;
  readonly hub: Hub;
}

/** The part of `SimulatedNetwork` that a process uses. */
interface Hub {
  readonly links: SimulatedLinks;
  readonly wire: Wire;
  machineAt(address: string): Host | undefined;
  reach(one: NodeId, other: NodeId): boolean;
  nextSerial(): number;
  flood(author: Peer, topic: string, message: GossipMessage): void;
  opened(connection: Connection): void;
  closed(connection: Connection): void;
}

/** One process on a simulated network. Implements the real ports over the hub instead of sockets. */
export class SimulatedPeer implements Network, Gossip, Peer {
  readonly name = "network";
  readonly self: NodeId;
  readonly address: string;
  readonly host: Host;
  readonly clock: PausableClock;
  readonly trust: Trust;
  readonly probation: Probation;
  readonly connections: PeerConnections;
  readonly requests: GatedRequests;
  readonly #addressBook: AddressBook;
  readonly #hub: Hub;
  readonly #handlers: RequestHandlers;
  readonly #incoming: IncomingRequests;
  readonly #events: Emitter<NetworkEvent>;
  readonly #topics = new Map<string, Emitter<GossipMessage>>();
  readonly #onError: (error: unknown) => void;
  #listening = false;
  #unsubscribe: Unsubscribe = () => {};

  constructor(components: Components, host: Host) {
    const { addressBook, clock, hub, gater = openGater, introduction, networkKey } = components;
    this.self = host.id;
    this.address = host.address;
    this.host = host;
    this.clock = clock;
    this.#addressBook = addressBook;
    this.#hub = hub;
    this.trust = { gater, introduction, networkKey };
    this.probation = new Probation({ ...this.trust, clock });
    this.connections = new PeerConnections({ ...this.trust, addressBook, clock, links: hub.links }, this);
    this.#handlers = new RequestHandlers(components);
    this.requests = gatedRequests({ ...this.trust, clock }, this.#handlers);
    this.#incoming = new IncomingRequests({ wire: hub.wire, requests: this.requests });
    this.#onError = (error) => components.logger.error({ error }, "A network listener failed");
    this.#events = new Emitter(this.#onError);
  }

  /** The number of outstanding outgoing requests. */
  get requestsUnderWay(): number {
    return this.connections.all().reduce((sum, { calls }) => sum + calls.size, 0);
  }

  get listening(): boolean {
    return this.#listening;
  }

  async start(): Promise<void> {
    this.#listening = true;
    this.#unsubscribe = this.trust.gater.observe(() => {
      for (const { remote } of this.connections.all()) {
        if (!this.trust.gater.allows(remote.self)) void this.disconnect(remote.self);
      }
    });
    this.#events.emit({ kind: "addresses-changed", addresses: this.status().addresses });
  }

  async stop(): Promise<void> {
    this.#listening = false;
    this.#unsubscribe();
    for (const { remote } of this.connections.all()) await this.disconnect(remote.self);
  }

  async dial(target: DialTarget, timeoutMs: number): Promise<DialResult> {
    const expected = "peer" in target ? target.peer : undefined;
    if (expected !== undefined && this.connections.of(expected)?.ready === true) {
      return { outcome: "connected", peer: expected };
    }
    if (!this.#listening) return { outcome: "unreachable", reason: "this peer is not started" };
    if (expected !== undefined && !this.trust.gater.allows(expected)) {
      return { outcome: "unreachable", reason: notAllowed(expected).message };
    }
    const addresses = "peer" in target ? this.#addressBook.addressesOf(target.peer) : target.addresses;
    for (const address of addresses) {
      const to = this.#hub.machineAt(address);
      if (to === this.host) return { outcome: "unreachable", reason: "the address belongs to this peer" };
      if (to !== undefined && this.#hub.links.blocksDials(this.self, to.id)) {
        return { outcome: "unreachable", reason: BLOCKED };
      }
      if (to !== undefined) {
        const ends = { from: this, to, expected: expected ?? peerIn(address) };
        return shakeHands({ clock: this.clock, hub: this.#hub }, ends, timeoutMs);
      }
    }
    return { outcome: "unreachable", reason: "no address is known" };
  }

  async checkPort(peer: NodeId): Promise<string | undefined> {
    const addresses = this.#addressBook.addressesOf(peer);
    if (addresses.length === 0) return "no address is known";
    if (this.#hub.links.blocksDials(this.self, peer)) return BLOCKED;
    const isKnown = addresses.some((address) => this.#hub.machineAt(address)?.id === peer);
    return isKnown && this.#hub.reach(this.self, peer) ? undefined : "the connection timed out";
  }

  /** Keep-alive pings are not simulated, so this notices a cut at once. */
  isSilent(peer: NodeId): boolean {
    return this.connections.of(peer) !== undefined && !this.#hub.reach(this.self, peer);
  }

  async disconnect(peer: NodeId): Promise<void> {
    const connection = this.connections.of(peer);
    if (connection === undefined) return;
    this.hangUp(connection);
    this.#lose(connection);
  }

  /** Tells the other end of a connection that this one is closed. */
  hangUp({ remote, serials }: Connection): void {
    this.#hub.wire.hangUp(this, remote, serials);
  }

  async request(
    peer: NodeId,
    method: string,
    payload: Uint8Array,
    options: RequestOptions,
  ): Promise<Uint8Array> {
    checkRequest(method, payload, options.signal);
    const ready = this.connections.of(peer);
    if (ready?.ready === true) return this.#ask(ready, method, payload, options, false);
    const startedMs = this.clock.monotonic();
    const dialled = await unlessCancelled(this.dial({ peer }, options.timeoutMs), method, options.signal);
    const connection = this.connections.of(peer);
    if (connection?.ready !== true)
      throw new NotConnectedError(peer, dialled.reason ?? "the connection was lost immediately");
    const timeoutMs = Math.max(0, options.timeoutMs - (this.clock.monotonic() - startedMs));
    return this.#ask(connection, method, payload, { ...options, timeoutMs }, false);
  }

  #ask(
    connection: SimulatedConnection,
    method: string,
    payload: Uint8Array,
    options: RequestOptions,
    reliable: boolean,
  ): Promise<Uint8Array> {
    const { remote } = connection;
    const { timeoutMs } = options;
    let call: SimulatedCall | undefined;
    return connection.calls.run(method, options, {
      send: (id) => {
        const sent: SimulatedCall = { connection, id, method, payload, timeoutMs, reliable };
        call = sent;
        const packet = new SimulatedPacket({
          kind: "request",
          name: method,
          bytes: REQUEST_OVERHEAD_BYTES + method.length + payload.byteLength,
          lossy: !reliable,
          from: this.host,
          to: remote.host,
          target: remote,
          refuse: () => this.#lose(connection),
          deliver: () => remote.receiveRequest(sent),
        });
        this.#hub.wire.carry(this, packet);
      },
      abandon: () => {
        if (call !== undefined) this.#abandon(call);
      },
    });
  }

  #abandon(call: SimulatedCall): void {
    const { remote } = call.connection;
    const ends = { from: this.host, to: remote.host, target: remote };
    const packet = SimulatedPacket.control("cancel", ends, () => remote.receiveCancel(call), { lossy: true });
    this.#hub.wire.carry(this, packet);
  }

  handle(method: string, handler: RequestHandler): Unsubscribe {
    return this.#handlers.add(method, handler);
  }

  observe(listener: (event: NetworkEvent) => void): Unsubscribe {
    return this.#events.on(listener);
  }

  status(): NetworkStatus {
    return {
      addresses: this.#listening ? [`${this.address}/p2p/${this.self}`] : [],
      connections: this.connections.status(),
    };
  }

  async publish(topic: string, payload: Uint8Array): Promise<readonly NodeId[]> {
    if (payload.byteLength > MAX_GOSSIP_BYTES) {
      throw new MeshError("RESOURCE_EXHAUSTED", `${payload.byteLength} bytes are too many to gossip`);
    }
    if (!this.#listening) return [];
    this.#hub.flood(this, topic, { from: this.self, payload });
    return this.connections.status().map(({ peer }) => peer);
  }

  subscribe(topic: string, listener: (message: GossipMessage) => void): Unsubscribe {
    const emitter = this.#topics.get(topic) ?? new Emitter(this.#onError);
    this.#topics.set(topic, emitter);
    return emitter.on(listener);
  }

  inventory(): NetworkInventory {
    const protocols = this.#listening ? ["request", "gossip"] : [];
    return { methods: this.#handlers.methods(), topics: [...this.#topics.keys()].sort(), protocols };
  }

  receiveGossip(topic: string, message: GossipMessage): void {
    this.#topics.get(topic)?.emit(message);
  }

  /** Whether a message forwarded by a neighbour is accepted, and forwarded in turn. */
  hears(neighbour: Peer, author: NodeId): boolean {
    const connection = this.connections.of(neighbour.self);
    const introduced = connection?.remote === neighbour && connection.readiness.isReady;
    return introduced && this.trust.gater.allows(neighbour.self) && this.trust.gater.allows(author);
  }

  /** Registers this end of a connection that a dial opened. */
  openConnection(remote: Peer, dialler: NodeId, serial: number): SimulatedConnection {
    const { connection, isNew, replaced } = this.connections.open(remote, dialler, serial);
    if (!isNew) return connection;
    if (replaced !== undefined) {
      this.#hub.closed(replaced);
      replaced.close();
    }
    this.#hub.opened(connection);
    if (this.trust.introduction === undefined) this.#beReady(connection);
    else this.#introduce(connection);
    return connection;
  }

  #introduce(connection: SimulatedConnection): void {
    const { self: peer } = connection.remote;
    const ask = (payload: Uint8Array, timeoutMs: number) =>
      this.#ask(connection, INTRODUCTION_METHOD, payload, { timeoutMs }, true);
    connection.introduced = this.probation
      .run(peer, connection.dialler === this.self ? "self" : { host: connection.remote.address }, () =>
        connection.readiness.introduce(ask),
      )
      .then(() => this.#beReady(connection))
      .catch((error: unknown) => {
        if (this.connections.of(peer) === connection) void this.disconnect(peer);
        throw this.trust.gater.allows(peer) ? error : notAllowed(peer);
      });
    // The dialler still sees the failure, but awaiting is optional.
    connection.introduced.catch(() => undefined);
  }

  #beReady(connection: SimulatedConnection): void {
    const { self: peer, address } = connection.remote;
    connection.ready = true;
    this.connections.changed();
    if (connection.announced) return;
    connection.announced = true;
    this.#events.emit({ kind: "connected", peer, addresses: [address] });
  }

  /** @param serials identify the dials that opened it, so that a newer connection is kept */
  loseConnectionTo(peer: NodeId, serials: readonly number[]): void {
    const connection = this.connections.of(peer);
    if (connection?.serials.some((serial) => serials.includes(serial)) === true) this.#lose(connection);
  }

  #lose(connection: SimulatedConnection): void {
    if (!this.connections.remove(connection)) return;
    this.#hub.closed(connection);
    connection.close();
    if (connection.announced) this.#events.emit({ kind: "disconnected", peer: connection.remote.self });
  }

  /** Ends the process without notifying any peer. */
  die(): void {
    this.#listening = false;
    this.#unsubscribe();
    for (const connection of this.connections.all()) this.#hub.closed(connection);
    this.connections.clear();
  }

  receiveRequest(call: SimulatedCall): void {
    const { local: caller, serials } = call.connection;
    const connection = this.connections.of(caller.self);
    if (connection?.remote === caller && connection.serials.some((serial) => serials.includes(serial))) {
      void this.#incoming.answer(connection, call);
    } else {
      // Reset, as a kernel does for a packet on an unknown connection.
      this.#hub.wire.hangUp(this, caller, serials);
    }
  }

  receiveCancel(call: SimulatedCall): void {
    const connection = this.connections.of(call.connection.local.self);
    if (connection !== undefined) this.#incoming.cancel(connection, call);
  }
}

function peerIn(address: string): NodeId | undefined {
  return /\/p2p\/([^/]+)$/.exec(address)?.[1];
}
