import type { NodeUseCases } from "@pi-controller/nodes";
import type { NodeView } from "@pi-controller/schema";

const PAGE = 500;

/** The whole roster, which is served in pages. */
export function allNodes(nodes: Pick<NodeUseCases, "list">): readonly NodeView[] {
  const found: NodeView[] = [];
  for (let cursor: string | undefined; ; ) {
    const page = nodes.list({ limit: PAGE, sort: "name", ...(cursor === undefined ? {} : { cursor }) });
    found.push(...page.items);
    if (page.nextCursor === null) return found;
    cursor = page.nextCursor;
  }
}
