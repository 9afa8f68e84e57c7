import { type DeploymentStatus, runtimeStates, type UnitView } from "../contract/status.ts";
import { urlOf } from "../registry/model.ts";
import type { Revision, StoredDeployment } from "../registry/revisions.ts";
import { failureOf, fallbackOf, hasPassed, statusesOf, unitIn } from "./revision-facts.ts";
import { type ClusterReport, type Failure, isSameRevision } from "./unit-status.ts";

/**
 * Sums up a deployment from its revisions and its clusters' statuses.
 *
 * @param reports from `StatusReader.reports`
 */
export function deploymentStatus(
  deployment: StoredDeployment,
  reports: readonly ClusterReport[],
): DeploymentStatus {
  const latest = deployment.revisions.at(-1);
  if (latest === undefined) return deletionStatus(reports);
  const failure = failureOf(latest, statusesOf(reports));
  const fallback = fallbackOf(deployment);
  const wanted = (failure && fallback) ?? latest;
  const planned = wanted.plan.units.map(({ cluster }) => cluster);
  const units = [...new Set([...planned, ...occupied(reports).map(({ cluster }) => cluster)])].map(
    (cluster) =>
      unitView(
        cluster,
        reports.find((report) => report.cluster === cluster),
      ),
  );
  const rollout = rolloutOf(latest, reports, failure);
  const state = stateOf(units, rollout);
  const willRollBack = fallback !== undefined && latest.request.rollout.autoRollback;
  const isStuck = (unit: UnitView): boolean =>
    unit.state === "Degraded" && (unit.revision === latest.number ? !willRollBack : unit.revision === null);
  const isSettled =
    rollout === "in-progress" ? units.some(isStuck) : state === "Available" || state === "Degraded";
  const summary = [rolloutSentence(latest, rollout, failure), ...troubles(units)].join(" ");
  const urls = wanted.request.functions.flatMap((spec) => urlOf(spec) ?? []);
  return { state, rollout, isSettled, summary, units, ...(urls.length > 0 && { urls }) };
}

/** The clusters that have a ClassRuntime of the deployment. */
function occupied(reports: readonly ClusterReport[]): ClusterReport[] {
  return reports.filter(({ status }) => status !== undefined && status.revision !== null);
}

function deletionStatus(reports: readonly ClusterReport[]): DeploymentStatus {
  const units = occupied(reports).map((report): UnitView => {
    const view = unitView(report.cluster, report);
    return report.isReachable ? { ...view, state: "Removing", reason: "Deleted", message: "" } : view;
  });
  if (units.length === 0) {
    return { state: "Deleted", rollout: "complete", isSettled: true, summary: "Deleted.", units };
  }
  const clusters = units.map(({ cluster }) => cluster).join(", ");
  const summary = [`Being removed from ${clusters}.`, ...troubles(units)].join(" ");
  const isSettled = units.every(({ state }) => state === "Unknown");
  return { state: "Deleting", rollout: "in-progress", isSettled, summary, units };
}

function unitView(cluster: string, report: ClusterReport | undefined): UnitView {
  const { revision = null, functions = [], nodes, store = null, scaling } = report?.status ?? {};
  const view = {
    cluster,
    revision: revision?.number ?? null,
    functions,
    ...(nodes && { nodes }),
    store,
    ...(scaling && { scaling }),
  };
  if (report === undefined) {
    const message = "The cluster no longer exists. Deploy again without it.";
    return { ...view, state: "Unknown", reason: "ClusterDeleted", message };
  }
  if (!report.isReachable) {
    const message = "No server of the cluster is reporting.";
    return { ...view, state: "Unknown", reason: "ClusterUnreachable", message };
  }
  if (report.status === undefined) {
    return { ...view, state: "Pending", reason: "Waiting", message: "The rollout has not reached it yet." };
  }
  const { state, reason, message } = report.status;
  return { ...view, state, reason, message };
}

function rolloutOf(
  latest: Revision,
  reports: readonly ClusterReport[],
  failure: Failure | undefined,
): DeploymentStatus["rollout"] {
  if (failure !== undefined) {
    const isLeft = reports.some(
      ({ isReachable, status }) => isReachable && isSameRevision(status?.revision, latest),
    );
    return isLeft ? "in-progress" : "rolled-back";
  }
  const isDone = ({ cluster, isReachable, status }: ClusterReport): boolean =>
    unitIn(latest, cluster) ? hasPassed(latest, status) : !isReachable || !status?.revision;
  return reports.every(isDone) ? "complete" : "in-progress";
}

function stateOf(
  units: readonly UnitView[],
  rollout: DeploymentStatus["rollout"],
): DeploymentStatus["state"] {
  if (units.some(isInTrouble)) return "Degraded";
  const sharedState = runtimeStates.find((state) => units.every((unit) => unit.state === state));
  if (sharedState === "Available" && rollout === "in-progress") return "Progressing";
  return sharedState ?? "Progressing";
}

function isInTrouble({ state }: UnitView): boolean {
  return state === "Degraded" || state === "Unknown";
}

function rolloutSentence(
  { number }: Revision,
  rollout: DeploymentStatus["rollout"],
  failure: Failure | undefined,
): string {
  if (failure === undefined)
    return `Revision ${number} is ${rollout === "complete" ? "rolled" : "rolling"} out.`;
  const outcome = rollout === "rolled-back" ? "was rolled back" : "is being rolled back";
  return asSentence(
    `Revision ${number} ${outcome}, because it failed in ${failure.cluster}: ${failure.message}`,
  );
}

function troubles(units: readonly UnitView[]): string[] {
  return units
    .filter(isInTrouble)
    .map(({ cluster, message, reason }) => asSentence(`Cluster ${cluster}: ${message || reason}`));
}

function asSentence(text: string): string {
  return /[.!?\u2026]$/.test(text) ? text : `${text}.`;
}
