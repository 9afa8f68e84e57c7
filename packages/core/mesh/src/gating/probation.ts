import { RateLimiter } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import { HostSlots } from "./host-slots.ts";
import { type GatingComponents, notAllowed } from "./readiness.ts";

/** Limits the work that a host with the network key can cause. A revoked member keeps that key, and can make up identities. */
const RATE = { perSecond: 1, burst: 10, maxSenders: 1_024 } as const;
/** Connections on probation count towards the limit on connections, so most of that must remain for members. */
const SLOTS = { perHost: 1, inAll: 16 } as const;

/** Who opened a connection: this peer, or the given host. */
export type Opener = "self" | { readonly host: string };

/**
 * Lets an unknown peer stay connected for the introduction, in which it can prove that it was admitted while this peer
 * was away. Its requests and gossip wait meanwhile; see `ConnectionReadiness`.
 *
 * Each host has one connection at a time on probation. Outbound ones need no limit, since this peer chose to dial them.
 */
export class Probation {
  readonly #components: GatingComponents;
  readonly #rate = new RateLimiter(RATE);
  readonly #slots = new HostSlots(SLOTS);

  constructor(components: GatingComponents) {
    this.#components = components;
  }

  /** Whether a new connection with this peer may proceed to the introduction. */
  admits(peer: NodeId, opener: Opener): boolean {
    const { gater, introduction } = this.#components;
    if (gater.allows(peer)) return true;
    const hasRoom = opener === "self" || this.#slots.hasRoom(opener.host);
    return hasRoom && introduction !== undefined && gater.isUnknown?.(peer) === true;
  }

  /**
   * Runs a connection's introduction, if its peer is allowed or can be put on probation.
   *
   * @throws MeshError PERMISSION_DENIED otherwise, or if it has to make room for another; the errors of `introduce`. The
   *   caller must then close the connection
   */
  run(peer: NodeId, opener: Opener, introduce: () => Promise<void>): Promise<void> {
    const { clock, gater } = this.#components;
    if (!this.admits(peer, opener)) return Promise.reject(notAllowed(peer));
    if (gater.allows(peer) || opener === "self") return introduce();
    if (this.#rate.take(opener.host, clock.monotonic()) > 0) return Promise.reject(notAllowed(peer));
    const eviction = Promise.withResolvers<void>();
    const free = this.#slots.take(opener.host, () => eviction.reject(notAllowed(peer)));
    return Promise.race([introduce(), eviction.promise]).finally(free);
  }
}
