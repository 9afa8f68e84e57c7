export * from "./contract/index.ts";
export { provisioningFeature } from "./feature.ts";
export type { ClustersPort, MachinesPort, MachineView, MeshPort, ProvisioningPorts } from "./ports.ts";
