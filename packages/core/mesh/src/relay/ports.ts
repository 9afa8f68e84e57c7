import type { Clock, Logger, Random, Unsubscribe } from "@pi-controller/runtime";
import type { MembershipState, NodeId } from "@pi-controller/schema";
import type { ConnectionGater } from "../gating/ports.ts";
import type { Network, RequestOptions } from "../network.ts";

/** A reservation only has to last until the circuit is dialled. The circuit outlives it. */
export const RESERVATION_MS = 30_000;

/**
 * Port: connections through a third member, which can neither read nor change what they carry. Their requests reach the
 * handlers of the `Network`, but its events and status leave them out.
 */
export interface Circuits {
  /** Lets members dial this peer through a connected relay for `RESERVATION_MS`. Never rejects: a failure shows in their dial. */
  reserve(relay: NodeId): Promise<void>;
  /** @throws MeshError UNAVAILABLE if the target has no reservation at the relay, or one of the three peers does not allow another */
  dial(relay: NodeId, target: NodeId): Promise<Circuit>;
  /** Whether the direct connection to a peer carries a circuit. */
  runOver(peer: NodeId): boolean;
}

/** Only the peer that dialled a circuit sends requests on it, so that peer alone knows when it can be closed. */
export interface Circuit {
  /** Whether it is open, and the target answers on it. */
  readonly isResponding: boolean;
  readonly closed: Promise<void>;
  /** @throws MeshError as `Network.request` */
  request(method: string, payload: Uint8Array, options: RequestOptions): Promise<Uint8Array>;
  close(): void;
}

/** Port: what failure detection and the roster know of the members. */
export interface RelayMembers {
  stateOf(peer: NodeId): MembershipState;
  nameOf(peer: NodeId): string;
  /** Calls back with each member whose state changes, or that restarts. */
  observe(listener: (peer: NodeId) => void): Unsubscribe;
}

export interface RelayComponents {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly random: Random;
  /** The network without relays. */
  readonly direct: Network;
  readonly circuits: Circuits;
  readonly gater: ConnectionGater;
  readonly members: RelayMembers;
  /** Whether there is a direct connection to an allowed peer, and it responds. */
  readonly isLinked: (peer: NodeId) => boolean;
}
