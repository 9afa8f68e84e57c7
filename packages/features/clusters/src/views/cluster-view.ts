import type { OperationView } from "@pi-controller/operations";
import type * as z from "zod";
import type { ClusterNodeView, ClusterView } from "../contract/index.ts";
import type { readKubeNodes } from "../node-procedures.ts";
import { type ClusterRecord, type KubeHealthRecord, type KubeNodeRecord, referenceTo } from "../records.ts";
import { compareVersions, waysOutOfUpgrade } from "../survey/k3s-version.ts";
import { apiUrls } from "./api-urls.ts";
import { clusterUsage, type MeasuredMachine } from "./cluster-usage.ts";

type SeenNode = z.infer<typeof readKubeNodes.output>[number];

export interface SeenCluster {
  /** Undefined if no server has answered. */
  readonly nodes: readonly SeenNode[] | undefined;
  /** In ms since 1970; null if no server was ever asked. */
  readonly askedAtMs: number | null;
}

export interface ViewedNode {
  readonly record: KubeNodeRecord;
  readonly name: string;
  readonly isAlive: boolean;
  readonly health: KubeHealthRecord | undefined;
}

export interface ViewedCluster {
  readonly record: ClusterRecord;
  readonly nodes: readonly ViewedNode[];
  readonly seen: SeenCluster;
  /** The operation that is changing the cluster, if any. */
  readonly operation: OperationView | undefined;
  readonly machines: readonly MeasuredMachine[];
}

export const NOT_REGISTERED =
  "This node is no longer registered with Kubernetes: if it does not rejoin within 20 minutes, remove it from the cluster and add it again";

export const NO_QUORUM = "etcd has no quorum";

const DOWN_BUT_LISTED =
  "It is down, but Kubernetes still lists it as ready. If that lasts, only Pi-Controller has stopped on it";

export function clusterView(cluster: ViewedCluster): ClusterView {
  const { machines, nodes, operation, record, seen } = cluster;
  const views = nodes.map((node) => nodeView(node, seen.nodes, operation, record));
  const unknownNodes = (seen.nodes ?? [])
    .map(({ kubeName }) => kubeName)
    .filter((name) => operation === undefined && !views.some(({ kubeName }) => kubeName === name));
  const needsRecovery = record.datastore === "etcd" && operation === undefined && isRecoveryDue(cluster);
  const usage = clusterUsage(nodes, machines);
  const { uid: _, adopted: _adopted, template, ...shown } = record;
  return {
    ...shown,
    ...(template && { template: referenceTo(template) }),
    ...stateOf(cluster, views, unknownNodes),
    needsRecovery,
    ...(usage && { usage }),
    ...(unknownNodes.length > 0 && { unknownNodes }),
    apiUrls: apiUrls(nodes.map((node) => node.record).filter(({ role }) => role === "server")),
    nodes: views,
    asOf: seen.askedAtMs === null ? null : new Date(seen.askedAtMs).toISOString(),
    operation: operation?.id ?? null,
  };
}

function nodeView(
  node: ViewedNode,
  seenNodes: readonly SeenNode[] | undefined,
  operation: OperationView | undefined,
  cluster: ClusterRecord,
): ClusterNodeView {
  const { record, name, health, isAlive } = node;
  const seen = seenNodes?.find(({ kubeName }) => kubeName === record.kubeName);
  const version = versionOf(seen, health?.version ?? null);
  // The last findings of a node that is down are out of date, and their advice cannot be followed.
  const drift = isAlive ? [...(health?.drift ?? [])] : [];
  if (!isAlive && seen?.isReady) drift.push(DOWN_BUT_LISTED);
  if (operation === undefined) drift.push(...unfinishedChanges(cluster, record, version));
  if (seenNodes !== undefined && seen === undefined && record.state === "member" && operation === undefined) {
    drift.push(NOT_REGISTERED);
  }
  return {
    node: record.node,
    name,
    kubeName: record.kubeName,
    role: record.role,
    reason: record.reason,
    state: nodeState(node, seen, operation),
    version,
    certificateExpiresAt: health?.certificateExpiresAt ?? null,
    drift: [...new Set(drift)],
    simulated: record.simulated,
  };
}

/** Kubernetes keeps listing the version of the last kubelet that worked, whatever has been installed since. */
function versionOf(seen: SeenNode | undefined, installed: string | null): string | null {
  const listed = seen?.version ?? null;
  if (listed === null || installed === null) return listed ?? installed;
  return seen?.isReady && compareVersions(listed, installed) >= 0 ? listed : installed;
}

/** What an upgrade or a template's rollout has left undone on a node. @param version the K3s that it runs, if known */
export function unfinishedChanges(
  cluster: ClusterRecord,
  node: KubeNodeRecord,
  version: string | null,
): string[] {
  // Its owner upgrades an adopted cluster, at any pace.
  if (cluster.adopted !== undefined) return [];
  const drift: string[] = [];
  if (version !== null && version !== cluster.version) {
    const fact = `It runs K3s ${version} instead of ${cluster.version}`;
    drift.push(
      compareVersions(version, cluster.version) > 0
        ? `${fact}. ${waysOutOfUpgrade(cluster.id, cluster.version, version)}`
        : `${fact}: run the upgrade again`,
    );
  }
  if (node.template?.revision !== cluster.template?.revision) {
    const template = cluster.template?.name ?? "none";
    drift.push(
      `Its template differs from the cluster's: run pictl clusters set-template ${cluster.id} ${template}`,
    );
  }
  return drift;
}

