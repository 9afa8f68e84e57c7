import { fieldError, MeshError, type NodeId } from "@pi-controller/schema";
import type { NodeUpdatesView, UpdateSelection } from "../contract/debian.ts";
import { labelledNodes } from "../node-versions.ts";
import type { DebianComponents } from "./components.ts";
import { NEVER_CHECKED, nodeUpdatesCollection } from "./records.ts";

const UNKNOWN = "It has not reported its updates yet";
const NO_HELPER =
  "It has no root helper: update it with apt on the node, or start pi-controller-helper.socket";

type Components = Pick<DebianComponents, "boardOf" | "documents" | "nodes" | "roster">;

/**
 * What the selected nodes have last published about their updates.
 *
 * @returns named nodes in the given order, and others sorted by name
 * @throws MeshError NOT_FOUND for an unknown node; INVALID_ARGUMENT for invalid labels, or for both names and labels
 */
export function nodeUpdates(
  components: Components,
  { labels, nodes: named = [] }: UpdateSelection = {},
): NodeUpdatesView[] {
  const { nodes } = components;
  if (named.length > 0 && labels !== undefined)
    throw fieldError("Invalid selection", "labels", "select nodes by name or by label, not both");
  const members = new Set(nodes.all());
  const unknown = named.find((id) => !members.has(id));
  if (unknown !== undefined) throw new MeshError("NOT_FOUND", `Node ${unknown} is not a member of the mesh`);
  if (named.length > 0) return [...new Set(named)].map((id) => viewOf(components, id));
  return labelledNodes(components, labels)
    .filter((id) => members.has(id))
    .map((id) => viewOf(components, id));
}

/** Whether a node has these labels; true without any. */
export function hasLabels(components: Components, node: NodeId, labels: string | undefined): boolean {
  return labels === undefined || nodeUpdates(components, { labels }).some(({ id }) => id === node);
}

function viewOf({ boardOf, documents, nodes }: Components, id: NodeId): NodeUpdatesView {
  const record = documents.node(id).collection(nodeUpdatesCollection).get(id);
  const summary = record?.summary ?? NEVER_CHECKED;
  const isAlive = nodes.isAlive(id);
  return {
    id,
    name: nodes.nameOf(id),
    isAlive,
    ...summary,
    activity: isAlive ? summary.activity : null,
    obstacle: record === undefined ? UNKNOWN : record.hasRoot ? null : NO_HELPER,
    simulated: boardOf(id)?.simulated ?? false,
  };
}
