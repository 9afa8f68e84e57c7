import type { NodeUseCases } from "@pi-controller/roster";
import type { NodeView } from "@pi-controller/schema";

/** The whole roster, as one page. */
export function allNodes(nodes: Pick<NodeUseCases, "list">): readonly NodeView[] {
  return nodes.list({ limit: Number.POSITIVE_INFINITY, sort: "name" }).items;
}
