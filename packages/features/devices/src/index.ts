export { type DevicesFeature, devicesFeature } from "./feature.ts";
export { textFile } from "./text-file.ts";
