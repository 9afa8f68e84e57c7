// The problems of a cluster that no node's own checks can report. Every node derives them from the records.
import { nodeProblemKey, type Problem } from "@pi-controller/feature/problems";
import { asSentence } from "@pi-controller/feature/sentence";
import { clusterOutageKey } from "@pi-controller/kube/failures";
import type { ClusterRecord } from "../records.ts";
import { unfinishedChanges, type ViewedNode } from "../views/cluster-view.ts";

type Wording = Pick<Problem, "causes" | "key" | "remedy" | "severity" | "text" | "title">;

export interface JudgedCluster {
  readonly record: ClusterRecord;
  readonly nodes: readonly ViewedNode[];
}

/** @param cluster one that no operation is changing */
export function clusterProblems(cluster: JudgedCluster): Problem[] {
  const { id } = cluster.record;
  const outage = outageOf(cluster);
  const wordings = outage ? [outage] : cluster.nodes.flatMap((node) => nodeProblem(cluster, node) ?? []);
  return wordings.map((wording) => ({
    ...wording,
    page: `clusters/${id}`,
    manual: "guides/clusters#check-its-health",
    right: { verb: "get", resource: "clusters", name: id },
    isMeshWide: true,
  }));
}

function outageOf({ nodes, record: { adopted, id } }: JudgedCluster): Wording | undefined {
  const servers = nodes.filter(({ record }) => record.role === "server");
  if (servers.some(({ isAlive }) => isAlive)) return undefined;
  const common = { key: clusterOutageKey(id), severity: "critical" } as const;
  if (adopted !== undefined) {
    // K3s runs without its peer, and other servers may have none.
    return {
      ...common,
      title: `Cluster ${id} has no server in the mesh that is up`,
      remedy: `Start one. Or add one to the mesh and run pictl clusters adopt ${id}, or run pictl clusters detach ${id}.`,
      causes: servers.map(({ record }) => nodeProblemKey(record.node)),
    };
  }
  if (servers.length === 0) {
    const remedy = `Restore it with pictl clusters restore ${id}, or delete it.`;
    return { ...common, title: `Cluster ${id} has no server left`, remedy };
  }
  return {
    ...common,
    title: `Cluster ${id} has no server running`,
    remedy: `Start its servers. If they are lost for good, replace or revoke them, and run pictl clusters restore ${id}.`,
    causes: servers.map(({ record }) => nodeProblemKey(record.node)),
  };
}

function nodeProblem(
  { record: cluster }: JudgedCluster,
  { health, isAlive, name, record }: ViewedNode,
): Wording | undefined {
  const problem = (claim: string, remedy: string): Wording => ({
    key: `member of cluster ${cluster.id} ${record.node}`,
    severity: "warning",
    title: `Cluster ${cluster.id} is degraded: ${name} ${claim}`,
    remedy,
    causes: [nodeProblemKey(record.node)],
  });
  if (record.adopted !== undefined) {
    const remove = `pictl clusters remove-node ${cluster.id} ${name}`;
    if (!isAlive) return problem("is offline", `Start it, or if it is gone for good, run ${remove}.`);
    const again = `Run pictl clusters adopt ${cluster.id} or pictl clusters detach ${cluster.id} again.`;
    return record.state === "joining" ? problem("is only partly adopted", again) : undefined;
  }
  if (!isAlive) return problem("is offline", "Start it, replace it, or remove it from the cluster.");
  if (record.state === "joining")
    return problem("has not finished joining", "Remove it from the cluster, and add it again.");
  const drift = unfinishedChanges(cluster, record, health?.version ?? null);
  return drift.length === 0 ? undefined : problem("needs attention", drift.map(asSentence).join(" "));
}
