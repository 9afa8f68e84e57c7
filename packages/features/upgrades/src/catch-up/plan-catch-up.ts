// Which nodes catch up with the mesh's version, and what they accept as such an operation.
import { isDeepStrictEqual } from "node:util";
import { comparePackageVersions } from "@pi-controller/hosts/package";
import type { OperationPlan, OperationView, PlannedStep } from "@pi-controller/operations";
import { DAY_MS, fieldError, type NodeId } from "@pi-controller/schema";
import type { SignedPackage } from "../contract/index.ts";
import { MAY_UPDATE, type NodeVersionView, UPGRADE_SUBJECT } from "../contract/index.ts";
import { healthyWithinSchema } from "../contract/rollout.ts";
import { fail, isInstallOf, namesOf, titleFor, UPGRADE_ACTIONS, upgradePlan } from "../plan-upgrade.ts";
import { CATCH_UP_KIND } from "./mesh-version.ts";

export interface CatchUpFacts {
  /** The mesh's version. */
  readonly version: string;
  readonly nodes: readonly NodeVersionView[];
  /** The validly signed packages. */
  readonly packages: readonly SignedPackage[];
  /** The recent upgrades of the mesh. */
  readonly operations: readonly Pick<OperationView, "createdAt" | "kind" | "steps" | "title">[];
  /** Unix time in ms. */
  readonly nowMs: number;
}

const BATCH_SIZE = 5;
const TOLERATED_SHARE = 0.2;
const HEALTHY_WITHIN_MS = healthyWithinSchema.parse(undefined);

/** The nodes that should catch up now. Each is tried at most once a day, and not after that version has failed on it in any upgrade. */
export function dueNodes({
  nodes,
  nowMs,
  operations,
  packages,
  version,
}: CatchUpFacts): readonly NodeVersionView[] {
  const isRecentTry = ({ createdAt, kind, title }: (typeof operations)[number]) =>
    kind === CATCH_UP_KIND && title.startsWith(titleStart(version)) && nowMs - Date.parse(createdAt) < DAY_MS;
  const tried = new Set(
    operations
      .flatMap((operation) =>
        isRecentTry(operation)
          ? operation.steps
          : operation.steps.filter((step) => isInstallOf(step, version) && hasFailed(step)),
      )
      .map(({ node }) => node),
  );
  return nodes.filter(
    (node) =>
      isBehind(node, version) &&
      node.isAlive &&
      !tried.has(node.id) &&
      packages.some((file) => file.version === version && file.architecture === node.architecture),
  );
}

/** A step whose node did not come back is shown as waiting again. */
function hasFailed({ startedAt, state }: OperationView["steps"][number]): boolean {
  return state === "failed" || (state === "waiting" && startedAt !== null);
}

/** Whether a node is older than the version, and can be upgraded. */
export function isBehind({ obstacle, version: own }: NodeVersionView, version: string): boolean {
  return obstacle === null && own !== null && comparePackageVersions(own, version) < 0;
}

/** @param due not empty */
export function catchUpPlan(
  due: readonly NodeVersionView[],
  { packages, self, version }: Pick<CatchUpFacts, "packages" | "version"> & { readonly self: NodeId },
): OperationPlan {
  const maxFailures = Math.ceil(due.length * TOLERATED_SHARE);
  const rollout = { batchSize: BATCH_SIZE, maxFailures, healthyWithinMs: HEALTHY_WITHIN_MS };
  return {
    ...upgradePlan({ ...rollout, nodes: due, packages, self, version }),
    kind: CATCH_UP_KIND,
    title: titleFor(due, `${titleStart(version)}${due.length === 1 ? namesOf(due) : `${due.length} nodes`}`),
  };
}

function titleStart(version: string): string {
  return `Catch up with Pi-Controller ${version} on `;
}

/**
 * Checks a plan that any member may have written.
 *
 * @param facts `version` is validly signed. `installed` is this node's version
 * @returns why it must not run; undefined if it may
 */
export function objectionToPlan(
  { access, onFailure, steps, subject }: OperationPlan,
  facts: Pick<CatchUpFacts, "packages" | "version"> & { readonly installed: string | null },
): string | undefined {
  const { installed, packages, version } = facts;
  if (installed === null || comparePackageVersions(installed, version) > 0)
    return `Catching up would take this node back to ${version}`;
  const files = packages
    .filter((file) => file.version === version)
    .map(({ bytes, sha256 }) => ({ version, sha256, bytes }));
  const isAllowed = ({ action, input }: PlannedStep) =>
    files.some((file) =>
      action === UPGRADE_ACTIONS.install
        ? isDeepStrictEqual(input, { ...file, healthyWithinMs: HEALTHY_WITHIN_MS })
        : action === UPGRADE_ACTIONS.fetch && isDeepStrictEqual(input, file),
    );
  // With another right or subject, admins could not cancel it, or it would run beside an upgrade.
  const isOurs = isDeepStrictEqual(
    [access, subject, onFailure],
    [MAY_UPDATE, { type: "mesh", id: UPGRADE_SUBJECT }, "keep"],
  );
  return isOurs && steps.every(isAllowed) ? undefined : "The mesh's version does not allow this plan";
}

/**
 * The version that a user turns catching up on for. It must already run on a node, so that it has been tried under somebody's eyes.
 *
 * @param wanted by default, the one that most nodes run
 * @throws MeshError INVALID_ARGUMENT or FAILED_PRECONDITION if it has no package, or runs nowhere
 */
export function chooseVersion(
  wanted: string | undefined,
  { nodes, packages }: Pick<CatchUpFacts, "nodes" | "packages">,
): string {
  const countOf = (version: string) => nodes.filter((node) => node.version === version).length;
  const usable = packages
    .map(({ version }) => version)
    .filter((version) => countOf(version) > 0)
    .toSorted((one, other) => countOf(other) - countOf(one) || comparePackageVersions(other, one));
  if (wanted === undefined)
    return (
      usable[0] ?? fail("The mesh has no package of a version that its nodes run: share or upload one first")
    );
  if (usable.includes(wanted)) return wanted;
  throw fieldError(
    "Cannot catch up: version",
    "version",
    "must have a package in the mesh, and run on a node",
  );
}
