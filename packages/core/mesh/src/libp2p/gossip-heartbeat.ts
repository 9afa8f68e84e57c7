import type { GossipSub } from "@libp2p/gossipsub";
import type { Libp2p } from "@libp2p/interface";
import type { Clock, Logger, Timer } from "@pi-controller/runtime";
import { MESSAGE_CACHE_BEATS } from "./gossip-options.ts";

/** Missed messages are advertised at each heartbeat, so this bounds their delay. */
export const FAST_HEARTBEAT_MS = 700;
/** Outlasts the backoff after a prune (10 s with gossipsub's slack), and the 15 beats between its checks for expiry. */
export const REPAIR_BEATS = 32;

/** `heartbeat` is public in gossipsub's class, but missing from its interface. */
type Router = GossipSub & { heartbeat(): Promise<void> };

/**
 * Adds heartbeats to gossipsub's own slow ones while they have work to do: advertising recent messages, or repairing
 * the topics' meshes. An idle peer is not woken for them.
 */
export class GossipHeartbeat {
  readonly #clock: Clock;
  readonly #logger: Logger;
  #router: Router | undefined;
  #timer: Timer | undefined;
  #beatsLeft = 0;

  constructor(components: { readonly clock: Clock; readonly logger: Logger }) {
    this.#clock = components.clock;
    this.#logger = components.logger;
  }

  start(gossipsub: GossipSub, node: Pick<Libp2p, "addEventListener">): void {
    this.#router = gossipsub as Router;
    const repair = () => this.#beatFast(REPAIR_BEATS);
    gossipsub.addEventListener("message", () => this.advertise());
    gossipsub.addEventListener("subscription-change", repair);
    gossipsub.addEventListener("gossipsub:prune", repair);
    node.addEventListener("peer:disconnect", repair);
  }

  stop(): void {
    this.#router = undefined;
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  /** Call after publishing. Beats until the message has left gossipsub's cache. */
  advertise(): void {
    this.#beatFast(MESSAGE_CACHE_BEATS);
  }

  #beatFast(beats: number): void {
    if (this.#router === undefined) return;
    this.#beatsLeft = Math.max(this.#beatsLeft, beats);
    this.#timer ??= this.#clock.setTimer(() => this.#beat(), FAST_HEARTBEAT_MS);
  }

  #beat(): void {
    this.#timer = undefined;
    if (--this.#beatsLeft > 0) this.#beatFast(this.#beatsLeft);
    this.#router?.heartbeat().catch((error: unknown) => {
      this.#logger.warn({ error }, "A gossip heartbeat failed");
    });
  }
}
