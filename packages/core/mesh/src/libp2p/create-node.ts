import { networkInterfaces } from "node:os";
import type { CircuitRelayService } from "@libp2p/circuit-relay-v2";
import type { GossipSub } from "@libp2p/gossipsub";
import type { Identify } from "@libp2p/identify";
import type { Connection, ConnectionGater, Libp2p, PrivateKey } from "@libp2p/interface";
import { noise } from "@libp2p/noise";
import { peerIdFromPrivateKey } from "@libp2p/peer-id";
import { tcp } from "@libp2p/tcp";
import { yamux } from "@libp2p/yamux";
import { type Multiaddr, multiaddr } from "@multiformats/multiaddr";
import {
  type Clock,
  containerAddresses,
  errorMessage,
  type Logger,
  transientAddresses,
  tunnelAddresses,
} from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { createLibp2p } from "libp2p";
import { MEMBER_HANDSHAKE_TIMEOUT_MS } from "../gating/readiness.ts";
import { MAX_CIRCUITS_PER_CONNECTION, relayServerOptions, relayTransportOptions } from "./circuit-options.ts";
import { isDirect, machineOf } from "./dial-plan.ts";
import { gossipOptions } from "./gossip-options.ts";
import { PENDING_HANDSHAKES } from "./libp2p-gater.ts";
import { networkProtector } from "./network-protector.ts";
import { silentLibp2pLogger } from "./silent-logger.ts";

export interface NodeOptions {
  /** Multiaddrs such as `/ip4/0.0.0.0/tcp/4101`; empty for a peer that only dials. */
  readonly listen: readonly string[];
  /** Part of every protocol name, so peers with a different mesh name cannot connect. */
  readonly meshName: string;
  /** Inbound connections are refused at this many direct ones. Inbound circuits have the same limit, and count separately. */
  readonly maxConnections: number;
  /** Limit per sender (see `senderOf`). Unlimited by default, because peers may share a host. */
  readonly maxConnectionsOfHost?: number;
}

interface NodeComponents {
  readonly privateKey: PrivateKey;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly gater: ConnectionGater;
  readonly networkKey?: Uint8Array | undefined;
  /** Resolves when a connection may carry other streams than requests, which are gated individually. */
  readonly whenReady: (connection: Connection) => Promise<void>;
}

/** The part of libp2p's transport manager that knows all addresses in use. Those of circuits are left out, so none is announced. */
interface Listeners {
  getAddrs(): Multiaddr[];
}

/** A node's listeners and, optionally, gossipsub and the relay, with the identify service that both depend on. */
type Services = {
  listeners: Listeners;
  identify?: Identify;
  gossipsub?: GossipSub;
  relay?: CircuitRelayService;
};
export type Node = Libp2p<Services>;

/**
 * Handshake deadline for an unauthenticated peer. A machine on the LAN needs milliseconds, a busy Pi a
 * second.
 */
const HANDSHAKE_TIMEOUT_MS = 5_000;
/** Many peers behind one address are legitimate (simulated ones, and after a power cut all dial at once). */
const INBOUND_CONNECTIONS_PER_SECOND = 200;
/** Above the gater's limit, because libp2p would refuse a member where the gater evicts a stranger. */
const MAX_PENDING_INBOUND = 2 * PENDING_HANDSHAKES.inAll;
/** We use two request streams, two gossip streams and occasionally one for identify. Each circuit takes one more. */
const MAX_STREAMS_PER_CONNECTION = 32;
const STREAM_WINDOW_BYTES = 256 * 1024;
const STREAM_BUFFER_BYTES = 1024 * 1024;

/**
 * Creates a libp2p node without starting it. It serves the protocols registered later, plus gossip and
 * circuits if `gossip` is set.
 */
