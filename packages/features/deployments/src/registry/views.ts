// API views of packages and deployments.
import type {
  DeploymentSummary,
  DeploymentView,
  HistoryEntry,
  OverruledChange,
  RevisionView,
} from "../contract/deployments.ts";
import type { PackageSummary, PackageView } from "../contract/packages.ts";
import type { DeploymentStatus } from "../contract/status.ts";
import { failureOf, statusesOf } from "../rollout/revision-facts.ts";
import { type ClusterReport, isSameRevision } from "../rollout/unit-status.ts";
import type { FunctionSpec } from "./model.ts";
import { dependencyText, usersOf, versionsOf } from "./package-rules.ts";
import type { StoredPackage } from "./package-store.ts";
import type { Revision, StoredDeployment } from "./revisions.ts";

export function packageSummary(
  { createdAtMs, createdBy, description, name, version }: StoredPackage,
  packages: readonly StoredPackage[],
  deployments: readonly StoredDeployment[],
): PackageSummary {
  const versions = versionsOf(packages, name);
  return {
    id: name,
    version,
    versions: versions.map((each) => each.version),
    description,
    deployments: usersOf(versions, deployments),
    updatedBy: createdBy,
    updatedAt: new Date(createdAtMs).toISOString(),
  };
}

export function packageView(
  stored: StoredPackage,
  packages: readonly StoredPackage[],
  deployments: readonly StoredDeployment[],
): PackageView {
  const { author, classes, dependencies, functions, tags } = stored;
  return {
    ...packageSummary(stored, packages, deployments),
    author,
    tags,
    dependencies: dependencies.map(dependencyText),
    classes,
    functions: functions.map(functionView),
  };
}

function functionView(spec: FunctionSpec): PackageView["functions"][number] {
  const { description, env, host, image, key, port, protocol, secretEnv, volumes } = spec;
  return {
    key,
    description,
    image,
    port,
    protocol,
    env,
    secretEnv,
    ...(volumes && { volumes }),
    ...(host && { host }),
  };
}

function revisionView(revision: Revision): RevisionView {
  const { createdAtMs, createdBy, number, plan, request, restores = null } = revision;
  return {
    number,
    package: request.package.name,
    version: request.package.version,
    class: request.class.key,
    images: [...new Set(request.functions.map(({ image }) => image))],
    clusters: plan.units.map(({ cluster }) => cluster),
    requirements: request.requirements,
    restores,
    createdBy,
    createdAt: new Date(createdAtMs).toISOString(),
  };
}

/** Whether a revision is being rolled back, or is degraded in a cluster where it has never worked. */
export function hasFailed(revision: Revision, reports: readonly ClusterReport[]): boolean {
  const isStuck = ({ status }: ClusterReport): boolean =>
    status?.state === "Degraded" && !status.hasPassed && isSameRevision(status.revision, revision);
  return failureOf(revision, statusesOf(reports)) !== undefined || reports.some(isStuck);
}

/** @returns newest first */
export function historyView(
  { revisions }: StoredDeployment,
  reports: readonly ClusterReport[],
): HistoryEntry[] {
  return revisions.toReversed().map((revision, age): HistoryEntry => {
    const runsIn = reports
      .filter(({ status }) => isSameRevision(status?.revision, revision))
      .map(({ cluster }) => cluster);
    const view = { ...revisionView(revision), runsIn };
    const next = revisions.find(({ number }) => number === revision.number + 1);
    if (next?.followsFailure || hasFailed(revision, reports)) return { ...view, state: "failed" };
    if (runsIn.length > 0) return { ...view, state: "running" };
    return { ...view, state: age === 0 ? "waiting" : "replaced" };
  });
}

/** @returns newest first */
export function overruledView({ overruled }: StoredDeployment): OverruledChange[] {
  return overruled.map((entry) => ({
    id: entry.id,
    number: entry.number,
    state: "overruled",
    revision: entry.kind === "revision" ? revisionView(entry) : null,
    createdBy: entry.createdBy,
    createdAt: new Date(entry.createdAtMs).toISOString(),
  }));
}

export function deploymentSummary(
  { name, revisions }: StoredDeployment,
  status: DeploymentStatus,
): DeploymentSummary {
  const latest = revisions.at(-1);
  return { id: name, revision: latest ? revisionView(latest) : null, status };
}

export function deploymentView(deployment: StoredDeployment, status: DeploymentStatus): DeploymentView {
  const latest = deployment.revisions.at(-1);
  return {
    ...deploymentSummary(deployment, status),
    class: latest?.request.class ?? null,
    functions: latest?.request.functions.map(functionView) ?? [],
    plan: latest?.plan ?? null,
  };
}
