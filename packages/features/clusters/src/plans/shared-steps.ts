import type { PlannedStep } from "@pi-controller/operations";
import type { NodeId } from "@pi-controller/schema";
import type { PlannedNode } from "../contract/index.ts";
import type { ClusterKey } from "../records.ts";

export interface EntryOptions {
  readonly cluster: ClusterKey;
  readonly version: string;
  /** Nodes whose clocks are right. */
  readonly timeFrom: readonly NodeId[];
  /** Steps before any of these. */
  readonly after: readonly string[];
}

/** Makes nodes ready to run K3s, all of them side by side. @returns the steps, those that prepare first */
export function entrySteps(
  planned: readonly PlannedNode[],
  { cluster, version, timeFrom, after }: EntryOptions,
): readonly PlannedStep[] {
  const prepare = planned.map(({ node, name, kubeName, role, reason }): PlannedStep => {
    const others = timeFrom.filter((it) => it !== node).slice(0, 3);
    const input = { cluster, kubeName, role, reason, version, timeFrom: others };
    return {
      id: `prepare.${kubeName}`,
      node,
      action: "clusters.prepare",
      input,
      title: `Prepare ${name}`,
      after,
    };
  });
  const fetch = planned.map((it) => {
    const step = fetchStep(it, version, [`prepare.${it.kubeName}`]);
    // Copying to a slow card is over, then, when the first server is ready.
    return { ...step, input: { version, install: cluster } };
  });
  return [...prepare, ...fetch];
}

/** Fetches K3s' files to a node, before anything waits for them. */
export function fetchStep(
  { node, name, kubeName }: Pick<PlannedNode, "node" | "name" | "kubeName">,
  version: string,
  after: readonly string[],
): PlannedStep {
  return {
    id: `fetch.${kubeName}`,
    node,
    action: "clusters.fetch",
    input: { version },
    title: `Copy K3s ${version} to ${name}`,
    after,
  };
}

export interface JoinOptions {
  readonly cluster: ClusterKey;
  readonly version: string;
  /** Servers that are there before. */
  readonly servers: readonly NodeId[];
  readonly clusterStays: boolean;
  /** Steps before any of these. */
  readonly after: readonly string[];
}

/** Has nodes join: servers one by one, since each changes etcd's quorum; then agents side by side. */
export function joinSteps(planned: readonly PlannedNode[], options: JoinOptions): readonly PlannedStep[] {
  const { cluster, version, clusterStays, servers } = options;
  let after = options.after;
  const join = ({ node, name, kubeName, role }: PlannedNode): PlannedStep => ({
    id: `join.${kubeName}`,
    node,
    action: "clusters.join",
    input: { cluster, version, servers: servers.slice(0, 3), clusterStays },
    title: `Join ${name} as ${role === "server" ? "a server" : "an agent"}`,
    after: [`fetch.${kubeName}`, ...after],
  });
  const joined = planned
    .filter(({ role }) => role === "server")
    .map((server) => {
      const step = join(server);
      after = [step.id];
      return step;
    });
  return [...joined, ...planned.filter(({ role }) => role === "agent").map(join)];
}
