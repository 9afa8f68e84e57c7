import { RateLimiter } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import { type GatingComponents, notAllowed } from "./readiness.ts";

/** Limits the work and the log lines that strangers with the network key can cause. */
const RATE = { perSecond: 1, burst: 10, maxSenders: 1 } as const;

type Direction = "inbound" | "outbound";

/**
 * Lets an unknown peer stay connected for the introduction, in which it can prove that it was admitted while this peer
 * was away. Its requests and gossip wait meanwhile; see `ConnectionReadiness`.
 *
 * Only one inbound connection at a time is on probation. Outbound ones need no limit, since this peer chose to dial them.
 */
export class Probation {
  readonly #components: GatingComponents;
  readonly #rate = new RateLimiter(RATE);
  #isTaken = false;

  constructor(components: GatingComponents) {
    this.#components = components;
  }

  /** Whether a new connection with this peer may proceed to the introduction. */
  admits(peer: NodeId, direction: Direction): boolean {
    const { gater, introduction } = this.#components;
    if (gater.allows(peer)) return true;
    const hasRoom = direction === "outbound" || !this.#isTaken;
    return hasRoom && introduction !== undefined && gater.isUnknown?.(peer) === true;
  }

  /**
   * Runs a connection's introduction, if its peer is allowed or can be put on probation.
   *
   * @throws MeshError PERMISSION_DENIED otherwise; the errors of `introduce`
   */
  run(peer: NodeId, direction: Direction, introduce: () => Promise<void>): Promise<void> {
    const { clock, gater } = this.#components;
    if (!this.admits(peer, direction)) return Promise.reject(notAllowed(peer));
    if (gater.allows(peer) || direction === "outbound") return introduce();
    if (this.#rate.take("", clock.monotonic()) > 0) return Promise.reject(notAllowed(peer));
    this.#isTaken = true;
    return introduce().finally(() => {
      this.#isTaken = false;
    });
  }
}
