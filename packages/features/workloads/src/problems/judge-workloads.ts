// Decides which workloads are failing. Unlike the list of workloads, it does not trust a pod that has only just become ready.

import { objectLabel } from "@pi-controller/kube/failures";
import type { ContainerStatus, CronJob, KubePod, Warning } from "@pi-controller/kube/objects";
import { diagnosePod, STARTUP_ANNOTATION } from "@pi-controller/kube/pod-diagnosis";
import { MINUTE_MS } from "@pi-controller/schema";
import { describePod } from "../health/describe-pod.ts";
import { type ClusterObjects, latestWarnings, podReason } from "../health/workload-health.ts";
import { findCondition, type Identity, ownerOf } from "../kube-objects.ts";

/** A container without a readiness probe is ready from its start, even if it is about to crash. */
const MIN_STABLE_MS = 30_000;
/** After a run of this length, the kubelet resets its own back-off. */
const MAX_STABLE_MS = 10 * MINUTE_MS;
/** What containerd and the kubelet give as the reason for a container that is gone after a reboot. */
const LOST_IN_REBOOT: readonly string[] = ["Unknown", "ContainerStatusUnknown"];
const STUCK_DELETION_MS = MINUTE_MS;
/** As long as Kubernetes gives the rollout of a Deployment. Nothing else has such a deadline. */
const STUCK_INIT_MS = 10 * MINUTE_MS;

export type Controller = ClusterObjects["controllers"][number];

export interface FailingWorkload extends Identity {
  readonly reason: string;
  readonly labels: Readonly<Record<string, string>> | undefined;
  /** The Kubernetes node that has stopped reporting on its pod. */
  readonly lostNode?: string | undefined;
  readonly isUnschedulable?: boolean;
}

export interface Judgement {
  /** One for each workload. */
  readonly failing: readonly FailingWorkload[];
  /** The `objectLabel` of each workload that has yet to show that it works. */
  readonly unsettled: ReadonlySet<string>;
}

/** Whether a pod is failing, or may be. @param nowMs Unix time */
export function isSuspectPod(pod: KubePod, nowMs: number): boolean {
  const { conditions, containerStatuses = [], initContainerStatuses = [], phase } = pod.status;
  if (phase === "Succeeded") return false;
  // A controller replaces a pod that was evicted or has failed, but the old one stays listed.
  if (phase === "Failed") return ownerOf(pod).kind === "Pod";
  if (pod.metadata.deletionTimestamp !== undefined) return true;
  const containers = [...initContainerStatuses, ...containerStatuses];
  return !findCondition(conditions, "Ready", "True") || containers.some((each) => isUnproven(each, nowMs));
}

/** Whether a controller is failing, or may be. A running Job counts, because it links its pods to their CronJob. */
export function isSuspectController(controller: Controller): boolean {
  if (controller.kind === "Job") return !findCondition(controller.status.conditions, "Complete", "True");
  return lacksPods(controller) || controllerFailure(controller) !== undefined;
}

/** Whether a later run of its CronJob has succeeded. Only the CronJob knows, because it may keep no successful Jobs. */
export function isSuperseded(run: Controller, cronJobs: readonly CronJob[]): boolean {
  const { kind, name, namespace } = workloadOf(run);
  if (kind !== "CronJob" || !isFinished(run)) return false;
  const cronJob = cronJobs.find(({ metadata }) => metadata.name === name && metadata.namespace === namespace);
  return (cronJob?.status.lastSuccessfulTime ?? "") > run.metadata.creationTimestamp;
}

/** @param objects the pods and controllers that are suspect */
export function judgeWorkloads(objects: Omit<ClusterObjects, "cluster">): Judgement {
  const { controllers, nowMs } = objects;
  const incomplete = new Set(controllers.filter(lacksPods).map(workloadOf).map(objectLabel));
  const pods = objects.pods.filter((pod) => !isReplaced(pod, incomplete));
  const warnings = latestWarnings(objects.warnings);
  const owners = new Map(
    controllers.map((each) => [objectLabel({ ...each.metadata, kind: each.kind }), workloadOf(each)]),
  );
  const workloadOfPod = (pod: KubePod): Identity => owners.get(objectLabel(ownerOf(pod))) ?? ownerOf(pod);
  const ofPods = pods.flatMap((pod): FailingWorkload[] => {
    const failure = podFailure(pod, nowMs, warnings.get(pod.metadata.uid));
    return failure ? [{ ...workloadOfPod(pod), ...failure, labels: pod.metadata.labels }] : [];
  });
  const ofControllers = controllers.flatMap((each): FailingWorkload[] => {
    const reason = controllerFailure(each, warnings.get(each.metadata.uid));
    return reason === undefined ? [] : [{ ...workloadOf(each), reason, labels: each.metadata.labels }];
  });
  // The last one wins, and a pod has the more precise reason.
  const failing = new Map([...ofControllers, ...ofPods].map((each) => [objectLabel(each), each]));
  return {
    failing: [...failing.values()].filter((each) => !isOneOffJob(each)),
    unsettled: new Set([...pods.map(workloadOfPod).map(objectLabel), ...incomplete]),
  };
}

