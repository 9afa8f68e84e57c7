import type { Connection, PeerId, PrivateKey, Stream } from "@libp2p/interface";
import { peerIdFromPrivateKey } from "@libp2p/peer-id";
import {
  Emitter,
  hasUsableAddress,
  type Logger,
  limitedLogger,
  repeat,
  Subscriptions,
  senderOf,
  type Unsubscribe,
} from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import type { AddressBook } from "../address-book.ts";
import { Probation } from "../gating/probation.ts";
import { type GatedRequests, type GatingComponents, gatedRequests, notAllowed } from "../gating/readiness.ts";
import type {
  DialResult,
  DialTarget,
  Gossip,
  Network,
  NetworkEvent,
  NetworkInventory,
  NetworkStatus,
  RequestHandler,
  RequestOptions,
} from "../network.ts";
import type { Circuits } from "../relay/ports.ts";
import { type Call, RequestHandlers } from "../request-handlers.ts";
import { createNode, type Node, type NodeOptions, requestProtocol, startNode } from "./create-node.ts";
import { explainDialError, failedDial, isDirect, isLoopback, machineOf } from "./dial-plan.ts";
import { candidatesFor, type Dial, dialler, directDialler, failoverDialler } from "./dialler.ts";
import { GossipOverlay } from "./gossip-overlay.ts";
import { Libp2pCircuits } from "./libp2p-circuits.ts";
import { libp2pGater } from "./libp2p-gater.ts";
import { type Libp2pGossip, libp2pGossip } from "./libp2p-gossip.ts";
import { closeConnection, KEEP_ALIVE_INTERVAL_MS, type PeerLink } from "./peer-link.ts";
import { PeerLinks } from "./peer-links.ts";
import { findOpenPort } from "./port-check.ts";
import { answerRequests } from "./request-responder.ts";
import { type Route, sendRequest } from "./request-sender.ts";

export interface Libp2pNetworkComponents extends GatingComponents {
  readonly privateKey: PrivateKey;
  readonly addressBook: AddressBook;
  /** The 32-byte key of the network cipher, which encrypts the whole connection. Without it, only Noise does. */
  readonly networkKey?: Uint8Array | undefined;
  readonly logger: Logger;
}

/** Normally there is one stream, and a second while a peer reopens it. */
const MAX_REQUEST_STREAMS = 4;
/** Limit on the peers remembered as already logged for malformed frames. The set is cleared when full. */
const MAX_REMEMBERED_OFFENDERS = 1_000;
const STRANGER_LOG_PERIOD_MS = 60_000;

interface Running {
  readonly node: Node;
  readonly links: PeerLinks;
  readonly overlay: GossipOverlay;
  readonly dial: Dial;
  readonly dialDirectly: (link: PeerLink) => Promise<void>;
  readonly failOver: (link: PeerLink) => Promise<boolean>;
}

/** The real network: libp2p over TCP, Noise and Yamux, with one stream protocol for requests. */
class Libp2pNetwork implements Network {
  readonly name = "network";
  readonly self: NodeId;
  readonly circuits: Libp2pCircuits;
  readonly #components: Libp2pNetworkComponents;
  readonly #options: NodeOptions;
  readonly #gossip: Libp2pGossip | undefined;
  readonly #protocol: string;
  readonly #handlers: RequestHandlers;
  readonly #requests: GatedRequests;
  readonly #route: Route;
  readonly #events: Emitter<NetworkEvent>;
  readonly #strangerLogger: Logger;
  readonly #offenders = new Set<NodeId>();
  readonly #subscriptions = new Subscriptions();
  #running: Running | undefined;
  /** Cached and refreshed periodically, because querying the system takes longer than sending a message. */
  #addresses: readonly string[] = [];
  #isOffline = false;

