import type { Problem } from "@pi-controller/feature/problems";
import type { NetworkEvent } from "@pi-controller/mesh";
import { isGone } from "@pi-controller/procedures";
import { MINUTE_MS, type NodeId } from "@pi-controller/schema";
import type { Components } from "./components.ts";

/** Longer than it takes to notice a dead node, or to connect to a new one. */
const BROKEN_AFTER_MS = MINUTE_MS;
/** A link flaps from its third loss within this time, until it has gone as long without one. */
const FLAP_WINDOW_MS = 10 * MINUTE_MS;
const FLAP_LOSSES = 3;
/** With client isolation every pair fails, and one problem for each would bury all others. */
const MAX_LISTED_LINKS = 3;
const MAX_NAMES = 10;

const ABOUT_LINKS = {
  severity: "warning",
  remedy:
    "Check the cables, the Wi-Fi signal and any firewall between them, and turn off client isolation on the access point.",
  page: "mesh",
  manual: "guides/topology#a-broken-link",
  right: { verb: "list", resource: "nodes" },
} as const;
const DETOUR = "Requests go through another node, and fail if none reaches both.";

/** Times are monotonic. */
interface History {
  /** Undefined while the link is up. */
  downSinceMs: number | undefined;
  /** The latest losses of the connection, oldest first. */
  lossesMs: readonly number[];
  flapsUntilMs: number;
}

/** Judges this node's links to members that are running. A member that goes down explains its link, and clears its history. */
export class LinkProblems {
  readonly #components: Pick<Components, "clock" | "connector" | "membership" | "network">;
  readonly #histories = new Map<NodeId, History>();

  constructor(components: Pick<Components, "clock" | "connector" | "membership" | "network">) {
    this.#components = components;
  }

  /** Call for each member at the start, and when its state changes. */
  onMember(peer: NodeId): void {
    const { clock, membership, network } = this.#components;
    if (isGone(membership, peer) || membership.stateOf(peer) === "unknown") this.#histories.delete(peer);
    else if (!this.#histories.has(peer)) {
      const isUp = network.status().connections.some((connection) => connection.peer === peer);
      const downSinceMs = isUp ? undefined : clock.monotonic();
      this.#histories.set(peer, { downSinceMs, lossesMs: [], flapsUntilMs: 0 });
    }
  }

  onNetworkEvent(event: NetworkEvent): void {
    if (event.kind === "addresses-changed") return;
    const { clock, connector } = this.#components;
    this.onMember(event.peer);
    const history = this.#histories.get(event.peer);
    if (history === undefined) return;
    const nowMs = clock.monotonic();
    history.downSinceMs = event.kind === "connected" ? undefined : nowMs;
    // A large mesh closes the connections that it does not need.
    if (event.kind === "connected" || !connector.isNeeded(event.peer)) return;
    history.lossesMs = [...history.lossesMs, nowMs]
      .filter((atMs) => nowMs - atMs < FLAP_WINDOW_MS)
      .slice(-FLAP_LOSSES);
    if (history.lossesMs.length === FLAP_LOSSES || nowMs < history.flapsUntilMs) {
      history.flapsUntilMs = nowMs + FLAP_WINDOW_MS;
    }
  }

  current(): Problem[] {
    const { clock, connector, membership } = this.#components;
    const nowMs = clock.monotonic();
    const failedDials = connector.missingNeighbours().filter(({ reason }) => reason !== undefined);
    const unreachable = new Set(failedDials.map(({ peer }) => peer));
    const faults = [...this.#histories].flatMap(([peer, { downSinceMs = nowMs, flapsUntilMs }]) => {
      const isBroken = unreachable.has(peer) && nowMs - downSinceMs >= BROKEN_AFTER_MS;
      const isFaulty = (isBroken || nowMs < flapsUntilMs) && membership.all().includes(peer);
      return isFaulty ? [{ peer, fault: isBroken ? "is broken" : "keeps failing" }] : [];
    });
    if (faults.length > MAX_LISTED_LINKS) return [this.#aboutMany(faults.map(({ peer }) => peer))];
    return faults.map(({ fault, peer }) => this.#aboutOne(peer, fault));
  }

  /** Both ends report the same key and title, so the list has one entry. The lower id sends the alert. */
  #aboutOne(peer: NodeId, fault: string): Problem {
    const { membership, network } = this.#components;
    const ends = [network.self, peer].sort();
    const names = ends.map((end) => membership.nameOf(end)).sort();
    return {
      ...ABOUT_LINKS,
      key: `link ${ends.join(" ")}`,
      title: `The link between ${names.join(" and ")} ${fault}`,
      text: `Both are running. ${DETOUR}`,
      causes: [`links ${peer}`],
      alert: network.self < peer ? { topic: "nodes" } : undefined,
    };
  }

  #aboutMany(peers: readonly NodeId[]): Problem {
    const { membership, network } = this.#components;
    const names = peers.map((peer) => membership.nameOf(peer)).sort();
    const more = names.length > MAX_NAMES ? ` and ${names.length - MAX_NAMES} more` : "";
    return {
      ...ABOUT_LINKS,
      key: `links ${network.self}`,
      title: `${membership.nameOf(network.self)} has failing links to several nodes`,
      text: `They lead to ${names.slice(0, MAX_NAMES).join(", ")}${more}. ${DETOUR}`,
      alert: { topic: "nodes" },
    };
  }
}
