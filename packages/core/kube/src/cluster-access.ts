import type { NodeId } from "@pi-controller/schema";
import type { KubeClient } from "./kube-client.ts";

export type KubeApi = Pick<KubeClient, "get" | "create" | "replace" | "merge" | "delete">;

/**
 * Port: the Kubernetes APIs of the clusters that the mesh created.
 *
 * Only a cluster's servers have credentials, and those are an admin's. So no raw Kubernetes request crosses the mesh: a feature
 * defines a narrow procedure with its own right, calls it through `askServer`, and implements it with `withApi`.
 */
export interface ClusterAccess {
  /** The names of all clusters. */
  names(): readonly string[];
  /**
   * Runs `ask` against one live server after another until one answers, so it must be safe to repeat.
   *
   * @throws MeshError NOT_FOUND for an unknown cluster; UNAVAILABLE if no server answers; any other error of `ask`
   */
  askServer<T>(cluster: string, ask: (node: NodeId) => Promise<T>): Promise<T>;
  /**
   * Runs `work` against the API server on this node. `kube` is the same object for as long as the node stays in the cluster.
   *
   * @throws MeshError UNAVAILABLE if this node is not a server of the cluster or the API is down; INVALID_ARGUMENT or
   *   FAILED_PRECONDITION if Kubernetes refuses a request; any other error of `work`
   */
  withApi<T>(cluster: string, work: (kube: KubeApi) => Promise<T>): Promise<T>;
}
