export { clusterMembership } from "./cluster-membership.ts";
export * from "./contract/index.ts";
export { type Clusters, clustersFeature } from "./feature.ts";
export type { ClusterBackups, ClusterImpact, K3sReleases } from "./ports.ts";
export { releasesFeature } from "./releases/feature.ts";
