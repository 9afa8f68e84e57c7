import type { Unsubscribe } from "@pi-controller/runtime";
import type { ClustersComponents } from "./ports.ts";
import { type ClusterKey, type KubeNodeRecord, kubeNodesCollection } from "./records.ts";

/** This node's own record of the cluster that it is in. */
export interface OwnKubeNode {
  /** @param cluster returns the record only if it is for this cluster */
  get(cluster?: ClusterKey): KubeNodeRecord | undefined;
  put(record: Omit<KubeNodeRecord, "node">): Promise<void>;
  delete(): Promise<void>;
  observe(listener: () => void): Unsubscribe;
}

export function ownKubeNode(components: Pick<ClustersComponents, "documents" | "nodes">): OwnKubeNode {
  const { documents, nodes } = components;
  const records = () => documents.own.collection(kubeNodesCollection);
  return {
    get(cluster) {
      const record = records().get(nodes.self);
      return cluster === undefined || record?.cluster.uid === cluster.uid ? record : undefined;
    },
    put: (record) => records().put(nodes.self, { ...record, node: nodes.self }),
    delete: () => records().delete(nodes.self),
    observe: (listener) => records().observe(() => listener()),
  };
}
