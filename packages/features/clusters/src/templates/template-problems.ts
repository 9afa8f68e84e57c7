import { nodeProblemKey, type Problem } from "@pi-controller/feature/problems";
import type { NodeId } from "@pi-controller/schema";

/** The problem of a template whose contents no live node has. @param holders the offline nodes that have them */
export function unavailableTemplate(name: string, holders: readonly NodeId[]): Problem {
  return {
    key: `template ${name}`,
    severity: "warning",
    title: `The cluster template ${name} is unavailable`,
    text: "No running node has its contents, so it cannot be applied to a node or backed up.",
    remedy:
      holders.length > 0
        ? "Start a node that has it, or save the template again."
        : "Save the template again.",
    page: "clusters",
    manual: "guides/clusters#k3s-settings",
    right: { verb: "list", resource: "clusters" },
    causes: holders.map(nodeProblemKey),
    isMeshWide: true,
  };
}
