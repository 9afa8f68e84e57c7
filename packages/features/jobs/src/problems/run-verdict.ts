// Judges a schedule or service by its recent runs. Pure.
import { MINUTE_MS } from "@pi-controller/schema";
import { hasRunEnded } from "../contract/views.ts";
import type { JobDefinition } from "../model/definition.ts";
import { gaveWay } from "../model/overlap.ts";
import { HEALTHY_AFTER_MS, type RunRecord, retryOf } from "../model/runs.ts";

/** A service waits briefly for the pins of its previous revision. */
const SERVICE_MAY_WAIT_MS = 30_000;
/** Scheduled runs routinely queue behind each other. */
const SCHEDULE_MAY_WAIT_MS = 15 * MINUTE_MS;

type Job = Pick<JobDefinition, "revision" | "spec">;

export interface Verdict {
  /** Completes "The job NAME", such as `keeps crashing`. */
  readonly claim: string;
  /** The run that shows it. */
  readonly run: RunRecord;
}

/** @param runs newest first. @returns undefined if the job works */
export function runVerdict(job: Job, runs: readonly RunRecord[], nowMs: number): Verdict | undefined {
  const { service } = job.spec;
  const mayWaitMs = service ? SERVICE_MAY_WAIT_MS : SCHEDULE_MAY_WAIT_MS;
  const blocked = runs.find(
    ({ createdAt, reason, state }) =>
      state === "waiting" && reason !== null && nowMs - Date.parse(createdAt) >= mayWaitMs,
  );
  if (blocked !== undefined) return { claim: "cannot start", run: blocked };
  return service ? serviceVerdict(job, runs, nowMs) : scheduleVerdict(job, runs);
}

/** A failure stands until a later run succeeds. An attempt that is retried decides nothing. */
function scheduleVerdict({ spec }: Job, runs: readonly RunRecord[]): Verdict | undefined {
  const run = runs
    .filter(hasRunEnded)
    .find((each) => each.state !== "cancelled" && !gaveWay(each) && retryOf(spec, each) === undefined);
  if (run === undefined || run.state === "succeeded") return undefined;
  return { claim: run.state === "skipped" ? "missed a run" : "failed", run };
}

/** A service in a crash loop is often seen running, so it has recovered only once it has stayed up. */
function serviceVerdict(
  { revision, spec }: Job,
  runs: readonly RunRecord[],
  nowMs: number,
): Verdict | undefined {
  const isSteady = runs.some(
    ({ startedAt, state }) => state === "running" && nowMs - Date.parse(startedAt ?? "") >= HEALTHY_AFTER_MS,
  );
  const run = runs.find((each) => each.slot === revision && hasRunEnded(each));
  if (isSteady || run === undefined) return undefined;
  const isRepeated = (retryOf(spec, run)?.failures ?? 0) > 1;
  if (run.state === "failed") return { claim: isRepeated ? "keeps crashing" : "has crashed", run };
  return run.state === "succeeded" && isRepeated ? { claim: "keeps exiting", run } : undefined;
}
