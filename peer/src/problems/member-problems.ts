// The problems of a member's core, which belong to no feature.
import type { KnownNodes } from "@pi-controller/feature";
import type { Problem } from "@pi-controller/feature/problems";
import type { NodeId } from "@pi-controller/schema";

type Nodes = Pick<KnownNodes, "nameOf" | "self">;

export interface MemberState {
  /** The nodes whose mesh document conflicts with this node's. */
  readonly forkedPeers: readonly NodeId[];
  /** The members that do not recognize this node. */
  readonly unknownTo: readonly string[];
  /** When this node found that its card is an old copy; undefined if it is not, or an admin has settled that. */
  readonly oldCardFoundAt: string | undefined;
}

const right = { verb: "list", resource: "nodes" } as const;

export function memberProblems(
  nodes: Nodes,
  { forkedPeers, oldCardFoundAt, unknownTo }: MemberState,
): Problem[] {
  const problems: Problem[] = [];
  if (forkedPeers.length > 0) problems.push(forkProblem(nodes, forkedPeers));
  if (unknownTo.length > 0) problems.push(rejectionProblem(nodes, unknownTo));
  if (oldCardFoundAt !== undefined) problems.push(oldCardProblem(nodes, oldCardFoundAt));
  return problems;
}

/** Both sides use the same title, so that they share one entry. */
function forkProblem(nodes: Nodes, others: readonly NodeId[]): Problem {
  return {
    key: "documents",
    severity: "critical",
    title: "Nodes disagree about the mesh's settings",
    text: `The mesh document on ${nodes.nameOf(nodes.self)} conflicts with the one on ${namesOf(nodes, others)}.`,
    remedy: "Stop the nodes on one side, move their documents directories away, and start them again.",
    page: "mesh",
    manual: "guides/disks#conflicting-documents",
    right,
    alert: { topic: "nodes" },
  };
}

/** It sends no alert, because this node already reports that the others are unreachable. */
function rejectionProblem(nodes: Nodes, others: readonly string[]): Problem {
  return {
    key: "membership",
    severity: "critical",
    title: `${nodes.nameOf(nodes.self)} is no longer accepted by the mesh`,
    text: `It is unknown to ${namesOf(nodes, others)}.`,
    remedy: "Make it leave the mesh, and add it again.",
    page: "mesh",
    manual: "guides/mesh#leaving-a-mesh",
    right,
  };
}

/** The event `storage.card.outdated` sends the alert. */
function oldCardProblem(nodes: Nodes, foundAt: string): Problem {
  return {
    key: "old-card",
    severity: "critical",
    title: `${nodes.nameOf(nodes.self)} booted from an old copy of its SD card`,
    text: "Outputs and rules that changed after the copy was made are turned off.",
    remedy:
      "Restore its newer devices and rules from the banner in the web UI, and then dismiss that banner.",
    page: `nodes/${nodes.self}`,
    manual: "guides/cards#old-cards",
    right,
    sinceMs: Date.parse(foundAt),
  };
}

function namesOf(nodes: Nodes, ids: readonly NodeId[]): string {
  return ids.map((id) => nodes.nameOf(id)).join(", ");
}