  constructor(
    components: Libp2pNetworkComponents & { gossip?: Libp2pGossip },
    self: NodeId,
    options: NodeOptions,
  ) {
    this.self = self;
    this.circuits = new Libp2pCircuits(components);
    this.#components = components;
    this.#options = options;
    this.#gossip = components.gossip;
    this.#protocol = requestProtocol(options.meshName);
    this.#strangerLogger = limitedLogger(components, STRANGER_LOG_PERIOD_MS);
    this.#handlers = new RequestHandlers(components);
    this.#requests = gatedRequests(components, this.#handlers);
    this.#route = {
      clock: components.clock,
      linkTo: (peer) => this.#running?.links.of(peer),
      dial: (peer, timeoutMs) => this.dial({ peer }, timeoutMs),
    };
    this.#events = new Emitter((error) => components.logger.error({ error }, "A network listener failed"));
  }

  /** @throws MeshError FAILED_PRECONDITION when it cannot listen; the message names the port */
  async start(signal: AbortSignal): Promise<void> {
    const { clock, gater, logger } = this.#components;
    const probation = new Probation(this.#components);
    const links = new PeerLinks({ ...this.#components, probation }, this.self, this.#protocol, {
      onReady: (link) => overlay.join(link),
      onConnected: (link) => this.#onConnected(link),
      onDisconnected: (last) => {
        overlay.leave(last);
        this.#events.emit({ kind: "disconnected", peer: last.peer });
      },
      onDuplicateClosed: (kept) => {
        this.#recordAddress(kept);
        overlay.repairAfterDuplicate(kept);
      },
    });
    const node = await createNode(
      {
        ...this.#components,
        gater: libp2pGater({
          ...this.#components,
          probation,
          connectionsOf: (peer) => node.getConnections(peer).length,
          isCrowded: (address) => this.#isCrowded(node, address),
        }),
        whenReady: (connection) => links.admitStream(connection),
      },
      { ...this.#options, gossip: this.#gossip !== undefined },
    );
    const verdicts = this.#gossip && (await import("./member-services.ts")).TopicValidatorResult;
    signal.throwIfAborted();
    const overlay = new GossipOverlay({ ...this.#components, node });
    node.addEventListener("connection:open", ({ detail }) => this.#onConnection(links, detail));
    node.addEventListener("peer:disconnect", ({ detail }) => this.#forgetStranger(node, detail));
    await node.handle(
      this.#protocol,
      (stream, connection) => this.#onRequestStream(links, stream, connection),
      { maxInboundStreams: MAX_REQUEST_STREAMS, maxOutboundStreams: MAX_REQUEST_STREAMS },
    );
    this.circuits.attach(node, links);
    await startNode(node, this.#options.listen);
    const onError = (error: unknown) => logger.error({ error }, "The network keep-alive failed");
    this.#subscriptions.add(repeat(clock, KEEP_ALIVE_INTERVAL_MS, () => this.#tick(), onError));
    const dialling = { ...this.#components, links, node, own: () => this.#addresses };
    this.#subscriptions.add(gater.observe(() => this.#cutDisallowed()));
    this.#running = {
      node,
      links,
      overlay,
      dial: dialler(dialling),
      dialDirectly: directDialler(dialling),
      failOver: failoverDialler(dialling),
    };
    if (node.services.gossipsub && verdicts) this.#gossip?.attach(node.services.gossipsub, verdicts);
    this.#cutDisallowed();
    this.#noticeAddresses();
  }

  async stop(): Promise<void> {
    const running = this.#running;
    if (running === undefined) return;
    this.#running = undefined;
    this.#subscriptions.end();
    running.links.stop();
    this.#gossip?.detach();
    await running.node.stop();
  }

  async dial(target: DialTarget, timeoutMs: number): Promise<DialResult> {
    if (this.#running === undefined) return { outcome: "unreachable", reason: "the network is not started" };
    return this.#running.dial(target, timeoutMs);
  }

  async checkPort(peer: NodeId, timeoutMs: number): Promise<string | undefined> {
    const { addressBook, clock } = this.#components;
    const candidates = candidatesFor(peer, addressBook, this.#addresses);
    const { open, failures } = await findOpenPort(clock, candidates, timeoutMs);
    return open === undefined ? failedDial(failures).reason : undefined;
  }

  isSilent(peer: NodeId): boolean {
    return this.#running?.links.of(peer)?.isSilent ?? false;
  }

  async tryOtherAddress(peer: NodeId): Promise<boolean> {
    const running = this.#running;
    const link = running?.links.of(peer);
    if (running === undefined || link === undefined) return false;
    return running.failOver(link).catch((error: unknown) => {
      this.#components.logger.debug({ peer, error }, "Could not reach a peer at another address");
      return false;
    });
  }

  async disconnect(peer: NodeId): Promise<void> {
    const connections = this.#running?.node.getConnections() ?? [];
    await Promise.all(
      connections.filter(({ remotePeer }) => remotePeer.toString() === peer).map(closeConnection),
    );
  }

  request(peer: NodeId, method: string, payload: Uint8Array, options: RequestOptions): Promise<Uint8Array> {
    return sendRequest(this.#route, peer, method, payload, options);
  }

  handle(method: string, handler: RequestHandler): Unsubscribe {
    return this.#handlers.add(method, handler);
  }

  observe(listener: (event: NetworkEvent) => void): Unsubscribe {
    return this.#events.on(listener);
  }

  status(): NetworkStatus {
    const connections = (this.#running?.links.all() ?? []).map((link) => ({
      peer: link.peer,
      address: link.address,
      direction: link.connection.direction,
      roundTripMs: link.roundTripMs,
      openedAtMs: link.openedAtMs,
    }));
    const addresses = this.#running === undefined ? [] : this.#addresses;
    return { addresses, connections, isOffline: this.#isOffline };
  }

  inventory(): NetworkInventory {
    return {
      methods: this.#handlers.methods(),
      topics: this.#gossip?.topics() ?? [],
      protocols: this.#running?.node.getProtocols() ?? [],
    };
  }

  #onConnection(links: PeerLinks, connection: Connection): void {
    links.open(connection).catch((error: unknown) => {
      const peer = connection.remotePeer.toString();
      const reason = explainDialError(error).reason;
      const address = connection.remoteAddr.toString();
      const logger = this.#components.gater.allows(peer) ? this.#components.logger : this.#strangerLogger;
      logger.info({ peer, address, reason }, "A connection was closed before it was used");
    });
  }

  /** libp2p remembers every peer that has opened a stream, and a stranger can use a new id each time. */
  #forgetStranger(node: Node, peer: PeerId): void {
    const { gater, logger } = this.#components;
    if (gater.allows(peer.toString())) return;
    node.peerStore
      .delete(peer)
      .catch((error: unknown) => logger.debug({ error }, "Could not remove a peer from the peer store"));
  }

  #recordAddress(link: PeerLink): void {
    const { addressBook } = this.#components;
    if (link.connection.direction === "outbound") addressBook.reached(link.peer, link.address);
    else addressBook.seenAt(link.peer, machineOf(link.address));
  }

  #onConnected(link: PeerLink): void {
    this.#recordAddress(link);
    const addresses = link.connection.direction === "outbound" ? [link.address] : [];
    this.#events.emit({ kind: "connected", peer: link.peer, addresses });
  }

  #onRequestStream(links: PeerLinks, stream: Stream, connection: Connection): void {
    const peer = connection.remotePeer.toString();
    const readiness = links.readinessOf(connection);
    const handle = (call: Call) => links.serve(connection, () => this.#requests(call, readiness));
    const budget = links.budgetOf(connection);
    answerRequests({ handle, budget, stream }, peer, (error) => this.#onMalformed(peer, error.message));
  }

  #onMalformed(peer: NodeId, reason: string): void {
    if (this.#offenders.has(peer)) return;
    if (this.#offenders.size >= MAX_REMEMBERED_OFFENDERS) this.#offenders.clear();
    this.#offenders.add(peer);
    this.#components.logger.warn({ peer, reason }, "A peer sent a malformed request; closed its stream");
  }

  #tick(): void {
    const running = this.#running;
    if (running === undefined) return;
    running.links.tick();
    this.circuits.stopListening();
    for (const link of running.links.all()) {
      running.overlay.repair(link);
      if (running.links.of(link.peer) !== link) continue;
      // If only this link has failed, others vouch for the peer, and it is never suspected.
      if (link.isSilent) void this.tryOtherAddress(link.peer);
      running.dialDirectly(link).catch((error: unknown) => {
        this.#components.logger.debug(
          { peer: link.peer, error },
          "Could not reach a peer at its LAN address",
        );
      });
    }
    this.#noticeAddresses();
  }

  #isCrowded(node: Node, address: string): boolean {
    const { maxConnections, maxConnectionsOfHost = Number.POSITIVE_INFINITY } = this.#options;
    const rivals = node
      .getConnections()
      .filter(({ direct, direction }) => (isDirect(address) ? direct : !direct && direction === "inbound"));
    const senderAt = (multiaddr: string) => senderOf(multiaddr.split("/")[2] ?? "");
    const sender = senderAt(address);
    const ofSender = rivals.filter(({ remoteAddr }) => senderAt(remoteAddr.toString()) === sender);
    return rivals.length >= maxConnections || ofSender.length >= maxConnectionsOfHost;
  }

  /** Aborts instead of closing gracefully, so that a disallowed peer cannot delay the close. */
  #cutDisallowed(): void {
    const { gater, logger } = this.#components;
    for (const connection of this.#running?.node.getConnections() ?? []) {
      const peer = connection.remotePeer.toString();
      if (gater.allows(peer)) continue;
      logger.info({ peer }, "Disconnected a peer that is no longer allowed in this mesh");
      connection.abort(notAllowed(peer));
    }
  }

  #noticeAddresses(): void {
    if (this.#running === undefined) return;
    const addresses = listenAddresses(this.#running.node);
    if (addresses.join() === this.#addresses.join()) return;
    this.#addresses = addresses;
    // Peers that listen only on the loopback interface need no network to meet.
    this.#isOffline = !this.#options.listen.every(isLoopback) && !hasUsableAddress();
    this.#events.emit({ kind: "addresses-changed", addresses });
  }
}

/** Loopback last: it is of no use to other machines. */
function listenAddresses(node: Node): readonly string[] {
  const addresses = node.getMultiaddrs().map((address) => address.toString());
  return addresses.sort((one, other) => Number(isLoopback(one)) - Number(isLoopback(other)));
}

/**
 * Creates one peer's network, gossip and circuits over libp2p. Nothing is opened before `network.start`.
 *
 * @param components.privateKey determines the peer id; see `loadOrCreateIdentity`
 */
export function libp2pNetwork(
  components: Libp2pNetworkComponents,
  options: NodeOptions,
): {
  readonly network: Network;
  readonly gossip: Gossip;
  readonly circuits: Circuits;
  inventory(): NetworkInventory;
} {
  const self = peerIdFromPrivateKey(components.privateKey).toString();
  const gossip = libp2pGossip(components, self, options.meshName);
  const network = new Libp2pNetwork({ ...components, gossip }, self, options);
  return { network, gossip, circuits: network.circuits, inventory: () => network.inventory() };
}

/**
 * Creates a network that serves only the request protocol, without gossip, identify or circuits, for peers that do not
 * know each other yet. Nothing is opened before `network.start`.
 */
export function libp2pRequests(
  components: Libp2pNetworkComponents,
  options: NodeOptions,
): { readonly network: Network; inventory(): NetworkInventory } {
  const self = peerIdFromPrivateKey(components.privateKey).toString();
  const network = new Libp2pNetwork(components, self, options);
  return { network, inventory: () => network.inventory() };
}
