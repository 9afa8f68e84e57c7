export { type DevicesFeature, devicesFeature } from "./feature.ts";
export { type DeviceNamesFeature, deviceNamesFeature } from "./names/feature.ts";
export type { DevicesPorts } from "./ports.ts";
export { devicesCollection } from "./records.ts";
