import {
  blockingWaitOf,
  type ContainerStatus,
  isCrashLooping,
  lastExitOf,
  startErrorOf,
} from "@pi-controller/kube/pod-status";
import type { Pod, Warning } from "../runtime/children.ts";
import type { Health } from "../runtime/status.ts";

/** Obstacles often clear by themselves: an image is still being imported, or a volume is being bound. */
export const GRACE_MS = 30_000;
/** Leaves half of the promised minute for scheduling the pod, starting its container and reporting the state. */
export const DEFAULT_STARTUP_SECONDS = 30;
/** For a pod that reports no problem, which usually means that it is pulling a large image. */
const CREATION_TIMEOUT_MS = 600_000;
/** The kubelet reports these when it is ahead of the API server's caches. The event stays after the next attempt has succeeded. */
const KUBELET_RACES = /no relationship found between node|PVC is not bound|failed to sync \w+ cache/;

export interface Cause {
  readonly reason: string;
  readonly message: string;
}

/** `Progressing` until the deadline, and `Degraded` from then on. */
export function degradedAfter(deadlineMs: number, nowMs: number, cause: Cause): Health {
  return { state: nowMs >= deadlineMs ? "Degraded" : "Progressing", ...cause };
}

export interface PodCircumstances {
  readonly nowMs: number;
  /** The latest warning about the pod. */
  readonly warning: Warning | undefined;
  readonly startupSeconds: number;
}

/** Explains why a pod is not ready. Undefined while it is starting normally. */
export function unreadyPodHealth(pod: Pod, circumstances: PodCircumstances): Health | undefined {
  const { nowMs, startupSeconds, warning } = circumstances;
  const { creationTimestamp, name } = pod.metadata;
  const { conditions = [], containerStatuses = [], initContainerStatuses = [] } = pod.status ?? {};
  const containers = [...initContainerStatuses, ...containerStatuses];
  const aboutPod = ({ reason, message }: Cause): Cause => ({ reason, message: `Pod ${name}: ${message}` });
  const createdMs = Date.parse(creationTimestamp);
  const startedAt = containers.flatMap(({ state }) => state?.running?.startedAt ?? []);
  const unreadyAt = conditions.find(({ type }) => type === "Ready")?.lastTransitionTime ?? creationTimestamp;

  // When a node stops reporting, Kubernetes withdraws `Ready` and leaves the rest of the pod's status as it was.
  if (conditions.some(({ status, type }) => type === "ContainersReady" && status === "True")) {
    const cause = { reason: "NodeNotReady", message: `its node ${pod.spec.nodeName} is not ready` };
    return degradedAfter(Date.parse(unreadyAt) + GRACE_MS, nowMs, aboutPod(cause));
  }
  const obstacle =
    schedulingObstacle(pod) ??
    containers.map(containerObstacle).find((found) => found !== undefined) ??
    (startedAt.length === 0 ? kubeletObstacle(warning) : undefined);
  if (obstacle !== undefined) return degradedAfter(createdMs + GRACE_MS, nowMs, aboutPod(obstacle));

  if (startedAt.length === 0) {
    if (nowMs < createdMs + CREATION_TIMEOUT_MS) return undefined;
    const message = `not started after ${CREATION_TIMEOUT_MS / 60_000} minutes`;
    return { state: "Degraded", ...aboutPod({ reason: "ContainerCreating", message }) };
  }
  const unreadySinceMs = Math.max(...[unreadyAt, ...startedAt].map((time) => Date.parse(time)));
  if (nowMs < unreadySinceMs + startupSeconds * 1_000) return undefined;
  const detail = warning?.message === undefined ? "" : `: ${warning.message}`;
  const message = `running, but not ready after ${startupSeconds} s${detail}`;
  return { state: "Degraded", ...aboutPod({ reason: "NotReady", message }) };
}

function schedulingObstacle({ status }: Pod): Cause | undefined {
  const scheduled = status?.conditions?.find(({ type }) => type === "PodScheduled");
  if (scheduled?.status !== "False") return undefined;
  return { reason: scheduled.reason ?? "Unschedulable", message: scheduled.message ?? "no suitable node" };
}

function containerObstacle(container: ContainerStatus): Cause | undefined {
  if (container.ready) return undefined;
  if (isCrashLooping(container)) {
    const exit = lastExitOf(container);
    const detail = exit && (startErrorOf(exit) ?? exit.reason);
    const how = exit === undefined ? "" : ` with code ${exit.exitCode}${detail ? ` (${detail})` : ""}`;
    return { reason: "CrashLoopBackOff", message: `the container keeps exiting${how}` };
  }
  const wait = blockingWaitOf(container);
  if (wait === undefined) return undefined;
  // The kubelet alternates between these two.
  const reason = wait.reason === "ErrImagePull" ? "ImagePullBackOff" : wait.reason;
  return { reason, message: wait.message ?? wait.reason };
}

/** A volume, pin or network that the kubelet cannot set up shows only in events. */
function kubeletObstacle(warning: Warning | undefined): Cause | undefined {
  const { message = "", reason = "" } = warning ?? {};
  const isObstacle =
    /^Failed(Mount|AttachVolume|CreatePodSandBox|PrepareDynamicResources|ResourceClaimCreation)$/;
  return isObstacle.test(reason) && !KUBELET_RACES.test(message) ? { reason, message } : undefined;
}
