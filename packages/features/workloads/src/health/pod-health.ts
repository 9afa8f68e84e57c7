import {
  blockingWaitOf,
  type ContainerStatus,
  isCrashLooping,
  lastExitOf,
  STARTUP_ANNOTATION,
  startErrorOf,
  type Termination,
} from "@pi-controller/kube/pod-status";
import type { Pod } from "../contract/index.ts";
import { containerNames, findCondition, type KubePod, type KubeWarning } from "../kube-objects.ts";

type Verdict = Pick<Pod, "health" | "reason" | "status">;

const SETUP_FAILURE = /^Failed(Mount|AttachVolume|CreatePodSandBox|PrepareDynamicResources)$/;
const MAX_REASON_LENGTH = 500;
/** How long a pod may take to become ready. An app that sets its own time has it in an annotation. */
const STARTUP_SECONDS = 45;

/**
 * Summarizes a pod.
 *
 * @param nowMs the time since 1970
 * @param warning its latest warning event, which explains problems that its status does not show
 */
export function describePod(pod: KubePod, nowMs: number, warning?: KubeWarning): Pod {
  const { health, reason, status } = judgePod(pod, nowMs, warning);
  return {
    name: pod.metadata.name,
    status,
    health,
    reason: shortReason(reason),
    nodeName: pod.spec.nodeName ?? null,
    restarts: statusesOf(pod).reduce((sum, { restartCount }) => sum + restartCount, 0),
    containers: containerNames(pod),
    createdAt: pod.metadata.creationTimestamp,
  };
}

export function shortReason(reason: string | null | undefined): string | null {
  return reason?.slice(0, MAX_REASON_LENGTH) ?? null;
}

function judgePod(pod: KubePod, nowMs: number, warning: KubeWarning | undefined): Verdict {
  const { conditions, message, phase = "Pending", reason } = pod.status;
  if (pod.metadata.deletionTimestamp !== undefined)
    return { health: "stopped", status: "Terminating", reason: null };
  if (phase === "Succeeded") return { health: "completed", status: "Completed", reason: null };
  if (findCondition(conditions, "Ready", "True")) return { health: "healthy", status: phase, reason: null };
  if (phase === "Failed" && reason !== undefined)
    return { health: "failed", status: reason, reason: message ?? null };
  const unscheduled = findCondition(conditions, "PodScheduled", "False");
  if (unscheduled?.reason === "Unschedulable") {
    return { health: "failed", status: "Unschedulable", reason: unscheduled.message ?? null };
  }
  const failure = statusesOf(pod)
    .map(containerFailure)
    .find((verdict) => verdict !== undefined);
  if (failure !== undefined) return failure;
  if (phase === "Running") return judgeUnready(pod, nowMs, warning);
  const hasFailed = phase === "Failed" || isBlocked(pod, warning);
  return { health: hasFailed ? "failed" : "progressing", status: phase, reason: warningText(warning) };
}

/** Judges a pod that is running without being ready. */
function judgeUnready(pod: KubePod, nowMs: number, warning: KubeWarning | undefined): Verdict {
  const { metadata, spec, status } = pod;
  const unready = findCondition(status.conditions, "Ready", "False");
  // When a node stops reporting, Kubernetes withdraws `Ready` and leaves the rest of the pod's status as it was.
  if (
    findCondition(status.conditions, "ContainersReady", "True") &&
    unready?.reason !== "ReadinessGatesNotReady"
  ) {
    return { health: "failed", status: "NodeNotReady", reason: `Node ${spec.nodeName} is not ready` };
  }
  const allowedSeconds = Number(metadata.annotations?.[STARTUP_ANNOTATION]) || STARTUP_SECONDS;
  const overdue = status.containerStatuses?.find(({ name, ready, started, state }) => {
    // A startup probe has its own deadline, after which the kubelet restarts the container.
    if (ready || started === false) return false;
    const probe = spec.containers.find((container) => container.name === name)?.readinessProbe;
    const probedFromMs = timeOf(state?.running?.startedAt) + (probe?.initialDelaySeconds ?? 0) * 1_000;
    return nowMs >= Math.max(probedFromMs, timeOf(unready?.lastTransitionTime)) + allowedSeconds * 1_000;
  });
  const reason = warningText(warning);
  return overdue === undefined
    ? { health: "progressing", status: "NotReady", reason }
    : {
        health: "failed",
        status: "NotReady",
        reason: reason ?? `Container ${overdue.name} did not become ready in time`,
      };
}

/** A volume or network that the kubelet cannot set up shows only in events. Early ones are normal, and stay after it has succeeded. */
function isBlocked({ metadata }: KubePod, warning: KubeWarning | undefined): boolean {
  return (
    SETUP_FAILURE.test(warning?.reason ?? "") &&
    timeOf(warning?.lastTimestamp) >= timeOf(metadata.creationTimestamp) + STARTUP_SECONDS * 1_000
  );
}

/** @returns NaN without a time, so that comparisons are false */
function timeOf(time: string | null | undefined): number {
  return Date.parse(time ?? "");
}

function statusesOf({ status }: KubePod): readonly ContainerStatus[] {
  return [...(status.initContainerStatuses ?? []), ...(status.containerStatuses ?? [])];
}

function containerFailure(container: ContainerStatus): Verdict | undefined {
  const { name, state: { terminated } = {} } = container;
  const end = lastExitOf(container);
  if (end !== undefined && isCrashLooping(container)) {
    const reason = `Container ${name} keeps restarting: it ${endOf(end)}`;
    return { health: "failed", status: "CrashLoopBackOff", reason };
  }
  if (terminated !== undefined && terminated.exitCode !== 0) {
    return {
      health: "failed",
      status: terminated.reason ?? "Error",
      reason: `Container ${name} ${endOf(terminated)}`,
    };
  }
  const wait = blockingWaitOf(container);
  return wait && { health: "failed", status: wait.reason, reason: wait.message ?? null };
}

function endOf(end: Termination): string {
  if (end.reason === "OOMKilled") return "ran out of memory";
  const startError = startErrorOf(end);
  return startError === undefined ? `exited with code ${end.exitCode}` : `could not start: ${startError}`;
}

/** The output of probes and hooks is left out, because like a log it can hold secrets. */
function warningText({ message, reason = "" }: Partial<KubeWarning> = {}): string | null {
  const hasOutput = /^(Unhealthy|ProbeWarning|Failed\w+Hook)$/.test(reason);
  return (hasOutput ? message?.split(":")[0] : message) ?? null;
}
