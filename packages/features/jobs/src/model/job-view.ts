// Derives the state of a job from its runs. Pure.
import type { NodeId } from "@pi-controller/schema";
import { hasRunEnded, type Job } from "../contract/views.ts";
import { nextTime } from "./cron.ts";
import { hasExpired, hasMissedStart, type JobSummary } from "./definition.ts";
import { type RunRecord, shortened, timestampOf } from "./runs.ts";

export interface JobFacts {
  readonly summary: JobSummary;
  /** Why no node has taken it, as a custodian last saw it. */
  readonly waitingReason: string | null;
  /** Newest first. */
  readonly runs: readonly RunRecord[];
  readonly targets: readonly { readonly id: NodeId; readonly name: string }[];
  /** True if none of its custodians has answered, so results may be missing. */
  readonly lacksCustodian?: boolean;
  readonly nowMs: number;
}

type Status = Pick<Job, "reason" | "state">;

export function jobView(facts: JobFacts): Job {
  const { nowMs, summary, targets } = facts;
  const { correlationId, id, kind, name, placement, priority, schedule, submittedBy } = summary;
  const latestRuns = latestOf(facts);
  const { reason, state } = statusOf(facts, latestRuns);
  const nextMs = schedule !== null && summary.state === "active" ? nextTime(schedule, nowMs) : undefined;
  return {
    id,
    name,
    kind,
    state,
    reason: reason ? shortened(reason) : null,
    placement,
    targets: [...targets],
    schedule,
    nextRunAt: nextMs === undefined ? null : timestampOf(nextMs),
    priority,
    submittedBy,
    submittedAt: timestampOf(summary.submittedAtMs),
    correlationId,
    latestRuns,
  };
}

/** A skipped time does not hide the run that it overlapped. */
function latestOf({ runs, summary }: JobFacts): RunRecord[] {
  const groups = Map.groupBy(runs, ({ node }) => (summary.placement.kind === "anywhere" ? "" : node));
  return [...groups.values()].flatMap((group) => {
    // An attempt that one node had prepared is void if another node succeeded meanwhile.
    const success = summary.kind === "once" ? group.find(({ state }) => state === "succeeded") : undefined;
    const unskipped = group.find(({ state }) => state !== "skipped");
    return success ?? (unskipped !== undefined && !hasRunEnded(unskipped) ? unskipped : group.slice(0, 1));
  });
}

function statusOf(facts: JobFacts, latest: readonly RunRecord[]): Status {
  const { summary, waitingReason } = facts;
  if (summary.state === "paused") return { state: "paused", reason: null };
  if (latest.some(({ state }) => state === "running")) return { state: "running", reason: null };
  const waiting = latest.filter(({ state }) => state === "waiting");
  if (waiting.length > 0) return { state: "waiting", reason: reasonsOf(waiting) || waitingReason };
  if (summary.state !== "active") return { state: "cancelled", reason: null };
  if (summary.kind === "once") return outcomeOf(facts, latest);
  const isIdle = summary.kind === "schedule" && waitingReason === null;
  return { state: isIdle ? "scheduled" : "waiting", reason: waitingReason };
}

/** The status of a one-off job that has no run under way. */
function outcomeOf(
  { lacksCustodian = false, nowMs, summary, targets, waitingReason }: JobFacts,
  latest: readonly RunRecord[],
): Status {
  const isAnywhere = summary.placement.kind === "anywhere";
  const silent = targets.filter(({ id }) => !latest.some(({ node }) => node === id));
  const needsNode = isAnywhere
    ? latest.every(({ state }) => state === "lost" && summary.reschedule)
    : silent.length > 0;
  const isTooLate =
    latest.length === 0 ? hasMissedStart(summary, summary.startWithinMs, nowMs) : hasExpired(summary, nowMs);
  if (needsNode && !isTooLate) return { state: "waiting", reason: waitingReason };
  const unsuccessful = latest.filter(({ state }) => state !== "succeeded");
  if (!needsNode && unsuccessful.length === 0) return { state: "succeeded", reason: null };
  // The silent targets may well have succeeded, and a user who is told otherwise would repeat their work.
  if (lacksCustodian && !isAnywhere && unsuccessful.length === 0)
    return {
      state: "waiting",
      reason: silent.map(({ name }) => `${name}: its result is unknown`).join("; "),
    };
  const reasons = [
    reasonsOf(unsuccessful),
    ...silent.map(({ name }) => `${name}: did not report a run`),
    isAnywhere && needsNode ? `no node accepted it in time${waitingReason ? ` (${waitingReason})` : ""}` : "",
  ];
  return { state: "failed", reason: reasons.filter((reason) => reason !== "").join("; ") };
}

function reasonsOf(runs: readonly RunRecord[]): string {
  return runs.flatMap(({ nodeName, reason }) => (reason === null ? [] : `${nodeName}: ${reason}`)).join("; ");
}
