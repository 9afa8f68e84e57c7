export { type DeploymentsFeature, deploymentsFeature } from "./feature.ts";
export type { DeploymentsPorts } from "./ports.ts";
