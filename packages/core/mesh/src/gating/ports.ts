import type { Unsubscribe } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";

/** Port: decides which peers may connect, send requests and gossip. */
export interface ConnectionGater {
  allows(peer: NodeId): boolean;
  /**
   * Whether a peer that is not allowed may have been admitted without this one hearing of it. Such a peer gets as far as
   * the introduction, after which `allows` decides. By default, no peer does.
   */
  isUnknown?(peer: NodeId): boolean;
  /** Calls back when a peer may have lost its permission, so that its connections can be closed. */
  observe(listener: () => void): Unsubscribe;
}

/**
 * Port: the handshake at the start of each connection. Each side runs its own, and accepts no other traffic until that has
 * succeeded.
 */
export interface Introduction {
  /**
   * Runs this side of the handshake, in as many requests as it needs.
   *
   * @param ask sends one request and resolves to its response
   * @throws any error to reject the connection, which is then closed
   */
  introduce(peer: NodeId, ask: (payload: Uint8Array) => Promise<Uint8Array>): Promise<void>;
  /** Answers one request of the other side's handshake. @throws MeshError */
  answer(peer: NodeId, payload: Uint8Array): Promise<Uint8Array>;
}

/** Allows every peer. For programs without a roster, such as tests of higher layers. */
export const openGater: ConnectionGater = { allows: () => true, observe: () => () => {} };
