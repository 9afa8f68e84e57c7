import { MeshError } from "@pi-controller/schema";

interface Version {
  readonly minor: number;
  readonly patch: number;
  /** Major, minor, patch, release candidate and K3s build, compared from the left. */
  readonly order: readonly number[];
}

function parse(version: string): Version {
  const [, major, minor, patch, candidate, build] =
    /^v(\d+)\.(\d+)\.(\d+)(?:-rc(\d+))?\+k3s(\d+)$/.exec(version) ?? [];
  // A release comes after its candidates.
  const order = [major, minor, patch, candidate ?? Number.POSITIVE_INFINITY, build].map(Number);
  return { minor: Number(minor), patch: Number(patch), order };
}

/** Compares versions such as `v1.37.2+k3s1`. @returns a negative number if `a` is older */
export function compareVersions(a: string, b: string): number {
  const [left, right] = [parse(a).order, parse(b).order];
  const index = left.findIndex((part, i) => part !== right[i]);
  return index === -1 ? 0 : (left[index] ?? 0) < (right[index] ?? 0) ? -1 : 1;
}

/** Whether two versions share their minor, like v1.37.1 and v1.37.2. Only then can a node be downgraded. */
export function isSameMinor(a: string, b: string): boolean {
  return parse(a).minor === parse(b).minor;
}

/** Advice for a cluster that an upgrade has left with nodes on a newer version. */
export function waysOutOfUpgrade(cluster: string, from: string, to: string): string {
  const finish = `To finish the upgrade, run pictl updates k3s install ${cluster} ${to}`;
  return isSameMinor(from, to)
    ? `${finish}. To go back, run it with ${from}`
    : `${finish}. To go back to ${from}, restore a backup of the cluster`;
}

/** Whether this version's kubelet refuses machines with cgroups v1. */
export function needsCgroup2(version: string): boolean {
  return parse(version).minor >= 35;
}

/** The oldest minor version for new clusters. Existing clusters can still be changed, restored and upgraded. */
const OLDEST_MINOR = 32;

/** @throws MeshError FAILED_PRECONDITION when the version is too old for a new cluster */
export function checkNewClusterVersion(version: string): void {
  if (compareVersions(version, `v1.${OLDEST_MINOR}.0-rc0+k3s0`) >= 0) return;
  throw new MeshError(
    "FAILED_PRECONDITION",
    `K3s ${version} is too old: the version of a new cluster must be v1.${OLDEST_MINOR} or later`,
  );
}

/**
 * Enforces Kubernetes' Version Skew Policy: no downgrade, and no skipped minor version.
 *
 * @throws MeshError FAILED_PRECONDITION that says which version can come next
 */
export function checkUpgrade(from: string, to: string): void {
  const fail = (message: string) => {
    throw new MeshError("FAILED_PRECONDITION", message);
  };
  if (compareVersions(to, from) < 0) {
    fail(`This cluster runs ${from}: Kubernetes cannot be downgraded to ${to}`);
  }
  const next = parse(from).minor + 1;
  if (parse(to).minor > next) {
    fail(`This cluster runs ${from}: upgrade to v1.${next} first, as minor versions cannot be skipped`);
  }
}

/**
 * For each minor version, the first and last patch whose network policy controller exits if the node's address has changed
 * (k3s-io/k3s issues 12639 and 12844; pull request 12891 was released in November 2025).
 */
const ADDRESS_CRASH_PATCHES: Readonly<Record<number, readonly [number, number]>> = {
  32: [6, 9],
  33: [2, 5],
  34: [0, 1],
};

/** Warns of known defects of a version, in the remarks of a plan that installs it. */
export function remarksOnVersion(version: string): string[] {
  const { minor, patch } = parse(version);
  const range = ADDRESS_CRASH_PATCHES[minor];
  if (range === undefined || patch < range[0] || patch > range[1]) return [];
  return [
    `K3s ${version} keeps crashing on a node whose address has changed. Use v1.${minor}.${range[1] + 1} or later, or give every node a fixed address.`,
  ];
}

/** For each minor version, the first patch that pins cached images again (k3s-io/k3s pull request 14266, backported in July 2026). */
const FIRST_PINNING_PATCH: Readonly<Record<number, number>> = { 34: 10, 35: 7, 36: 3 };
const FIRST_PINNING_MINOR = 37;

/**
 * Whether this version's images stay pinned if it skips their import. K3s unpins them at every start, and the kubelet
 * deletes unpinned images when the disk fills up.
 */
export function pinsCachedImages(version: string): boolean {
  const { minor, patch } = parse(version);
  return minor >= FIRST_PINNING_MINOR || patch >= (FIRST_PINNING_PATCH[minor] ?? Number.POSITIVE_INFINITY);
}
