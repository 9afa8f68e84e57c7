export * from "./contract/index.ts";
export { type ProvisioningPorts, provisioningFeature } from "./feature.ts";
export type { ClustersPort, MachinesPort, MachineView, MeshPort } from "./ports.ts";
