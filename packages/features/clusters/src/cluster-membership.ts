import type { OperationView } from "@pi-controller/operations";
import type { CallContext, Procedures } from "@pi-controller/procedures";
import { MeshError, type NodeId } from "@pi-controller/schema";
import { addClusterNodes, listClusters, removeClusterNode } from "./contract/index.ts";

/** Lets other features add nodes to clusters and remove them, with the rights of the calling user. */
export interface ClusterMembership {
  add(cluster: string, node: NodeId, context: CallContext): Promise<OperationView>;
  /** @throws MeshError FAILED_PRECONDITION when the node is in no cluster */
  remove(node: NodeId, context: CallContext): Promise<OperationView>;
  isInCluster(node: NodeId, context: CallContext): Promise<boolean>;
}

export function clusterMembership(calls: Pick<Procedures, "call">): ClusterMembership {
  async function clusterOf(node: NodeId, context: CallContext): Promise<string | undefined> {
    const { items } = await calls.call(listClusters, {}, context);
    return items.find(({ nodes }) => nodes.some((member) => member.node === node))?.id;
  }
  return {
    add: async (id, node, context) =>
      (await calls.call(addClusterNodes, { id, nodes: [{ node }] }, context)).operation,
    async remove(node, context) {
      const id = await clusterOf(node, context);
      if (id === undefined) throw new MeshError("FAILED_PRECONDITION", "This node is not in a cluster");
      return (await calls.call(removeClusterNode, { id, node }, context)).operation;
    },
    isInCluster: async (node, context) => (await clusterOf(node, context)) !== undefined,
  };
}
