import type { MeshEvent, NodeId } from "@pi-controller/schema";
import type { AlertsContext, AlertsPorts } from "../ports.ts";
import type { AlertState, Departure } from "../queue/alert-state.ts";
import { Debouncer } from "./debouncer.ts";

/** A node stays alive for a moment after announcing its shutdown. After this long, it must have come back. */
const BACK_AFTER_MS = 30_000;

export interface DepartureTrackerComponents
  extends Pick<AlertsContext, "clock" | "membership" | "nodes">,
    Pick<AlertsPorts, "downtimeOf"> {
  readonly state: Pick<AlertState, "departures" | "setDeparture">;
}

/** Tracks which nodes were shut down or restarted on purpose. */
export class DepartureTracker {
  readonly #components: DepartureTrackerComponents;
  readonly #returns: Debouncer;

  constructor(components: DepartureTrackerComponents) {
    this.#components = components;
    this.#returns = new Debouncer(components.clock);
  }

  /**
   * @returns `stop` if the peer was stopped from outside, which looks the same for `sudo reboot` and `sudo poweroff`; undefined if
   *   nobody planned for the node to be away
   */
  of(node: NodeId): Departure | "stop" | undefined {
    const { downtimeOf, state } = this.#components;
    const departure = state.departures[node];
    return downtimeOf(node) ?? (departure === "shutdown" ? "stop" : departure);
  }

  onEvent({ data, source, type }: MeshEvent): void {
    const { nodes, state } = this.#components;
    if (source === nodes.self) return;
    if (type === "cluster.node.started") state.setDeparture(source, undefined);
    if (type === "cluster.node.stopping") {
      state.setDeparture(source, data["reason"] === "restarted" ? "restart" : "shutdown");
    }
  }

  /** Follows membership too, because events can be lost. */
  tick(): void {
    const { membership, nodes, state } = this.#components;
    const members = nodes.all();
    for (const node of members) {
      if (membership.stateOf(node) === "left") state.setDeparture(node, state.departures[node] ?? "shutdown");
    }
    const obsolete = Object.keys(state.departures).filter(
      (node) => nodes.isAlive(node) || !members.includes(node),
    );
    for (const [node, ageMs] of this.#returns.observe(obsolete)) {
      if (ageMs >= BACK_AFTER_MS) state.setDeparture(node, undefined);
    }
  }
}
