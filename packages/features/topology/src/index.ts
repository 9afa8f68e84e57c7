export { topologyFeature } from "./feature.ts";
export { linksFeature } from "./links/feature.ts";
export type { LinkPorts, TopologyPorts } from "./ports.ts";
