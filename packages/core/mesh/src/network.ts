import type { Service, Unsubscribe } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";

/** `refused`: a machine answered that no such process listens there. `unreachable`: nobody answered in time. */
export type DialOutcome = "connected" | "refused" | "unreachable";

export interface DialResult {
  readonly outcome: DialOutcome;
  /** The peer that answered, if any. */
  readonly peer?: NodeId;
  /** Why the dial failed, for the log and the user. */
  readonly reason?: string;
}

/** Either a known peer (its addresses come from the address book) or addresses where some peer should be. */
export type DialTarget = { readonly peer: NodeId } | { readonly addresses: readonly string[] };

export type NetworkEvent =
  | { readonly kind: "connected"; readonly peer: NodeId; readonly addresses: readonly string[] }
  /** The last connection to this peer has closed, for whatever reason. */
  | { readonly kind: "disconnected"; readonly peer: NodeId }
  | { readonly kind: "addresses-changed"; readonly addresses: readonly string[] };

export interface RequestOptions {
  /** Deadline for the whole exchange, including the dial. */
  readonly timeoutMs: number;
  readonly signal?: AbortSignal;
}

export interface IncomingRequest {
  /** Proven by the handshake. */
  readonly from: NodeId;
  readonly payload: Uint8Array;
  /** Aborts at the caller's deadline or when the connection is lost. */
  readonly signal: AbortSignal;
}

/**
 * Answers the requests of one method. A MeshError reaches the caller unchanged; any other error is logged here and becomes
 * INTERNAL.
 */
export type RequestHandler = (request: IncomingRequest) => Promise<Uint8Array>;

export interface ConnectionStatus {
  readonly peer: NodeId;
  readonly address: string;
  readonly direction: "inbound" | "outbound";
  readonly roundTripMs: number | null;
  /** Wall clock, ms since 1970. */
  readonly openedAtMs: number;
}

export interface NetworkStatus {
  /** The multiaddrs at which this peer can be dialled, including its id. */
  readonly addresses: readonly string[];
  readonly connections: readonly ConnectionStatus[];
  /** True while the machine has no address that leads to other machines, as before Wi-Fi is up. */
  readonly isOffline?: boolean;
}

/** Port: authenticated connections to other peers, and requests over them. */
export interface Network extends Service {
  /** This peer's own id. */
  readonly self: NodeId;
  /** Connects to a peer, and returns at once if it is already connected. Network failures are results, not exceptions. */
  dial(target: DialTarget, timeoutMs: number): Promise<DialResult>;
  /**
   * Checks whether this peer could dial another, even while they are connected. It opens a TCP connection to the peer's port
   * and closes it without a handshake.
   *
   * @returns undefined if the port accepted the connection, otherwise the reason
   */
  checkPort(peer: NodeId, timeoutMs: number): Promise<string | undefined>;
  /** Whether a connection is still open, although the peer has stopped answering on it. */
  isSilent(peer: NodeId): boolean;
  /**
   * Connects to another of a connected peer's addresses if its present one accepts no connection, as when its cable is
   * pulled while its Wi-Fi works. Never rejects. A network whose peers have one address each leaves this out.
   *
   * @returns whether there is a new connection, which requests now use
   */
  tryOtherAddress?(peer: NodeId): Promise<boolean>;
  /** Closes all connections to a peer. */
  disconnect(peer: NodeId): Promise<void>;
  /**
   * Sends a request to one peer, dialling it first if necessary.
   *
   * @param method such as `membership.probe`
   * @throws MeshError UNAVAILABLE (no connection), DEADLINE_EXCEEDED, UNIMPLEMENTED (unknown method), RESOURCE_EXHAUSTED
   *   (too large, or the peer is overloaded), CANCELLED, or the handler's error
   */
  request(peer: NodeId, method: string, payload: Uint8Array, options: RequestOptions): Promise<Uint8Array>;
  /** Registers the only handler of a method. May be called before `start`. */
  handle(method: string, handler: RequestHandler): Unsubscribe;
  observe(listener: (event: NetworkEvent) => void): Unsubscribe;
  status(): NetworkStatus;
}

/** Everything that other peers can reach on this one. Tests check that each entry refuses strangers. */
export interface NetworkInventory {
  /** Request methods that have a handler. */
  readonly methods: readonly string[];
  /** The gossip topics that this peer has subscribed to. */
  readonly topics: readonly string[];
  /** The stream protocols that this peer serves; empty while it is stopped. */
  readonly protocols: readonly string[];
}

export interface GossipMessage {
  /** The author, proven by a signature. */
  readonly from: NodeId;
  readonly payload: Uint8Array;
}

/** Port: best-effort broadcast to all other peers. Each message arrives at most once. */
export interface Gossip {
  /**
   * Resolves once the message is handed to the network, even if no peer is connected.
   *
   * @returns the peers that it was sent to directly. A connected peer that is not listed, for example because it has only
   *   just connected, may never receive it
   * @throws MeshError RESOURCE_EXHAUSTED when the payload is larger than `MAX_GOSSIP_BYTES`
   */
  publish(topic: string, payload: Uint8Array): Promise<readonly NodeId[]>;
  /** May be called before the network has started. */
  subscribe(topic: string, listener: (message: GossipMessage) => void): Unsubscribe;
}

/** Send larger payloads as requests. */
export const MAX_GOSSIP_BYTES = 256 * 1024;
/** Size limit of a request or response. */
export const MAX_REQUEST_BYTES = 16 * 1024 * 1024;

export interface DiscoveredPeer {
  readonly peer: NodeId;
  readonly addresses: readonly string[];
}

export interface DiscoveryStatus {
  readonly interface: string;
  readonly address: string;
  readonly status: "active" | "failed";
  readonly reason: string;
}

/** Port: peers that announce themselves on the local network. */
export interface Discovery extends Service {
  /** Sets the addresses to announce. Nothing is announced before the first call. */
  announce(addresses: readonly string[]): void;
  observe(listener: (peer: DiscoveredPeer) => void): Unsubscribe;
  status(): readonly DiscoveryStatus[];
}
