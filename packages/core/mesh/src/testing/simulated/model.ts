// Hosts, processes and connections refer to each other. These interfaces let each class do so without importing the others.
import type { NodeId } from "@pi-controller/schema";
import type { ConnectionGater, Introduction } from "../../gating/ports.ts";
import type { Probation } from "../../gating/probation.ts";
import type { ConnectionReadiness, GatedRequests } from "../../gating/readiness.ts";
import type { GossipMessage } from "../../network.ts";
import type { PendingRequests } from "../../request-calls.ts";
import type { LinkDirection } from "./link-direction.ts";
import type { PausableClock } from "./pausable-clock.ts";
import type { MachineCounters } from "./traffic-counters.ts";

/** Decides who may connect. */
export interface Trust {
  readonly gater: ConnectionGater;
  readonly introduction: Introduction | undefined;
  readonly networkKey: Uint8Array | undefined;
}

/** See `SimulatedHost`. */
export interface Host {
  readonly id: NodeId;
  readonly index: number;
  readonly address: string;
  readonly counters: MachineCounters;
  readonly peer: Peer | undefined;
  readonly state: "on" | "paused" | "off";
  readonly stateSinceMs: number;
  runs(peer: Peer): boolean;
}

/** What the network and other processes can do with a process. See `SimulatedPeer`. */
export interface Peer {
  readonly self: NodeId;
  readonly address: string;
  readonly host: Host;
  readonly clock: PausableClock;
  readonly trust: Trust;
  readonly probation: Probation;
  readonly connections: Connections;
  readonly requests: GatedRequests;
  readonly listening: boolean;
  readonly requestsUnderWay: number;
  openConnection(remote: Peer, dialler: NodeId, serial: number): Connection;
  loseConnectionTo(peer: NodeId, serials: readonly number[]): void;
  hangUp(connection: Connection): void;
  hears(neighbour: Peer, author: NodeId): boolean;
  receiveGossip(topic: string, message: GossipMessage): void;
  receiveRequest(call: SimulatedCall): void;
  receiveCancel(call: SimulatedCall): void;
  die(): void;
}

/** See `PeerConnections`. */
export interface Connections {
  of(peer: NodeId): Connection | undefined;
  all(): readonly Connection[];
  ready(): readonly Connection[];
  dialling(serial: number): void;
  dialFailed(serial: number): void;
  counts(serials: readonly number[]): boolean;
}

/** See `SimulatedConnection`. */
export interface Connection {
  readonly local: Peer;
  readonly remote: Peer;
  readonly readiness: ConnectionReadiness;
  readonly calls: PendingRequests;
  readonly outgoing: LinkDirection;
  readonly serials: readonly number[];
  readonly answering: Map<AbortController, SimulatedCall>;
  /** The circuits that run over it, and close with it. */
  readonly circuits: Set<{ close(): void }>;
  /** Until when the other end relays to this one, in monotonic ms. */
  reservedUntilMs: number;
  readonly introduced: Promise<void>;
  readonly ready: boolean;
}

/** A request in flight. */
export interface SimulatedCall {
  /** The caller's end of the connection, to which the answer goes. */
  readonly connection: Connection;
  readonly id: number;
  readonly method: string;
  readonly payload: Uint8Array;
  readonly timeoutMs: number;
  /** Whether TCP retransmits it until it arrives. */
  readonly reliable: boolean;
}
