// Describes Kubernetes' objects as our jobs and runs.
import type { CronJob, KubeJob, KubePod } from "@pi-controller/kube/objects";
import { describeExit, diagnosePod } from "@pi-controller/kube/pod-diagnosis";
import { type Job, jobKindOf, MAX_REASON_LENGTH, type Run, signerStolen } from "../contract/index.ts";
import { nameOf } from "../model/check-spec.ts";
import { lastFailureText } from "../model/job-view.ts";
import { kubernetesTimes } from "./cron-schedule.ts";
import {
  isCancelled,
  isOwnedBy,
  isPausedAfterTheft,
  outcomeOf,
  type StoredJob,
  type Submission,
  submissionOf,
} from "./kube-objects.ts";

const SCHEDULED_FOR = "batch.kubernetes.io/cronjob-scheduled-timestamp";

/** Orders runs by age. Kubernetes records creation times in whole seconds. */
export function runOrder({ createdAt, id }: Pick<Run, "createdAt" | "id">): string {
  return `${Date.parse(createdAt) / 1_000}.${id}`;
}

/** Each pod is a run. @returns them oldest first */
export function runsOf({ jobs, pods, submission }: StoredJob, cluster: string): Run[] {
  const byAge = (a: KubePod, b: KubePod) =>
    a.metadata.creationTimestamp.localeCompare(b.metadata.creationTimestamp);
  const runs = jobs.flatMap((job) =>
    pods
      .filter((pod) => isOwnedBy(pod, job))
      .sort(byAge)
      .map((pod, index) => ({ ...runOf(pod, job), job: submission.id, cluster, attempt: index + 1 })),
  );
  return runs.sort((a, b) => (runOrder(a) < runOrder(b) ? -1 : 1));
}

/** @param nowMs Unix time, after which the next run is due */
export function jobViewOf(stored: StoredJob, cluster: string, nowMs: number): Job {
  const { correlationId, id, spec, submittedAt, submittedBy } = stored.submission;
  const runs = runsOf(stored, cluster);
  const { reason, state } = jobStateOf(stored, runs);
  const nextMs = stored.cronJob && state !== "paused" ? nextTimeOf(stored.cronJob, nowMs) : undefined;
  return {
    id,
    name: nameOf(spec),
    kind: jobKindOf(spec),
    state,
    reason: shortened(reason),
    placement: { kind: "cluster", cluster },
    targets: [],
    schedule: spec.schedule ?? null,
    nextRunAt: nextMs === undefined ? null : new Date(nextMs).toISOString(),
    priority: spec.priority,
    submittedBy,
    submittedAt,
    correlationId,
    latestRuns: runs.slice(-1),
  };
}

/** @returns undefined unless a theft has paused the schedule */
export function theftReasonOf(cronJob: CronJob, { submittedBy }: Submission): string | undefined {
  return isPausedAfterTheft(cronJob) ? signerStolen(submittedBy) : undefined;
}

function nextTimeOf({ spec: { schedule, timeZone = "UTC" } }: CronJob, nowMs: number): number | undefined {
  try {
    return kubernetesTimes({ cron: schedule, timeZone }, nowMs, 1)[0];
  } catch {
    // Somebody has edited the CronJob into a form that only Kubernetes reads, such as `@every 1h`.
    return undefined;
  }
}

function jobStateOf(
  { cronJob, jobs, submission }: StoredJob,
  runs: readonly Run[],
): Pick<Job, "state" | "reason"> {
  const latest = runs.at(-1);
  if (cronJob?.spec.suspend === true)
    return { state: "paused", reason: theftReasonOf(cronJob, submission) ?? null };
  if (runs.some(({ state }) => state === "running")) return { state: "running", reason: null };
  if (jobs.some((job) => outcomeOf(job) === undefined)) {
    return { state: "waiting", reason: latest?.state === "waiting" ? latest.reason : null };
  }
  const [job] = jobs;
  if (cronJob !== undefined || job === undefined)
    return { state: "scheduled", reason: lastFailureText(runs.slice(-1)) };
  if (isCancelled(job)) return { state: "cancelled", reason: null };
  const outcome = outcomeOf(job);
  if (outcome?.type === "Complete") return { state: "succeeded", reason: null };
  return { state: "failed", reason: latest?.reason ?? outcome?.message ?? null };
}

function runOf(pod: KubePod, job: KubeJob): Omit<Run, "job" | "attempt"> {
  const { running, terminated } = pod.status.containerStatuses?.[0]?.state ?? {};
  const { reason, state } = runStateOf(pod);
  const startedAt = timestamp(running?.startedAt ?? terminated?.startedAt);
  const hasEnded = state !== "waiting" && state !== "running";
  const { copyOf, submittedAt = "" } = submissionOf(job.metadata) ?? {};
  return {
    ...(copyOf !== undefined && { trigger: { schedule: copyOf, at: submittedAt } }),
    id: pod.metadata.name,
    node: null,
    nodeName: pod.spec.nodeName ?? "",
    state,
    reason: shortened(reason),
    exitCode: hasEnded ? (terminated?.exitCode ?? null) : null,
    signal: null,
    scheduledFor: timestamp(job.metadata.annotations?.[SCHEDULED_FOR]),
    createdAt: new Date(pod.metadata.creationTimestamp).toISOString(),
    startedAt,
    endedAt: hasEnded ? timestamp(terminated?.finishedAt) : null,
    fencingToken: null,
    enforcesLimits: startedAt === null ? null : true,
  };
}

function runStateOf(pod: KubePod): Pick<Run, "state" | "reason"> {
  const { conditions = [], containerStatuses, message, phase, reason } = pod.status;
  const { terminated, waiting } = containerStatuses?.[0]?.state ?? {};
  if (phase === "Pending")
    return { state: "waiting", reason: diagnosePod(pod).message ?? waiting?.reason ?? null };
  if (phase !== "Succeeded" && phase !== "Failed") return { state: "running", reason: null };
  if (isCancelled(pod)) return { state: "cancelled", reason: null };
  if (phase === "Succeeded") return { state: "succeeded", reason: null };
  const disruption = conditions.find(({ status, type }) => type === "DisruptionTarget" && status === "True");
  if (disruption !== undefined) return { state: "lost", reason: disruption.message ?? "evicted" };
  if (reason === "DeadlineExceeded") return { state: "failed", reason: "reached its time limit" };
  if (terminated === undefined) return { state: "failed", reason: message ?? reason ?? null };
  return { state: "failed", reason: terminated.message ?? describeExit(terminated) };
}

/** Kubernetes reports 1970 for a container that never started. */
function timestamp(text: string | null | undefined): string | null {
  const ms = Date.parse(text ?? "");
  return ms > 0 ? new Date(ms).toISOString() : null;
}

function shortened(reason: string | null): string | null {
  return reason?.slice(0, MAX_REASON_LENGTH) ?? null;
}
