import { backoffMs, RecentMap } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import pLimit from "p-limit";
import { isPresent } from "../membership/member-table.ts";
import type { RelayComponents } from "./ports.ts";
import type { Route } from "./route.ts";
import { searchRoute } from "./route-search.ts";

/**
 * A link flaps if it fails again within this time. It must then work for as long before requests return to it, or it would fail
 * them at every cut. They return to any other link at once, since a relay is one more node that can fail.
 */
export const STABLE_MS = 30_000;
const SEARCH_BACKOFF = { initialMs: 1_000, maximumMs: 30_000, jitterFraction: 0.2 } as const;
const MAX_SEARCHES_AT_A_TIME = 8;
const MAX_DETOURS = 1_024;

/** A member whose direct link has failed. Times are monotonic. */
interface Detour {
  route?: Route | undefined;
  search?: Promise<Route | undefined> | undefined;
  failedSearches: number;
  nextSearchMs: number;
  /** When the direct link was last known to be down. */
  downMs: number;
  readonly isFlapping: boolean;
}

/** Keeps a route to each member that cannot be reached directly. Requests drive it. */
export class Router {
  readonly #components: RelayComponents;
  readonly #detours = new RecentMap<NodeId, Detour>(MAX_DETOURS);
  /** When requests last returned from a relay to the direct link. */
  readonly #returnedMs = new RecentMap<NodeId, number>(MAX_DETOURS);
  readonly #inTurn = pLimit(MAX_SEARCHES_AT_A_TIME);
  #lastRelay: NodeId | undefined;

  constructor(components: RelayComponents) {
    this.#components = components;
  }

  /** The route for the next request; undefined if there is none, or the direct link has recovered. */
  routeTo(peer: NodeId): Route | undefined {
    const { clock, gater, isLinked, members } = this.#components;
    const detour = this.#detours.get(peer);
    if (detour === undefined) return undefined;
    if (!isLinked(peer)) detour.downMs = clock.monotonic();
    const isOver = detour.isFlapping ? clock.monotonic() - detour.downMs >= STABLE_MS : isLinked(peer);
    if (isOver || !gater.allows(peer) || !isPresent(members.stateOf(peer))) this.#forget(peer);
    else if (detour.route?.isUsable) return detour.route;
    return undefined;
  }

  /** Whether the last requests to a member went through a relay, even if that route has ended. */
  hasRelayed(peer: NodeId): boolean {
    return this.#detours.get(peer)?.route !== undefined;
  }

  /** Call when a direct connection opens, from which the link's stable time counts. */
  connected(peer: NodeId): void {
    const detour = this.#detours.get(peer);
    if (detour === undefined) return;
    detour.downMs = this.#components.clock.monotonic();
    if (!detour.isFlapping) detour.route?.retire();
  }

  /** Finds a route. Concurrent calls share a search, and after a failed one, none runs for a while. Never rejects. */
  async find(peer: NodeId): Promise<Route | undefined> {
    const nowMs = this.#components.clock.monotonic();
    const isFlapping = nowMs - (this.#returnedMs.get(peer) ?? Number.NEGATIVE_INFINITY) < STABLE_MS;
    const detour = this.#detours.get(peer) ?? {
      failedSearches: 0,
      nextSearchMs: 0,
      downMs: nowMs,
      isFlapping,
    };
    this.#detours.set(peer, detour);
    if (detour.route?.isUsable) return detour.route;
    if (nowMs < detour.nextSearchMs) return undefined;
    detour.search ??= this.#inTurn(() => this.#search(peer, detour));
    return detour.search;
  }

  #forget(peer: NodeId): void {
    const { clock, isLinked, logger } = this.#components;
    if (this.hasRelayed(peer) && isLinked(peer)) {
      this.#returnedMs.set(peer, clock.monotonic());
      logger.info({ peer }, "Reaching a peer directly again");
    }
    this.#detours.get(peer)?.route?.retire();
    this.#detours.delete(peer);
  }

  async #search(peer: NodeId, detour: Detour): Promise<Route | undefined> {
    const { clock, logger, random } = this.#components;
    const before = detour.route;
    const route = await searchRoute(this.#components, peer, {
      likely: before?.relay ?? this.#lastRelay,
      failed: before?.hasFailed ? before.relay : undefined,
    });
    before?.retire();
    // The direct link may have recovered during the search.
    if (this.#detours.get(peer) !== detour) route?.retire();
    detour.search = undefined;
    detour.route = route;
    if (route === undefined) {
      detour.nextSearchMs = clock.monotonic() + backoffMs(++detour.failedSearches, SEARCH_BACKOFF, random);
      return undefined;
    }
    detour.failedSearches = 0;
    this.#lastRelay = route.relay;
    if (route.relay !== before?.relay)
      logger.info({ peer, relay: route.relay }, "Reaching a peer through a relay");
    return route;
  }
}
