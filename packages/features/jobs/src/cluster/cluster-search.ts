import type { ClusterAccess } from "@pi-controller/kube";
import { type CallContext, within } from "@pi-controller/procedures";
import { MeshError, type NodeId } from "@pi-controller/schema";
import type { Job } from "../contract/index.ts";
import { ClusterJob, type ClusterJobComponents } from "./cluster-job.ts";
import { findOnServer, listOnServer } from "./procedures.ts";

/** A timeout, so that a hung cluster leaves time to answer for the rest of the mesh. */
const SEARCH_TIMEOUT_MS = 5_000;

export interface ClusterSearchComponents extends ClusterJobComponents {
  readonly clusters: Pick<ClusterAccess, "askServer" | "names">;
}

interface SilentCluster {
  readonly cluster: string;
  readonly reason: string;
}

export interface Gathered<T> {
  readonly found: readonly T[];
  /** The clusters that did not answer. */
  readonly silent: readonly SilentCluster[];
}

/** The jobs of all clusters. */
export function listInClusters(
  components: ClusterSearchComponents,
  call: CallContext,
): Promise<Gathered<Job>> {
  return gather(components, (target) => components.calls.call(listOnServer, target, call));
}

/** The jobs with this id or name in all clusters: schedules first, then the newest. */
export async function findInClusters(
  components: ClusterSearchComponents,
  id: string,
  call: CallContext,
): Promise<Gathered<ClusterJob>> {
  const { found, silent } = await gather(components, async ({ cluster, node }) => {
    const snapshot = await components.calls.call(findOnServer, { node, cluster, id }, call);
    return snapshot === null ? [] : [new ClusterJob(components, { cluster, snapshot }, call)];
  });
  const rank = ({ details }: ClusterJob) => `${Number(details.kind !== "once")}${details.id}`;
  return { found: found.toSorted((a, b) => (rank(a) < rank(b) ? 1 : -1)), silent };
}

async function gather<T>(
  { clock, clusters }: ClusterSearchComponents,
  ask: (target: { readonly node: NodeId; readonly cluster: string }) => Promise<readonly T[]>,
): Promise<Gathered<T>> {
  const silent: SilentCluster[] = [];
  const askCluster = async (cluster: string) => {
    try {
      const answer = clusters.askServer(cluster, (node) => ask({ node, cluster }));
      return await within(clock, SEARCH_TIMEOUT_MS, `Cluster ${cluster}`, answer, "UNAVAILABLE");
    } catch (error) {
      if (!(error instanceof MeshError)) throw error;
      silent.push({ cluster, reason: error.message });
      return [];
    }
  };
  return { found: (await Promise.all(clusters.names().map(askCluster))).flat(), silent };
}
