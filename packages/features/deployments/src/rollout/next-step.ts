// Which revision a cluster should run. Every leader decides that for its own cluster, from the same signed revisions and
// published statuses, so a rollout needs no coordinator.
import type { Unit } from "../contract/plan.ts";
import type { Deletion, Revision, StoredDeployment } from "../registry/revisions.ts";
import { failureOf, fallbackOf, findRevision, hasPassed, statusesOf, unitIn } from "./revision-facts.ts";
import {
  type ClusterReport,
  compareRevisions,
  type Failure,
  isSameRevision,
  keyOf,
  type Progress,
  type RevisionKey,
} from "./unit-status.ts";

export const NO_PROGRESS: Progress = { revision: null, hasPassed: false, failure: null };

export interface Situation {
  readonly deployment: StoredDeployment;
  readonly cluster: string;
  readonly progress: Progress;
  /** One for each other cluster that exists. */
  readonly others: readonly ClusterReport[];
  /** The clusters that have been unreachable for so long that a rollout goes on without them. */
  readonly absent: ReadonlySet<string>;
}

export interface RunStep {
  readonly kind: "run";
  readonly revision: Revision;
  readonly unit: Unit;
  /** The cluster's progress once it runs that revision. */
  readonly progress: Progress;
  /** Whether the revision is an update that has to pass the health gate, and can be rolled back. */
  readonly isOnTrial: boolean;
}

export interface RemoveStep {
  readonly kind: "remove";
  /** The deletion, or the latest revision. */
  readonly cause: Deletion | Revision;
  /** A failure that the cluster has to keep publishing. */
  readonly failure: Failure | null;
}

/** `hold` leaves the cluster as it is. */
export type Step = RunStep | RemoveStep | { readonly kind: "hold" };

const HOLD: Step = { kind: "hold" };

export function nextStep(situation: Situation): Step {
  const { cluster, deployment, progress } = situation;
  const { deletion } = deployment;
  const latest = deployment.revisions.at(-1);
  const known = newestKnown(progress);
  const newest = latest ?? deletion;
  // This peer's documents are behind, or a member has removed the newer record.
  if (newest === undefined || (known !== null && compareRevisions(known, newest) > 0)) return HOLD;
  // A deletion counts even if the name has been used again since, so that the new deployment does not inherit deleted objects.
  if (deletion !== undefined && known !== null && compareRevisions(known, deletion) < 0)
    return remove(deletion);
  if (latest === undefined) return remove(newest);

  const failure = failureOf(latest, allStatuses(situation));
  if (failure !== undefined) return goBack(situation, failure);
  if (unitIn(latest, cluster) === undefined)
    return isReplaced(situation, latest) ? remove(latest) : stay(situation);
  const mayRun = isSameRevision(progress.revision, latest) || isTurn(situation, latest);
  return mayRun ? run(situation, latest, progress.failure) : stay(situation);
}

/** Whether the cluster still has to start the latest revision, or to make way for it. */
export function isWaiting(situation: Situation): boolean {
  const { cluster, deployment, progress } = situation;
  const latest = deployment.revisions.at(-1);
  if (latest === undefined || isSameRevision(progress.revision, latest)) return false;
  if (failureOf(latest, allStatuses(situation)) !== undefined) return false;
  return progress.revision !== null || unitIn(latest, cluster) !== undefined;
}

/** The newest revision that a cluster has acted on. */
export function newestKnown({ failure, revision }: Progress): RevisionKey | null {
  if (failure === null) return revision;
  return revision !== null && compareRevisions(revision, failure.revision) > 0 ? revision : failure.revision;
}

function allStatuses({ others, progress }: Situation): Progress[] {
  return [progress, ...statusesOf(others)];
}

/** Runs a revision, or removes the unit if the revision has none in this cluster. */
function run(situation: Situation, revision: Revision, failure: Failure | null): Step {
  const { cluster, deployment, progress } = situation;
  const unit = unitIn(revision, cluster);
  const latest = deployment.revisions.at(-1) ?? revision;
  if (unit === undefined) return remove(latest, newestKnown(progress) && failure);
  const isOnTrial = revision === latest && revision.fallback !== undefined;
  const next = { revision: keyOf(revision), hasPassed: hasPassed(revision, progress), failure };
  return { kind: "run", revision, unit, isOnTrial, progress: next };
}

function remove(cause: RemoveStep["cause"], failure: Failure | null = null): Step {
  return { kind: "remove", cause, failure };
}

function goBack(situation: Situation, failure: Failure): Step {
  const fallback = fallbackOf(situation.deployment);
  return fallback === undefined ? HOLD : run(situation, fallback, failure);
}

/** Keeps the current revision while it is another cluster's turn. */
function stay(situation: Situation): Step {
  const { deployment, progress } = situation;
  const current = findRevision(deployment, progress.revision);
  if (current === undefined) return HOLD;
  const failure = failureOf(current, allStatuses(situation));
  return failure === undefined ? run(situation, current, progress.failure) : goBack(situation, failure);
}

function isTurn(situation: Situation, latest: Revision): boolean {
  const { cluster, others } = situation;
  if (latest.fallback === undefined) return true;
  const order = latest.plan.units.map((unit) => unit.cluster);
  const earlier = order.slice(0, order.indexOf(cluster));
  // A later cluster can be in the middle of its turn if this one was skipped, and has come back.
  const isBusy = ({ isReachable, status }: ClusterReport): boolean =>
    isReachable && isSameRevision(status?.revision, latest) && !hasPassed(latest, status);
  return others.every((other) =>
    earlier.includes(other.cluster) ? isDone(situation, latest, other) : !isBusy(other),
  );
}

/** A cluster that vanished in the middle of its turn is not skipped: the update may be the cause. */
function isDone({ absent }: Situation, latest: Revision, { cluster, status }: ClusterReport): boolean {
  return hasPassed(latest, status) || (absent.has(cluster) && !isSameRevision(status?.revision, latest));
}

/** Whether the clusters of the latest revision have taken over from one that it no longer includes. */
function isReplaced(situation: Situation, latest: Revision): boolean {
  const successors = situation.others.filter(({ cluster }) => unitIn(latest, cluster) !== undefined);
  return (
    successors.some(({ status }) => hasPassed(latest, status)) &&
    successors.every((successor) => isDone(situation, latest, successor))
  );
}
