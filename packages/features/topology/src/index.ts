export { topologyFeature } from "./feature.ts";
export type { TopologyPorts } from "./ports.ts";
