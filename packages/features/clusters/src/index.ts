export * from "./contract/index.ts";
export { type Clusters, createClusters } from "./create-clusters.ts";
export { clustersFeature, releasesFeature } from "./feature.ts";
export type { ClusterBackups, K3sReleases } from "./ports.ts";
