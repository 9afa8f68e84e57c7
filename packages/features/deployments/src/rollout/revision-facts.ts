// Facts about a deployment's revisions, derived from the clusters' statuses.
import type { Unit } from "../contract/plan.ts";
import type { Revision, StoredDeployment } from "../registry/revisions.ts";
import {
  type ClusterReport,
  type Failure,
  isSameRevision,
  type Progress,
  type RevisionKey,
} from "./unit-status.ts";

export function statusesOf(reports: readonly ClusterReport[]): Progress[] {
  return reports.flatMap(({ status }) => status ?? []);
}

export function unitIn(revision: Revision, cluster: string): Unit | undefined {
  return revision.plan.units.find((unit) => unit.cluster === cluster);
}

export function findRevision(
  { revisions }: StoredDeployment,
  key: RevisionKey | null | undefined,
): Revision | undefined {
  return revisions.find((revision) => isSameRevision(key, revision));
}

export function failureOf(revision: RevisionKey, statuses: readonly Progress[]): Failure | undefined {
  return statuses.find(({ failure }) => isSameRevision(failure?.revision, revision))?.failure ?? undefined;
}

export function hasPassed(revision: RevisionKey, progress: Progress | undefined): boolean {
  return progress?.hasPassed === true && isSameRevision(progress.revision, revision);
}

/** The revision that every cluster rolls back to if the latest one fails. */
export function fallbackOf({ revisions }: StoredDeployment): Revision | undefined {
  return revisions.find(({ number }) => number === revisions.at(-1)?.fallback);
}

/**
 * Chooses the `fallback` of the revision that follows `latest`: the last one that was rolled out completely. An unfinished
 * update does not count, because it may not work in the clusters that it has not passed yet.
 *
 * @param nowMs Unix time
 */
export function nextFallback(
  latest: Revision | undefined,
  reports: readonly ClusterReport[],
  nowMs: number,
): number | undefined {
  if (latest === undefined || failureOf(latest, statusesOf(reports))) return latest?.fallback;
  const planned = reports.filter(({ cluster }) => unitIn(latest, cluster));
  const passed = planned.filter(({ status }) => hasPassed(latest, status));
  // Without a fallback, an update reaches all clusters at once. A revision that may be working anywhere is better than none.
  if (latest.fallback === undefined)
    return passed.length > 0 || planned.some(({ isReachable }) => !isReachable) ? latest.number : undefined;
  // A cluster that stays unreachable must not keep the fallback from advancing forever.
  const isOverdue = nowMs - latest.createdAtMs > latest.request.rollout.timeoutSeconds * 1_000;
  const wasSkipped = ({ isReachable, status }: ClusterReport): boolean =>
    isOverdue && !isReachable && !isSameRevision(status?.revision, latest);
  const isComplete = passed.length > 0 && planned.every((each) => passed.includes(each) || wasSkipped(each));
  return isComplete ? latest.number : latest.fallback;
}

/** The revision that an undo restores: the last one that worked, or else the previous one. */
export function undoTarget(deployment: StoredDeployment): Revision | undefined {
  return fallbackOf(deployment) ?? deployment.revisions.at(-2);
}

/** The numbers of the revisions that the clusters run. The history has to keep them. */
export function revisionsInUse(reports: readonly ClusterReport[]): number[] {
  return [...new Set(statusesOf(reports).flatMap(({ revision }) => revision?.number ?? []))];
}
