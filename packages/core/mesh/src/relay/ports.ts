import type { Clock, Logger, Random, Unsubscribe } from "@pi-controller/runtime";
import type { MembershipState, NodeId } from "@pi-controller/schema";
import type { ConnectionGater } from "../gating/ports.ts";
import type { SelfReportSigner } from "../membership/local-member.ts";
import type { Network } from "../network.ts";
import type { RequestHandlers } from "../request-handlers.ts";

export const REACH_METHOD = "relay.reach";
export const FORWARD_METHOD = "relay.forward";
export const DELIVER_METHOD = "relay.deliver";

/** Port: what failure detection and the roster know of the members. */
export interface RelayMembers {
  stateOf(peer: NodeId): MembershipState;
  nameOf(peer: NodeId): string;
  /** Calls back with each member whose state changes, or that restarts. */
  observe(listener: (peer: NodeId) => void): Unsubscribe;
}

/** What the three roles in a relayed request work with: its origin, the relay and its target. */
export interface RelayComponents {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly random: Random;
  /** The network without relays, so that a relayed request is never relayed again. */
  readonly direct: Network;
  readonly gater: ConnectionGater;
  readonly handlers: RequestHandlers;
  readonly members: RelayMembers;
  readonly signer: SelfReportSigner;
  /** Whether there is a direct connection to an allowed peer, and it responds. */
  readonly isLinked: (peer: NodeId) => boolean;
}
