import type { Connection } from "@libp2p/interface";
import { multiaddr } from "@multiformats/multiaddr";
import { type Clock, errorMessage, type Logger, repeat } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import { MEMBER_HANDSHAKE_TIMEOUT_MS } from "../gating/readiness.ts";
import type { Circuit, Circuits } from "../relay/ports.ts";
import { NotConnectedError } from "../request-calls.ts";
import type { Node } from "./create-node.ts";
import { closeConnection, type PeerLink } from "./peer-link.ts";
import type { PeerLinks } from "./peer-links.ts";
import { type Route, sendRequest } from "./request-sender.ts";

/** The start of the protocol names of a relay ("hop") and of its target ("stop"). */
const CIRCUIT_PROTOCOLS = "/libp2p/circuit/relay/";
/** No event tells that a connection has fallen silent. */
const RELAY_CHECK_MS = 250;

interface Components {
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Circuits over @libp2p/circuit-relay-v2, with reservations that are made on demand and never renewed. */
export class Libp2pCircuits implements Circuits {
  readonly #components: Components;
  /** The circuit addresses at which this peer listens. Listening is how libp2p reserves. */
  readonly #listening = new Set<string>();
  #attached: { readonly node: Node; readonly links: PeerLinks } | undefined;

  constructor(components: Components) {
    this.#components = components;
  }

  attach(node: Node, links: PeerLinks): void {
    this.#attached = { node, links };
    // libp2p also listens by itself when a relay opens a circuit to this peer.
    node.use((stream, connection, next) => {
      const isCircuit = stream.direction === "inbound" && stream.protocol.startsWith(CIRCUIT_PROTOCOLS);
      if (isCircuit) this.#listening.add(addressThrough(connection));
      next(stream, connection);
    });
  }

  async reserve(relay: NodeId): Promise<void> {
    const link = this.#attached?.links.of(relay);
    if (link === undefined) return;
    const address = addressThrough(link.connection);
    this.#listening.add(address);
    await this.#attached?.node.listen(multiaddr(address)).catch((error: unknown) => {
      this.#components.logger.debug({ relay, error }, "Could not reserve at a relay");
    });
  }

  /** Call at every keep-alive interval. libp2p would otherwise renew each reservation for as long as its relay is connected. */
  stopListening(): void {
    if (this.#listening.size === 0) return;
    const addresses = [...this.#listening].map((address) => multiaddr(address));
    this.#listening.clear();
    this.#attached?.node.unlisten(addresses).catch((error: unknown) => {
      this.#components.logger.warn({ error }, "Could not stop listening at a relay");
    });
  }

  async dial(relay: NodeId, target: NodeId): Promise<Circuit> {
    const toRelay = this.#attached?.links.of(relay);
    if (this.#attached === undefined || toRelay === undefined) {
      throw new NotConnectedError(target, "the relay is not connected");
    }
    const { clock, logger } = this.#components;
    const { links, node } = this.#attached;
    const lost = new AbortController();
    const checkRelay = () => {
      if (!toRelay.open || toRelay.isSilent) lost.abort(new Error("the relay stopped responding"));
    };
    const checks = repeat(clock, RELAY_CHECK_MS, checkRelay, (error) =>
      logger.error({ relay, error }, "Failed to check a relay"),
    );
    try {
      const address = multiaddr(`${addressThrough(toRelay.connection)}/p2p/${target}`);
      const signal = AbortSignal.any([lost.signal, AbortSignal.timeout(MEMBER_HANDSHAKE_TIMEOUT_MS)]);
      // Forced, because libp2p would return a silent direct connection.
      const connection = await node.dial(address, { force: true, signal });
      lost.signal.addEventListener("abort", () => connection.abort(lost.signal.reason as Error));
      return circuitOf(clock, await links.open(connection));
    } catch (error) {
      throw new NotConnectedError(target, errorMessage(error));
    } finally {
      checks.cancel();
    }
  }

  runOver(peer: NodeId): boolean {
    const streams = this.#attached?.links.of(peer)?.connection.streams ?? [];
    return streams.some(({ protocol }) => protocol.startsWith(CIRCUIT_PROTOCOLS));
  }
}

function addressThrough(relay: Connection): string {
  return `${relay.remoteAddr.toString()}/p2p-circuit`;
}

function circuitOf(clock: Clock, link: PeerLink): Circuit {
  const route: Route = {
    clock,
    linkTo: () => (link.open ? link : undefined),
    dial: async () => ({ outcome: "unreachable", reason: "the circuit has closed" }),
  };
  return {
    get isResponding() {
      return link.open && !link.isSilent;
    },
    closed: new Promise((resolve) => link.connection.addEventListener("close", () => resolve())),
    request: (...request) => sendRequest(route, link.peer, ...request),
    close: () => void closeConnection(link.connection),
  };
}
