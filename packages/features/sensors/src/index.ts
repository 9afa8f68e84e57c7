export { type SensorsFeature, sensorsFeature } from "./feature.ts";
export type { SensorsPorts } from "./ports.ts";
