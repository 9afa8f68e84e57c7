export { type PowerFeature, powerFeature } from "./feature.ts";
export type { PowerPorts } from "./ports.ts";
