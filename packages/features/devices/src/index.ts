export { type DevicesFeature, devicesFeature } from "./feature.ts";
export type { DevicesPorts } from "./ports.ts";
