import type { NodeId } from "@pi-controller/schema";
import type { AlertsContext } from "../ports.ts";
import type { Journal, QueuedAlert } from "../queue/journal.ts";
import { alertId, newAlert } from "./new-alert.ts";

/** Notices nodes that have been removed from the mesh, and so can no longer end their alerts. */
export class Removals {
  readonly #components: Pick<AlertsContext, "nodes" | "now">;
  /** A node's name is forgotten with the node, so it is kept here. */
  readonly #names = new Map<NodeId, string>();

  constructor(components: Pick<AlertsContext, "nodes" | "now">) {
    this.#components = components;
  }

  /** @returns a closing alert for each node that was removed since the last call. All nodes give it the same id */
  take(): QueuedAlert[] {
    const { nodes, now } = this.#components;
    const members = new Set(nodes.all());
    for (const node of members) this.#names.set(node, nodes.nameOf(node));
    const removed = [...this.#names].filter(([node]) => !members.has(node));
    for (const [node] of removed) this.#names.delete(node);
    return removed.map(([node, name]) => {
      const wording = { title: `${name} is no longer in the mesh`, text: "Its earlier alerts have ended." };
      const id = alertId("removal", node);
      return newAlert({ ...wording, id, topic: "nodes", severity: "info", node, page: "nodes" }, now());
    });
  }
}

/** Whether a channel has reported that a node was down, or has recently warned about it. */
export function mentionsTrouble({ outages, recent, waiting }: Journal, node: NodeId): boolean {
  const warnings = [...recent, ...waiting].filter(
    ({ severity, topic }) => severity !== "info" && topic !== "security",
  );
  return node in outages || warnings.some((alert) => alert.node === node);
}
