import {
  comparePackageVersions,
  type NodeVersionView,
  type PeerPackageView,
  type UpgradeList,
} from "@pi-controller/upgrades/contract";

export const SIMULATED_NOTE = "Simulated: upgrades install nothing";

/** The packages of one version, for all architectures. */
export interface PackageVersion {
  readonly version: string;
  readonly architectures: readonly PeerPackageView["architecture"][];
  readonly bytes: number;
  readonly isConfirmed: boolean;
}

/** Groups packages by version, keeping the peer's order: newest first. */
export function packageVersionsOf({ packages }: Pick<UpgradeList, "packages">): readonly PackageVersion[] {
  const versions = Map.groupBy(packages, ({ version }) => version);
  return [...versions].map(([version, files]) => ({
    version,
    architectures: files.map(({ architecture }) => architecture),
    bytes: files.reduce((sum, { bytes }) => sum + bytes, 0),
    isConfirmed: files.every(({ confirmed }) => confirmed),
  }));
}

/** The newest version that a node can be upgraded to, if any. */
export function newerVersionFor(
  { architecture, isAlive, obstacle, version }: NodeVersionView,
  { packages }: Pick<UpgradeList, "packages">,
): string | undefined {
  if (!isAlive || obstacle !== null || version === null) return undefined;
  const newest = packages.find((each) => each.confirmed && each.architecture === architecture)?.version;
  return newest !== undefined && comparePackageVersions(version, newest) < 0 ? newest : undefined;
}

/** Nodes whose version has no package in the mesh, and is newer than that of another node with the same architecture. */
export function sharableNodes({
  items,
  packages,
}: Pick<UpgradeList, "items" | "packages">): readonly NodeVersionView[] {
  const isKnown = (node: NodeVersionView) =>
    packages.some(
      ({ architecture, version }) => version === node.version && architecture === node.architecture,
    );
  const isWanted = (node: NodeVersionView) =>
    items.some(
      ({ architecture, version }) =>
        architecture === node.architecture &&
        version !== null &&
        comparePackageVersions(version, node.version ?? "") < 0,
    );
  return items.filter(
    (node) =>
      node.isAlive && node.obstacle === null && node.version !== null && !isKnown(node) && isWanted(node),
  );
}
