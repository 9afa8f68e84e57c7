// Deployments as rows of the list that also has Compose apps.
import type { NodeId } from "@pi-controller/schema";
import type { DeploymentSummary } from "../contract/deployments.ts";
import type { DeploymentStatus } from "../contract/status.ts";
import type { DeploymentsPorts } from "../ports.ts";

export interface ClusterApp {
  readonly name: string;
  readonly kind: "cluster";
  readonly state: "pending" | "starting" | "running" | "unhealthy" | "crashing" | "stopped" | "unknown";
  readonly problem: string | null;
  /** The nodes that have its volumes. Other replicas may run anywhere in their clusters. */
  readonly nodes: NodeId[];
  readonly clusters: string[];
  readonly urls: string[];
  readonly hasNewerImage: false;
  readonly backedUpAt: string | null;
}

const MAX_PROBLEM_LENGTH = 1_024;
const STATES: Readonly<Record<DeploymentStatus["state"], ClusterApp["state"]>> = {
  Pending: "pending",
  Applying: "starting",
  Progressing: "starting",
  Available: "running",
  Degraded: "unhealthy",
  Deleting: "stopped",
  Deleted: "stopped",
};

export function clusterApp(
  { id, status }: DeploymentSummary,
  findCluster: DeploymentsPorts["findCluster"],
  backedUpAt: string | null = null,
): ClusterApp {
  const { rollout, state, summary, units, urls = [] } = status;
  const hasProblem = state === "Degraded" || state === "Deleting" || rollout === "rolled-back";
  const nodes = units.flatMap(({ cluster, functions }) =>
    (findCluster(cluster)?.nodes ?? []).filter(({ kubeName }) =>
      functions.some(({ volumeNode }) => volumeNode === kubeName),
    ),
  );
  return {
    name: id,
    kind: "cluster",
    state: stateOf(status),
    problem: hasProblem ? summary.slice(0, MAX_PROBLEM_LENGTH) : null,
    nodes: nodes.map(({ node }) => node),
    clusters: units.map(({ cluster }) => cluster),
    urls,
    hasNewerImage: false,
    backedUpAt,
  };
}

function stateOf({ state, units }: DeploymentStatus): ClusterApp["state"] {
  if (state !== "Degraded") return STATES[state];
  if (units.every((unit) => unit.state === "Unknown")) return "unknown";
  return units.some(({ reason }) => reason === "CrashLoopBackOff") ? "crashing" : "unhealthy";
}
