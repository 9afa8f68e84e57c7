import type { KnownNodes } from "@pi-controller/feature";
import type { Problem } from "@pi-controller/feature/problems";
import type { MeshEvent } from "@pi-controller/schema";

/** Reports a node that has stayed on, because its owner may believe that it is safe to unplug. */
export function powerIncidentOf(
  { node, type }: Pick<MeshEvent, "node" | "type">,
  nodes: Pick<KnownNodes, "nameOf">,
): Problem | undefined {
  if (type !== "power.node.stayed-on") return undefined;
  return {
    key: "stayed on",
    severity: "warning",
    title: `${nodes.nameOf(node)} did not restart or shut down`,
    text: "It stayed on, so its outputs can be switched again.",
    remedy: "Look for the cause with journalctl on that node, and try again.",
    page: "power",
    manual: "guides/power#when-something-goes-wrong",
    right: { verb: "list", resource: "power" },
  };
}
