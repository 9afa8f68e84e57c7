import { packageArchitectureSchema } from "@pi-controller/hosts/contract";
import type { OperationPlan } from "@pi-controller/operations";
import type { NodeId } from "@pi-controller/schema";
import type { PeerPackageView, SignedPackage } from "../contract/index.ts";
import { fail, type UpgradePlanOptions, upgradePlan } from "../plan-upgrade.ts";
import type { Download } from "./download-package.ts";
import type { ReleaseDescription } from "./release-description.ts";

export interface UpdatePlanOptions extends Omit<UpgradePlanOptions, "packages" | "version"> {
  readonly release: ReleaseDescription;
  readonly address: string;
  readonly isAlive: (node: NodeId) => boolean;
  /** The packages that the mesh already lists. */
  readonly stored: readonly PeerPackageView[];
}

export interface UpdatePlan {
  readonly upgrade: OperationPlan;
  /** The packages that its nodes need, and that no live node has. */
  readonly missing: readonly { readonly url: string; readonly file: SignedPackage }[];
}

/** Plans the upgrade to a release. @throws MeshError FAILED_PRECONDITION as `upgradePlan`, or if a package would be replaced */
export function updatePlan({ address, isAlive, release, stored, ...options }: UpdatePlanOptions): UpdatePlan {
  const { version } = release;
  const offered = release.packages.flatMap(({ bytes, name, sha256, ...other }) => {
    const { data: architecture } = packageArchitectureSchema.safeParse(other.architecture);
    if (architecture === undefined) return [];
    return [
      { url: `${address}/${encodeURIComponent(name)}`, file: { version, architecture, sha256, bytes } },
    ];
  });
  // An uploaded package serves an architecture that the release lacks.
  const packages = [...offered.map(({ file }) => file), ...stored.filter(({ confirmed }) => confirmed)];
  const upgrade = upgradePlan({ ...options, version, packages });
  const upgraded = options.nodes.filter(({ id }) => upgrade.steps.some(({ node }) => node === id));
  const missing = offered.filter(({ file: { architecture, sha256 } }) => {
    if (!upgraded.some((node) => node.architecture === architecture)) return false;
    const listed = stored.find((each) => each.version === version && each.architecture === architecture);
    if (listed !== undefined && listed.sha256 !== sha256)
      fail(
        `This mesh has a different package of ${version} for ${architecture}. Delete it to install the release's`,
      );
    return listed === undefined || !listed.confirmed || !listed.holders.some(isAlive);
  });
  return { upgrade, missing };
}

/** Has one node download these packages before any other step begins. */
export function withDownloads(
  plan: OperationPlan,
  downloads: readonly Download[],
  node: { readonly id: NodeId; readonly name: string },
): OperationPlan {
  const steps = downloads.map((input) => ({
    id: `download.${input.record.architecture}`,
    node: node.id,
    action: "upgrades.download",
    input,
    title: `Download and verify ${input.record.version} for ${input.record.architecture} on ${node.name}`,
    after: [],
  }));
  const after = steps.map(({ id }) => id);
  return {
    ...plan,
    steps: [...steps, ...plan.steps.map((step) => (step.after.length === 0 ? { ...step, after } : step))],
  };
}
