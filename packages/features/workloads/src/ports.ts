import type { FeatureContext } from "@pi-controller/feature";
import type { ClusterAccess } from "@pi-controller/kube";
import type { NodeId } from "@pi-controller/schema";
import type { ClusterKey, OffersPorts } from "./offers/ports.ts";

export type WorkloadsContext = Pick<FeatureContext, "calls" | "clock" | "documents" | "logger" | "nodes">;

/** Port: the clusters that the mesh has created. */
export interface ClustersPort extends Pick<OffersPorts["clusters"], "find" | "ownNode"> {
  readonly access: ClusterAccess;
  nodesOf(cluster: ClusterKey): readonly { readonly node: NodeId; readonly kubeName: string }[];
  /** The live servers whose API responds, in the same order on every node. */
  workingServers(cluster: ClusterKey): readonly NodeId[];
}