export async function createNode(
  { privateKey, clock, logger, gater, networkKey, whenReady }: NodeComponents,
  options: NodeOptions & { readonly gossip: boolean },
): Promise<Node> {
  const peer = peerIdFromPrivateKey(privateKey).toString();
  const { listen } = options;
  const member = options.gossip ? await import("./member-services.ts") : undefined;
  // The network cipher ends a stranger's connection sooner.
  const handshakeMs = networkKey === undefined ? HANDSHAKE_TIMEOUT_MS : MEMBER_HANDSHAKE_TIMEOUT_MS;
  const maxStreams = MAX_STREAMS_PER_CONNECTION + (member ? MAX_CIRCUITS_PER_CONNECTION : 0);
  let listeners: Listeners | undefined;
  const node = await createLibp2p<Services>({
    privateKey,
    start: false,
    logger: silentLibp2pLogger,
    connectionGater: gater,
    ...(networkKey && { connectionProtector: () => networkProtector({ networkKey, clock, logger }) }),
    addresses: {
      // The other addresses are added once this one's port is known; see `startNode`.
      listen: listen.slice(0, 1),
      // Replaces libp2p's own list, which withholds all publicly routable addresses.
      announceFilter: () =>
        lasting(listeners?.getAddrs() ?? [], listen).map((own) => own.encapsulate(`/p2p/${peer}`)),
    },
    transports: [
      tcp({ maxConnections: options.maxConnections + MAX_PENDING_INBOUND }),
      ...(member ? [member.circuitRelayTransport(relayTransportOptions)] : []),
    ],
    connectionEncrypters: [noise()],
    streamMuxers: [
      yamux({
        // The request protocol has its own keep-alive, which also closes dead connections.
        enableKeepAlive: false,
        maxInboundStreams: maxStreams,
        maxOutboundStreams: maxStreams,
        streamOptions: {
          initialStreamWindowSize: STREAM_WINDOW_BYTES,
          // Also the largest frame that Yamux collects.
          maxStreamWindowSize: STREAM_WINDOW_BYTES,
          maxReadBufferLength: STREAM_BUFFER_BYTES,
        },
      }),
    ],
    connectionManager: {
      // libp2p counts circuits too, so those of each direction get a share. The gater enforces the inbound limits.
      maxConnections: options.maxConnections * (member ? 3 : 1),
      maxIncomingPendingConnections: MAX_PENDING_INBOUND,
      inboundConnectionThreshold: INBOUND_CONNECTIONS_PER_SECOND,
      // The dialler sets the deadline. libp2p would end a handshake after 6 s.
      addressDialTimeout: 60_000,
      inboundUpgradeTimeout: handshakeMs,
      outboundStreamProtocolNegotiationTimeout: handshakeMs,
      inboundStreamProtocolNegotiationTimeout: handshakeMs,
      // The connector redials, so libp2p's retries would be redundant.
      reconnectRetries: 0,
      // Keep the order of the dial plan, which knows better which address is likely to work.
      addressSorter: () => 0,
    },
    // The monitor aborts the connections of a CPU-starved process. Membership detects failures instead.
    connectionMonitor: { enabled: false },
    services: {
      listeners({ transportManager }) {
        // Wrapped, because libp2p would start the transport manager again as a service.
        listeners = { getAddrs: () => transportManager.getAddrs().filter((own) => isDirect(own.toString())) };
        return listeners;
      },
      ...(member && {
        identify: member.identify({
          protocolPrefix: protocolPrefix(options.meshName),
          // The gossip overlay runs identify after the introduction.
          runOnConnectionOpen: false,
          timeout: handshakeMs,
        }),
        gossipsub: member.gossipsub(gossipOptions),
        relay: member.circuitRelayServer(relayServerOptions(options.maxConnections)),
      }),
    },
  });
  const requests = requestProtocol(options.meshName);
  node.use(async (stream, connection, next) => {
    if (stream.protocol !== requests) {
      if (!connection.direct) throw new MeshError("PERMISSION_DENIED", "A circuit carries only requests");
      if (stream.direction === "inbound") await whenReady(connection);
    }
    next(stream, connection);
  });
  return node;
}

/**
 * Drops temporary addresses and those of container networks, unless they were configured explicitly. The former change daily and would have
 * to be re-announced each time. A node that dials one of the latter may reach itself. Tunnels come last, so that nodes at one
 * site connect over their LAN, and do not depend on the VPN.
 */
function lasting(own: readonly Multiaddr[], listen: readonly string[]): Multiaddr[] {
  const asked = new Set(listen.map(machineOf));
  const interfaces = networkInterfaces();
  const hidden = new Set([...transientAddresses(interfaces), ...containerAddresses(interfaces)]);
  const tunnels = new Set(tunnelAddresses(interfaces));
  const ipOf = (address: Multiaddr) => address.toString().split("/")[2] ?? "";
  return own
    .filter((address) => asked.has(machineOf(address.toString())) || !hidden.has(ipOf(address)))
    .sort((one, other) => Number(tunnels.has(ipOf(one))) - Number(tunnels.has(ipOf(other))));
}

/** The prefix of all of a mesh's protocol and topic names, without leading or trailing slash. */
export function protocolPrefix(meshName: string): string {
  return `pi-controller/${meshName}`;
}

export function requestProtocol(meshName: string): string {
  return `/${protocolPrefix(meshName)}/request/1`;
}

/**
 * Starts a node. Addresses with port 0 share the same ephemeral port if possible.
 *
 * @throws MeshError FAILED_PRECONDITION if it cannot listen; the message names the port in use
 */
export async function startNode(node: Node, listen: readonly string[]): Promise<void> {
  const { listeners } = node.services;
  try {
    await node.start();
    const [, port = "0"] = /\/tcp\/(\d+)/.exec(listeners.getAddrs().join()) ?? [];
    for (const address of listen.slice(1)) {
      const same = address.replace(/\/tcp\/0$/, `/tcp/${port}`);
      await node.listen(multiaddr(same)).catch((error: unknown) => {
        if (same === address) throw error;
        return node.listen(multiaddr(address));
      });
    }
  } catch (error) {
    await node.stop();
    const message = explainListenError(errorMessage(error), listen);
    throw new MeshError("FAILED_PRECONDITION", message, { cause: error });
  }
}

function explainListenError(message: string, listen: readonly string[]): string {
  const inUse = /EADDRINUSE[^\n]*?(\S+):(\d+)/.exec(message);
  if (inUse !== null) return `The mesh port ${inUse[2]} on ${inUse[1]} is in use by another process`;
  const denied = /EACCES[^\n]*?:(\d+)/.exec(message);
  if (denied !== null) return `This user cannot listen on the mesh port ${denied[1]}`;
  const missing = /EADDRNOTAVAIL[^\n]*?(\S+):(\d+)/.exec(message);
  if (missing !== null) return `Cannot listen on ${missing[1]}: it is not an address of this machine`;
  return `Cannot listen on ${listen.join(", ")}: ${message}`;
}
