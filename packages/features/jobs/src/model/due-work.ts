// Decides what a job needs next. Pure.
import { type JobSpec, jobKindOf, type Schedule } from "../contract/spec.ts";
import { lastTime, nextTime, timesBetween } from "./cron.ts";
import { hasExpired, hasMissedStart, type JobDefinition } from "./definition.ts";
import { OVERLAPPED } from "./overlap.ts";
import {
  type Attempt,
  isUnfinished,
  type LatestAttempt,
  type Progress,
  unfinishedAttempt,
} from "./progress.ts";

/** How long a run may wait to start, unless its job says otherwise. */
export const DEFAULT_START_WITHIN_MS = 86_400_000;
/** A scheduled time that is noticed later than this was missed. It leaves room for a failover. */
const ON_TIME_MS = 60_000;
/** After this many skipped times, one record stands for the rest. */
const MAX_SKIP_RECORDS = 20;
/** As in Debian's cron, a clock that goes back further than this has been corrected. After less, the schedule waits. */
export const CLOCK_CORRECTION_MS = 3 * 3_600_000;
/** How far another node's clock may be ahead when it reports a scheduled time. */
export const CLOCK_SKEW_MS = 10_000;

type Job = Pick<JobDefinition, "expiresAtMs" | "revision" | "spec" | "submittedAtMs">;

export interface Situation {
  readonly nowMs: number;
  /** Whether this node has a run of the job that has not ended. */
  readonly isBusy: boolean;
  /** Scheduled times up to this one have waited for the previous run, so they are not late. */
  readonly queuedUntilMs?: number | undefined;
}

export interface SkippedTime {
  readonly slot: number;
  readonly reason: string;
}

export interface DueWork {
  readonly start?: Attempt;
  readonly skipped: readonly SkippedTime[];
  readonly cursorMs: number;
  /** A scheduled time that waits for the current run to end. */
  readonly queuedMs?: number;
}

export function dueWork(job: Job, progress: Progress, situation: Situation): DueWork {
  const { schedule, service } = job.spec;
  const { cursorMs, latest } = progress;
  const work: DueWork = schedule
    ? scheduledWork(job, schedule, progress, situation)
    : { skipped: [], cursorMs };
  if (situation.isBusy || work.start !== undefined) return work;
  if (service && latest?.slot !== job.revision) return { ...work, start: firstAttempt(job.revision) };
  if (latest === undefined) {
    const isDue = schedule === undefined && !isTooLate(job, progress, situation.nowMs);
    return isDue ? { ...work, start: firstAttempt(0) } : work;
  }
  if (!mayResume(job, latest, situation.nowMs)) return work;
  // A lost run that had begun uses up a retry.
  const failures = latest.failures + Number(latest.phase === "started" && !service);
  return { ...work, start: { slot: latest.slot, attempt: latest.attempt + 1, failures } };
}

/** Whether no node may take on a one-off job any more. Once one has, the start deadline no longer applies. */
export function isTooLate(job: Job, { latest }: Progress, nowMs: number): boolean {
  return latest === undefined ? hasMissedStart(job, job.spec.startWithinMs, nowMs) : hasExpired(job, nowMs);
}

/** How long after its submission, or its scheduled time, a job may move to another node. */
export function moveWithinMs({ retries, startWithinMs = DEFAULT_START_WITHIN_MS }: JobSpec): number {
  return retries === 0 ? startWithinMs : Math.max(startWithinMs, DEFAULT_START_WITHIN_MS);
}

/** Whether no attempt may follow if this one is lost. A run that may have begun may also have done its work. */
export function isLastAttempt({ reschedule, retries, service }: JobSpec, attempt: LatestAttempt): boolean {
  return !service && attempt.phase === "started" && (attempt.failures >= retries || !reschedule);
}

/** @returns ms until a node has to work on the job: 0 while it is due or running, and Infinity once it is over */
export function timeUntilDue(job: Job, progress: Progress, nowMs: number): number {
  const { schedule, service } = job.spec;
  if (service || unfinishedAttempt(progress) !== undefined) return 0;
  if (schedule !== undefined) return timeUntilScheduled(job, progress, nowMs);
  return progress.latest === undefined ? 0 : Number.POSITIVE_INFINITY;
}

/** @returns ms until the first scheduled time that has not been dealt with; Infinity without one */
export function timeUntilScheduled(job: Job, progress: Progress, nowMs: number): number {
  const { schedule } = job.spec;
  const nextMs = schedule && nextTime(schedule, cursorOf(job, progress, nowMs));
  return Math.max((nextMs ?? Number.POSITIVE_INFINITY) - nowMs, 0);
}