function nodeState(
  { record, isAlive }: ViewedNode,
  seen: SeenNode | undefined,
  operation: OperationView | undefined,
): ClusterNodeView["state"] {
  if (operation?.steps.some(({ id }) => id === `remove.${record.kubeName}`)) return "leaving";
  if (record.state === "joining") return "joining";
  if (seen === undefined) return isAlive ? "unknown" : "not-ready";
  if (!seen.isReady) return "not-ready";
  if (!isAlive) return "unknown";
  return seen.isCordoned ? "cordoned" : "ready";
}

/** Whether half of the servers or more are down, but not all. */
function hasLostMajority({ nodes }: ViewedCluster): boolean {
  const servers = nodes.filter(({ record }) => record.role === "server");
  const live = servers.filter(({ isAlive }) => isAlive).length;
  return live > 0 && live * 2 <= servers.length;
}

/** The first node that has found a fault that only a recovery repairs. A missing quorum is none: it is part of every start. */
function strandedNode({ nodes, record }: ViewedCluster): ViewedNode | undefined {
  const asksForRecovery = (text: string) =>
    text.includes(`pictl clusters recover ${record.id}`) && !text.startsWith(NO_QUORUM);
  return nodes.find(({ health, isAlive }) => isAlive && health?.drift.some(asksForRecovery));
}

function isRecoveryDue(cluster: ViewedCluster): boolean {
  const { nodes, seen } = cluster;
  const hasNoQuorum =
    seen.nodes === undefined ||
    nodes.some(({ health, isAlive }) => isAlive && health?.drift.some((text) => text.startsWith(NO_QUORUM)));
  return strandedNode(cluster) !== undefined || (hasNoQuorum && hasLostMajority(cluster));
}

/** Says why no server answers, and what to do. */
function outageSummary(cluster: ViewedCluster): string {
  const { id } = cluster.record;
  const servers = cluster.nodes.filter(({ record }) => record.role === "server");
  const down = servers.filter(({ isAlive }) => !isAlive).map(({ name }) => `${name} is down`);
  if (down.length === servers.length)
    return `None of its servers is responding. If they are lost for good, replace or revoke them, and run pictl clusters restore ${id}`;
  const stranded = strandedNode(cluster);
  if (stranded !== undefined)
    return `Kubernetes is not responding, and ${stranded.name} may need pictl clusters recover ${id}`;
  if (hasLostMajority(cluster))
    return `Too few servers are up: ${shortList(down)}. Start them, or if they are lost for good, run pictl clusters recover ${id}`;
  const machines =
    down.length === 0
      ? `Its ${servers.length === 1 ? "server is" : "servers are"} up`
      : `${shortList(down)}. Enough servers are up`;
  return `${machines}, but Kubernetes is not responding. After a start, wait a few minutes. If it lasts, see what its nodes report`;
}

function shortList(items: readonly string[]): string {
  return `${items.slice(0, 3).join(", ")}${items.length > 3 ? `, and ${items.length - 3} more` : ""}`;
}

function stateOf(
  cluster: ViewedCluster,
  nodes: readonly ClusterNodeView[],
  unknownNodes: readonly string[],
): Pick<ClusterView, "state" | "summary"> {
  const { nodes: members, operation, record, seen } = cluster;
  if (operation?.kind === "clusters.create") return { state: "creating", summary: operation.title };
  if (operation?.kind === "clusters.delete") return { state: "deleting", summary: operation.title };
  if (operation !== undefined) return { state: "changing", summary: operation.title };
  if (nodes.length === 0)
    return { state: "failed", summary: "This cluster has no nodes: delete it and create a new one" };
  const servers = members.filter((node) => node.record.role === "server");
  if (servers.length === 0) {
    const summary = `This cluster has no server left: restore it with pictl clusters restore ${record.id}, or delete it`;
    return { state: "failed", summary };
  }
  if (seen.nodes === undefined) return { state: "unreachable", summary: outageSummary(cluster) };
  const stranded = strandedNode(cluster);
  if (stranded !== undefined)
    return { state: "degraded", summary: `${stranded.name} may need pictl clusters recover ${record.id}` };
  const down = members.filter(({ isAlive }) => !isAlive);
  const others = nodes.filter(
    ({ node, state }) => state !== "ready" && !down.some((it) => it.record.node === node),
  );
  const bad = [
    ...down.map(({ name }) => `${name} is down`),
    ...others.map(({ name, state }) => `${name} is ${state.replace("-", " ")}`),
  ];
  if (bad.length > 0) return { state: "degraded", summary: shortList(bad) };
  if (unknownNodes.length > 0)
    return { state: "degraded", summary: `Kubernetes also lists ${unknownNodes.slice(0, 3).join(", ")}` };
  const drifting = nodes.filter(({ drift }) => drift.length > 0);
  if (drifting.length > 0) {
    const names = drifting.slice(0, 3).map(({ name }) => name);
    return { state: "degraded", summary: `Needs attention: ${names.join(", ")}` };
  }
  return {
    state: "ready",
    summary: nodes.length === 1 ? "The node is ready" : `All ${nodes.length} nodes are ready`,
  };
}
