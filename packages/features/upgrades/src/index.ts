export * from "./contract/index.ts";
export { debianUpdatesFeature } from "./debian/feature.ts";
export { DEBIAN_FAILURE_KEY, UPDATE_KIND as DEBIAN_UPDATE_KIND } from "./debian/records.ts";
export type { DeviceRemarksPort } from "./device-remarks.ts";
export { upgradesFeature } from "./feature.ts";
export type { ReleaseOrigin } from "./updates/components.ts";
export { updatesFeature } from "./updates/feature.ts";
