// Reads and provides Pi-Controller's own Debian package.
export { comparePackageVersions } from "./compare-versions.ts";
export { PackageSource, type PackageSourceOptions } from "./package-source.ts";
export { type PackageFacts, readPackage } from "./read-package.ts";
export { watchDpkg } from "./watch-dpkg.ts";