/** Whether the progress of a schedule was recorded by a clock that was far ahead. */
export function isFromTheFuture(job: Job, { cursorMs }: Progress, nowMs: number): boolean {
  const lastMs = cursorMs === 0 ? job.submittedAtMs : cursorMs;
  return jobKindOf(job.spec) === "schedule" && lastMs > nowMs + CLOCK_CORRECTION_MS;
}

/** The part of another node's progress that is safe to merge. A forged slot would outrank a result, and start the job again. */
export function credibleProgress(job: Job, known: Progress, heard: Progress, nowMs: number): Progress {
  if (isFromTheFuture(job, heard, nowMs) && heard.cursorMs > 0) return known;
  const { latest, ...rest } = heard;
  if (latest === undefined) return heard;
  const hasResult = known.latest?.phase === "done" && known.latest.outcome?.state !== "lost";
  const isSettled = hasResult && known.latest?.slot === latest.slot;
  return isSettled || !isSlotOf(job, latest.slot, nowMs) ? rest : heard;
}

/** Whether a slot is from before the last edit of a schedule or service. Such a slot is never resumed. */
export function isEarlierSlot({ revision, spec, submittedAtMs }: Job, slot: number): boolean {
  return spec.service ? slot < revision : spec.schedule !== undefined && slot <= submittedAtMs;
}

function isSlotOf(job: Job, slot: number, nowMs: number): boolean {
  const { revision, spec } = job;
  if (isEarlierSlot(job, slot)) return true;
  if (spec.service) return slot === revision;
  if (spec.schedule === undefined) return slot === 0;
  return slot <= nowMs + CLOCK_SKEW_MS && nextTime(spec.schedule, slot - 1_000) === slot;
}

/** Times before the current revision do not count: the job was paused then, or had another schedule. */
function cursorOf({ submittedAtMs }: Job, { cursorMs }: Progress, nowMs: number): number {
  const isMisdated = cursorMs > 0 && submittedAtMs > nowMs + CLOCK_CORRECTION_MS;
  return isMisdated ? cursorMs : Math.max(cursorMs, submittedAtMs);
}

function firstAttempt(slot: number): Attempt {
  return { slot, attempt: 1, failures: 0 };
}

/** Whether another attempt follows one that its node has left unfinished. */
function mayResume(job: Job, latest: LatestAttempt, nowMs: number): boolean {
  const { schedule, service } = job.spec;
  if (service) return true;
  if (!isUnfinished(latest) || isLastAttempt(job.spec, latest)) return false;
  if (schedule === undefined) return !hasExpired(job, nowMs);
  return latest.slot > job.submittedAtMs && nowMs - latest.slot <= moveWithinMs(job.spec);
}

/** Of all the times that have come due, at most the last one runs. */
function scheduledWork(job: Job, schedule: Schedule, progress: Progress, situation: Situation): DueWork {
  const { isBusy, nowMs, queuedUntilMs = 0 } = situation;
  const times = timesBetween(schedule, cursorOf(job, progress, nowMs), nowMs, MAX_SKIP_RECORDS + 2);
  const lastKnownMs = times.at(-1);
  if (lastKnownMs === undefined) return { skipped: [], cursorMs: progress.cursorMs };
  const slot = times.length > MAX_SKIP_RECORDS + 1 ? lastTime(schedule, lastKnownMs, nowMs) : lastKnownMs;
  const isOverlapping = isBusy && schedule.overlap !== "allow";
  const reason = isOverlapping ? OVERLAPPED.reason : "missed: no node could start it on time";
  const skipped = skipRecords(times, slot, reason);

  if (isOverlapping && schedule.overlap !== "skip") {
    const cursorMs = skipped.length > 0 ? slot - 1_000 : progress.cursorMs;
    return { skipped, cursorMs, queuedMs: slot };
  }
  const { startWithinMs = Number.POSITIVE_INFINITY } = job.spec;
  const mayBeLate = schedule.missed === "run-once" || slot <= queuedUntilMs;
  const maxDelayMs = Math.min(startWithinMs, mayBeLate ? Number.POSITIVE_INFINITY : ON_TIME_MS);
  if (isOverlapping || nowMs - slot > maxDelayMs)
    return { skipped: [...skipped, { slot, reason }], cursorMs: slot };
  return { skipped, cursorMs: slot, start: firstAttempt(slot) };
}

function skipRecords(times: readonly number[], beforeMs: number, reason: string): SkippedTime[] {
  const earlier = times.filter((timeMs) => timeMs < beforeMs);
  const rest = `${reason}; all later runs before ${new Date(beforeMs).toISOString()} were also skipped`;
  return earlier.slice(0, MAX_SKIP_RECORDS).map((slot, index) => ({
    slot,
    reason: index === MAX_SKIP_RECORDS - 1 && earlier.length > MAX_SKIP_RECORDS ? rest : reason,
  }));
}
