import type { KnownNodes } from "@pi-controller/feature";
import type { Problem } from "@pi-controller/feature/problems";

/** This node, as the subject of a problem. */
export interface OwnNode {
  readonly name: string;
  /** The fields that its warnings have in common. */
  readonly warning: Pick<Problem, "page" | "right" | "severity">;
}

/** A node can be renamed, so do not keep the result. */
export function ownNode(nodes: Pick<KnownNodes, "nameOf" | "self">): OwnNode {
  const { self } = nodes;
  return {
    name: nodes.nameOf(self),
    warning: {
      severity: "warning",
      page: `nodes/${self}`,
      right: { verb: "get", resource: "nodes", name: self },
    },
  };
}
