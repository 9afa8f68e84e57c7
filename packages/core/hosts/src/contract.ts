// The browser-safe part of this package, for the contracts of features.
export * from "./host-types.ts";
export * from "./interfaces/interface-types.ts";
export { comparePackageVersions } from "./package/compare-versions.ts";
export * from "./peer-types.ts";
