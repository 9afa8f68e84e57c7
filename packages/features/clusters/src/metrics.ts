import {
  defineMetrics,
  family,
  type MetricFamily,
  type Scrape,
  stateSamples,
} from "@pi-controller/feature/metrics";
import type { ClusterDirectory } from "./cluster-directory.ts";
import { type ClusterView, clusterNodeViewSchema, clusterViewSchema, getCluster } from "./contract/index.ts";
import type { ClustersComponents } from "./ports.ts";

const common = {
  type: "gauge",
  isMeshWide: true,
  right: { verb: "get", resource: "clusters", anyName: true },
} as const;

export const clusterMetrics = defineMetrics({
  info: {
    ...common,
    name: "picontroller_cluster_info",
    help: "A cluster's K3s version and datastore; always 1.",
    labels: ["cluster", "version", "datastore"],
  },
  state: {
    ...common,
    name: "picontroller_cluster_state",
    help: "1 for a cluster's current state, such as ready, degraded or unreachable.",
    labels: ["cluster", "state"],
  },
  nodeState: {
    ...common,
    name: "picontroller_cluster_node_state",
    help: "1 for a node's current state in its cluster, such as ready, not-ready or cordoned.",
    labels: ["cluster", "node", "role", "state"],
  },
  certificateExpiry: {
    ...common,
    name: "picontroller_cluster_certificate_expiry_timestamp_seconds",
    help: "When the first of a node's K3s certificates expires, as Unix time.",
    labels: ["cluster", "node"],
  },
});

interface Components extends Pick<ClustersComponents, "calls"> {
  readonly directory: Pick<ClusterDirectory, "all">;
}

/** Shows what the API does. For that, the reporter asks up to three servers of each cluster. */
export async function collectClusterMetrics(
  { calls, directory }: Components,
  scrape: Scrape,
): Promise<MetricFamily[]> {
  if (!scrape.wants(clusterMetrics.state)) return [];
  const { call } = scrape;
  const visible = directory
    .all()
    .filter(
      ({ id }) => call.requester.refusal({ verb: "get", resource: "clusters", name: id }) === undefined,
    );
  if (visible.length === 0) return [];
  return familiesOf(await Promise.all(visible.map(({ id }) => calls.call(getCluster, { id }, call))), scrape);
}

function familiesOf(clusters: readonly ClusterView[], scrape: Scrape): MetricFamily[] {
  const members = clusters.flatMap(({ id, nodes }) =>
    nodes.map((view) => ({ ...view, labels: { cluster: id, node: scrape.nodeLabel(view.node) } })),
  );
  return [
    family(
      clusterMetrics.info,
      clusters.map(({ datastore, id, version }) => ({
        labels: { cluster: id, version, datastore },
        value: 1,
      })),
    ),
    family(
      clusterMetrics.state,
      clusters.flatMap(({ id, state }) =>
        stateSamples({ cluster: id }, clusterViewSchema.shape.state.options, state),
      ),
    ),
    family(
      clusterMetrics.nodeState,
      members.flatMap(({ labels, role, state }) =>
        stateSamples({ ...labels, role }, clusterNodeViewSchema.shape.state.options, state),
      ),
    ),
    family(
      clusterMetrics.certificateExpiry,
      members.flatMap(({ certificateExpiresAt: at, labels }) =>
        at === null ? [] : { labels, value: Date.parse(at) / 1_000 },
      ),
    ),
  ];
}
