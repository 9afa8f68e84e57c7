import { MeshError, type NodeId, RESTART_WITHIN_MS } from "@pi-controller/schema";
import type { ChannelStore, StoredChannel } from "../channels/channel-store.ts";
import type { AlertsContext, NodeFacts } from "../ports.ts";
import type { AlertState } from "../queue/alert-state.ts";
import { enqueue, type QueuedAlert, withOutage } from "../queue/journal.ts";
import { Debouncer } from "./debouncer.ts";
import type { DepartureTracker } from "./departures.ts";
import { alertId, newAlert } from "./new-alert.ts";

/** After a power cut, the nodes take different times to boot. */
const BOOT_WITHIN_MS = 3 * 60_000;
const BACK_AFTER_MS = 30_000;
/** Nodes that fail together are marked down up to this far apart. */
const TOGETHER_MS = 20_000;

const DOWN_TITLES: Readonly<Record<string, string>> = {
  restart: "did not come back after a restart",
  stop: "did not come back after it was stopped",
};

export interface OutagesComponents
  extends Pick<AlertsContext, "clock" | "membership" | "nodes" | "now" | "roster"> {
  readonly state: Pick<AlertState, "journal" | "updateJournal">;
  readonly store: Pick<ChannelStore, "isSender">;
  readonly departures: Pick<DepartureTracker, "of">;
}

/** The id of a node's `outage`th alert, on which all holders agree without talking. */
export function outageId(node: NodeId, outage: number): string {
  return alertId("outage", node, outage);
}

/** @returns undefined for a member that is not in the roster */
function factsOf(roster: AlertsContext["roster"], node: NodeId): NodeFacts | undefined {
  try {
    return roster.get(node).value;
  } catch (error) {
    if (error instanceof MeshError && error.code === "NOT_FOUND") return undefined;
    throw error;
  }
}

/** @returns 0 if this node has never heard from the other */
export function bootEpochOf(roster: AlertsContext["roster"], node: NodeId): number {
  return factsOf(roster, node)?.membership.bootEpoch ?? 0;
}

/**
 * Reports to one channel when nodes go down and come back. Every holder tracks the timing, so that the next can take over
 * at once.
 */
export class Outages {
  readonly #components: OutagesComponents;
  readonly #debouncer: Debouncer;
  readonly #startedMs: number;

  constructor(components: OutagesComponents) {
    this.#components = components;
    this.#debouncer = new Debouncer(components.clock);
    this.#startedMs = components.clock.monotonic();
  }

  tick(channel: StoredChannel): void {
    const { nodes, state, store } = this.#components;
    const { delaySeconds, id, paused, topics } = channel.record;
    const isWatched = channel.destination !== undefined && !paused && topics.includes("nodes");
    const { outages } = state.journal(id);
    const changes = (isWatched ? nodes.all() : [])
      .map((node) => ({ node, outage: (outages[node] ?? 0) + 1 }))
      .filter(({ node, outage }) => (isDown(outage) ? this.#isMissing(node) : this.#isPresent(node)))
      .map((change) => ({ ...change, key: `${change.node} ${change.outage}` }));
    const ages = this.#debouncer.observe(changes.map(({ key }) => key));
    const isDue = ({ key, node, outage }: (typeof changes)[number], earlyMs: number) => {
      const waitMs = this.#waitMs(node, outage, delaySeconds * 1_000);
      return (ages.get(key) ?? 0) >= waitMs - Math.min(earlyMs, waitMs / 2);
    };
    if (!changes.some((change) => isDue(change, 0)) || !store.isSender(channel)) return;
    for (const { node, outage } of changes.filter((change) => isDue(change, TOGETHER_MS))) {
      const alert = isDown(outage) ? this.#downAlert(node, outage) : this.#backAlert(node, outage);
      state.updateJournal(id, (journal) => withOutage(enqueue(journal, [alert]), node, outage));
    }
  }

  #isMissing(node: NodeId): boolean {
    const { departures, membership } = this.#components;
    return !["alive", "suspect"].includes(membership.stateOf(node)) && departures.of(node) !== "shutdown";
  }

  /** A node that sees nobody else does not declare itself back, or it would contradict the others again and again. */
  #isPresent(node: NodeId): boolean {
    const { nodes } = this.#components;
    if (node !== nodes.self) return nodes.isAlive(node);
    return nodes.all().some((other) => other !== node && nodes.isAlive(other));
  }

  #waitMs(node: NodeId, outage: number, delayMs: number): number {
    const { clock, departures, membership, roster } = this.#components;
    if (!isDown(outage)) return Math.min(delayMs, BACK_AFTER_MS);
    if (departures.of(node) !== undefined) return Math.max(delayMs, RESTART_WITHIN_MS);
    const mayBeBooting =
      clock.monotonic() - this.#startedMs < BOOT_WITHIN_MS && bootEpochOf(roster, node) === 0;
    return mayBeBooting || membership.stateOf(node) === "unknown"
      ? Math.max(delayMs, BOOT_WITHIN_MS)
      : delayMs;
  }

  #downAlert(node: NodeId, outage: number): QueuedAlert {
    const { departures, nodes, now, roster } = this.#components;
    const [name, self] = [nodes.nameOf(node), nodes.nameOf(nodes.self)];
    const isOff = (each: NodeId): boolean => ["shutdown", "stop"].includes(departures.of(each) ?? "");
    const expected = nodes.all().filter((each) => nodes.isAlive(each) || !isOff(each));
    const hasMajority = expected.filter((each) => nodes.isAlive(each)).length * 2 > expected.length;
    const title = `${name} ${DOWN_TITLES[departures.of(node) ?? ""] ?? "is down"}`;
    const text = hasMajority
      ? "Check its power supply and network connection."
      : `${self} cannot reach it. Check the power supply and network connection of both nodes.`;
    const id = outageId(node, outage);
    const alert = newAlert({ id, topic: "nodes", severity: "critical", title, text, node }, now());
    return hasMajority ? alert : { ...alert, unconfirmed: { outage, bootEpoch: bootEpochOf(roster, node) } };
  }

  #backAlert(node: NodeId, outage: number): QueuedAlert {
    const { nodes, now } = this.#components;
    const title = `${nodes.nameOf(node)} is back`;
    return newAlert(
      { id: outageId(node, outage), topic: "nodes", severity: "info", title, text: "", node },
      now(),
    );
  }
}

function isDown(outage: number): boolean {
  return outage % 2 === 1;
}
