import type { Feature, FeatureContext } from "@pi-controller/feature";
import {
  type Clusters,
  type ClustersComponents,
  type ClustersOptions,
  createClusters,
} from "./create-clusters.ts";
import type { K3sReleases, MeshNodesPort } from "./ports.ts";
import { createReleases, type ReleasesComponents, type ReleasesOptions } from "./releases/create-releases.ts";

/** K3s' files in the mesh. */
export function releasesFeature(
  context: FeatureContext,
  ports: Pick<ReleasesComponents, "isNeeded">,
  options: ReleasesOptions,
): Feature & { readonly provide: K3sReleases } {
  const { nodes, signatures } = context;
  const aliveMembers = () => nodes.all().filter((node) => nodes.isAlive(node));
  const isSigned = signatures.current({ verb: "create", resource: "k3s-releases" });
  const { service, ...releases } = createReleases({ ...context, ...ports, aliveMembers, isSigned }, options);
  return { ...releases, services: [service] };
}

/** Kubernetes clusters of the mesh's nodes. */
export function clustersFeature(
  context: FeatureContext,
  ports: Pick<ClustersComponents, "backups" | "releases">,
  options: ClustersOptions,
): Feature & Omit<Clusters, "service"> {
  const nodes: MeshNodesPort = {
    ...context.nodes,
    nameOf: (node) => (context.nodes.all().includes(node) ? context.nodes.nameOf(node) : undefined),
    boardOf: context.boardOf,
    ownHostNames: context.hostNames,
  };
  const { service, ...clusters } = createClusters({ ...context, ...ports, nodes }, options);
  return { ...clusters, services: [service] };
}
