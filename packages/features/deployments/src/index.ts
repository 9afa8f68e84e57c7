export { type DeploymentsFeature, deploymentsFeature } from "./feature.ts";
export type { DeploymentsPorts } from "./ports.ts";
export { hasDeployments } from "./registry/records.ts";
