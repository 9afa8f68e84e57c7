// The browser-safe part of this package, for the contracts of features.

export * from "./argument-types.ts";
export * from "./host-types.ts";
export * from "./k3s/k3s-types.ts";
export { comparePackageVersions } from "./package/compare-versions.ts";
export * from "./package/package-types.ts";