/**
 * Whether a pod is terminating, and nothing waits for it. A StatefulSet always waits, and so does an update with the strategy `Recreate`.
 *
 * @param incomplete the labels of the workloads that lack pods
 */
function isReplaced(pod: KubePod, incomplete: ReadonlySet<string>): boolean {
  if (pod.metadata.deletionTimestamp === undefined) return false;
  const owner = ownerOf(pod);
  return owner.kind !== "StatefulSet" && !incomplete.has(objectLabel(owner));
}

/** Whoever submits a single run through the mesh gets its result there. Nobody watches a schedule. */
function isOneOffJob({ kind, labels }: FailingWorkload): boolean {
  return kind === "Job" && labels?.["pi-controller.io/job"] !== undefined;
}

/** A container has recovered once it has run for twice as long as before its last exit. */
function isUnproven({ lastState, state }: ContainerStatus, nowMs: number): boolean {
  if (state?.running?.startedAt === undefined) return false;
  const { finishedAt, reason = "", startedAt } = lastState?.terminated ?? {};
  const lastRunMs = finishedAt && startedAt ? Date.parse(finishedAt) - Date.parse(startedAt) : 0;
  // Something like an upgrade has ended a longer run.
  const hasCrashed = lastRunMs < MAX_STABLE_MS && !LOST_IN_REBOOT.includes(reason);
  const neededMs = hasCrashed ? Math.min(2 * lastRunMs, MAX_STABLE_MS) : 0;
  return nowMs - Date.parse(state.running.startedAt) < Math.max(neededMs, MIN_STABLE_MS);
}

function podFailure(
  pod: KubePod,
  nowMs: number,
  warning: Warning | undefined,
): Pick<FailingWorkload, "isUnschedulable" | "lostNode" | "reason"> | undefined {
  const { deletionTimestamp, name } = pod.metadata;
  const { nodeName } = pod.spec;
  if (deletionTimestamp !== undefined && nowMs - Date.parse(deletionTimestamp) >= STUCK_DELETION_MS)
    return { reason: `Its pod ${name} is stuck terminating, and cannot be replaced`, lostNode: nodeName };
  const described = describePod(pod, nowMs, warning);
  if (described.health === "progressing") return initFailure(pod, nowMs);
  if (described.health !== "failed") return undefined;
  const reason = podReason([described]) ?? described.status;
  if (described.status !== "NodeNotReady")
    return { reason, isUnschedulable: described.status === "Unschedulable" };
  // A DaemonSet's pod serves only its own node.
  return ownerOf(pod).kind === "DaemonSet" ? undefined : { reason, lostNode: nodeName };
}

/** Finds an init container that hangs, as when it waits for a service that never comes up. */
function initFailure(pod: KubePod, nowMs: number): Pick<FailingWorkload, "reason"> | undefined {
  const running = pod.status.initContainerStatuses?.find(
    ({ ready, state }) => !ready && state?.running !== undefined,
  );
  const { kind, sinceMs } = diagnosePod(pod);
  if (running === undefined || kind !== "starting") return undefined;
  const ownSeconds = Number(pod.metadata.annotations?.[STARTUP_ANNOTATION]) || 0;
  if (nowMs - sinceMs < Math.max(STUCK_INIT_MS, ownSeconds * 1_000)) return undefined;
  return { reason: `Its init container ${running.name} has not finished` };
}

function controllerFailure(controller: Controller, warning?: Warning): string | undefined {
  const { conditions } = controller.status;
  const failure =
    findCondition(conditions, "Failed", "True") ??
    findCondition(conditions, "ReplicaFailure", "True") ??
    findCondition(conditions, "Progressing", "False");
  if (failure !== undefined) return failure.message ?? failure.type;
  // Other kinds than Deployments report a refused pod only in an event.
  return lacksPods(controller) && warning?.reason === "FailedCreate" ? warning.message : undefined;
}

/** Whether some of its pods have not even been created. */
function lacksPods(controller: Controller): boolean {
  const { kind, spec, status } = controller;
  if (kind === "Job") return !isFinished(controller) && !spec.suspend && !status.active;
  const existing = status.replicas ?? status.currentNumberScheduled ?? 0;
  return existing < (spec.replicas ?? status.desiredNumberScheduled ?? 0);
}

function isFinished({ status }: Controller): boolean {
  return ["Complete", "Failed"].some((type) => findCondition(status.conditions, type, "True"));
}

/** All runs of a CronJob are one workload. */
function workloadOf({ kind, metadata: { name, namespace, ownerReferences } }: Controller): Identity {
  const cronJob = ownerReferences?.find((owner) => owner.kind === "CronJob");
  return cronJob === undefined
    ? { kind, name, namespace }
    : { kind: "CronJob", name: cronJob.name, namespace };
}
