// What definitions for browsers need.
export * from "./firewall-types.ts";
export * from "./host-types.ts";
export * from "./interfaces/interface-types.ts";
export { comparePackageVersions } from "./package/compare-versions.ts";
export * from "./peer-types.ts";
