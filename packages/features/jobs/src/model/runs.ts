// Run records: how they are created, how they end, and which of two conflicting records wins. Pure.

import { hash } from "node:crypto";
import { backoffMs } from "@pi-controller/runtime";
import { type NodeId, nodeIdSchema } from "@pi-controller/schema";
import * as z from "zod";
import type { JobSpec } from "../contract/spec.ts";
import { MAX_REASON_LENGTH, type RunState, runSchema } from "../contract/views.ts";
import type { RunExit } from "../runner/runner.ts";
import type { JobDefinition } from "./definition.ts";
import { type Attempt, attemptShape, type RunKey } from "./progress.ts";

export const MAX_RETRY_DELAY_MS = 300_000;
/** Keeps a service that fails at once from spinning. */
const MIN_RESTART_DELAY_MS = 1_000;
/** A service that ran for this long was healthy, so its next restart is quick again. */
export const HEALTHY_AFTER_MS = 60_000;

export const NODE_RESTARTED = "its node restarted or lost power";

/** A run that waits and has `startedAt` is being started. */
export const runRecordSchema = runSchema
  .extend({ ...attemptShape, node: nodeIdSchema })
  .refine(
    (run) => run.id === runIdOf(run.job, run, run.node),
    "must have an id that matches its job, attempt and node",
  );
export type RunRecord = z.infer<typeof runRecordSchema>;

export const runRecordsSchema = z.array(runRecordSchema).max(2_048);

export interface Ending {
  readonly state: Exclude<RunState, "waiting" | "running">;
  readonly reason: string | null;
  readonly exitCode?: number | null;
  readonly signal?: string | null;
}

/** Every node derives the same id, so records of one run merge and a repeated start does nothing. */
export function runIdOf(job: string, { attempt, slot }: RunKey, node: NodeId): string {
  return hash("sha256", `${job} ${slot} ${attempt} ${node}`).slice(0, 20);
}

/** Distinguishes job runs from the runner's other runs, such as terminals. */
export function isRunId(id: string): boolean {
  return /^[0-9a-f]{20}$/.test(id);
}

export function newRun(
  job: Pick<JobDefinition, "copyOf" | "id" | "spec" | "submittedAtMs">,
  attempt: Attempt,
  node: { readonly id: NodeId; readonly name: string },
  nowMs: number,
): RunRecord {
  return {
    id: runIdOf(job.id, attempt, node.id),
    job: job.id,
    node: node.id,
    nodeName: node.name,
    slot: attempt.slot,
    attempt: attempt.attempt,
    failures: attempt.failures,
    state: "waiting",
    reason: null,
    exitCode: null,
    signal: null,
    scheduledFor: job.spec.schedule === undefined ? null : timestampOf(attempt.slot),
    createdAt: timestampOf(nowMs),
    startedAt: null,
    endedAt: null,
    fencingToken: null,
    enforcesLimits: null,
    ...(job.copyOf !== undefined && {
      trigger: { schedule: job.copyOf, at: timestampOf(job.submittedAtMs) },
    }),
  };
}

/** Whether a run is listed under a job: its own, or the schedule that it was triggered from. */
export function belongsTo({ job, trigger }: RunRecord, id: string): boolean {
  return job === id || trigger?.schedule === id;
}

/** Orders the runs of a job: the time of a trigger, and otherwise the slot. */
export function dueMsOf({ slot, trigger }: RunRecord): number {
  return trigger === undefined ? slot : Date.parse(trigger.at);
}

/** Notes on a service's next run why and when it restarts, so that views need not look up the previous run. */
export function asRestart(spec: JobSpec, next: RunRecord, { exitCode, reason }: RunRecord): RunRecord {
  if (!spec.service) return next;
  const at = timestampOf(Date.parse(next.createdAt) + retryDelayOf(spec, next));
  return { ...next, restart: { count: next.failures, exitCode, reason, at } };
}

export function endRun(run: RunRecord, ending: Ending, nowMs: number): RunRecord {
  const { exitCode = null, reason, signal = null, state } = ending;
  return {
    ...run,
    state,
    reason: reason && shortened(reason),
    exitCode,
    signal,
    endedAt: timestampOf(nowMs),
  };
}

/** @param stop why this peer stopped the run, if it did */
export function endingOf({ exitCode, reason, signal }: RunExit, stop: Ending | undefined): Ending {
  const ending = (state: Ending["state"], text: string | null): Ending => ({
    state,
    reason: text,
    exitCode,
    signal,
  });
  switch (reason) {
    case "exited":
      if (exitCode === 0) return ending("succeeded", null);
      return ending("failed", exitCode === null ? `killed by ${signal}` : `exited with code ${exitCode}`);
    case "time-limit":
      return ending("failed", "exceeded its time limit");
    case "out-of-memory":
      return ending("failed", "exceeded its memory limit");
    case "stopped":
      return ending(stop?.state ?? "cancelled", stop?.reason ?? null);
    case "deadline":
      return ending("lost", "its node could not renew the job's lock in time");
    case "lost":
      return ending("lost", NODE_RESTARTED);
  }
}

/** The attempt that follows a run on the same node; undefined if there is none. */
export function retryOf({ retries, service }: JobSpec, run: RunRecord): Attempt | undefined {
  const { attempt, endedAt, failures, slot, startedAt, state } = run;
  if (!service) {
    const isRetried = state === "failed" && failures < retries;
    return isRetried ? { slot, attempt: attempt + 1, failures: failures + 1 } : undefined;
  }
  const wasHealthy = Date.parse(endedAt ?? "") - Date.parse(startedAt ?? "") >= HEALTHY_AFTER_MS;
  return { slot, attempt: attempt + 1, failures: wasHealthy ? 1 : failures + 1 };
}

/** The wait before an attempt, in ms. */
export function retryDelayOf({ retryDelayMs, service }: JobSpec, { failures }: Attempt): number {
  if (failures === 0) return 0;
  const firstMs = service ? Math.max(retryDelayMs, MIN_RESTART_DELAY_MS) : retryDelayMs;
  return backoffMs(failures, { initialMs: firstMs, maximumMs: Math.max(firstMs, MAX_RETRY_DELAY_MS) });
}

/** Whether a second-hand record may replace another. Other nodes can only presume a run lost, so any result outranks that. */
export function isAsRecent(run: RunRecord, known: RunRecord): boolean {
  const rankOf = ({ state }: RunRecord): number =>
    ({ waiting: 0, running: 1, lost: 2 })[state as string] ?? 3;
  return rankOf(run) >= rankOf(known);
}

/** Merges what several nodes know. A node's record of its own run wins, unless a power cut has made it forget a result. @returns newest first */
export function mergeRuns(
  accounts: readonly { readonly node: NodeId | undefined; readonly runs: Iterable<RunRecord> }[],
): RunRecord[] {
  const own = new Map<string, RunRecord>();
  const copies = new Map<string, RunRecord>();
  for (const { node, runs } of accounts) {
    for (const run of runs) {
      const known = copies.get(run.id);
      if (run.node === node) own.set(run.id, run);
      else if (known === undefined || isAsRecent(run, known)) copies.set(run.id, run);
    }
  }
  for (const [id, run] of own) {
    if (run.state === "lost" && !isAsRecent(run, copies.get(id) ?? run)) own.delete(id);
  }
  return [...new Map([...copies, ...own]).values()].sort(newestFirst);
}

export function newestFirst(one: RunRecord, other: RunRecord): number {
  return (
    dueMsOf(other) - dueMsOf(one) || other.attempt - one.attempt || one.nodeName.localeCompare(other.nodeName)
  );
}

export function timestampOf(timeMs: number): string {
  return new Date(timeMs).toISOString();
}

export function shortened(reason: string): string {
  return reason.length > MAX_REASON_LENGTH ? `${reason.slice(0, MAX_REASON_LENGTH - 1)}…` : reason;
}

/** Ignores figures in parentheses, such as free memory, which change all the time and are not worth a write. */
export function isSameReason(one: string | null, other: string | null): boolean {
  return one?.replaceAll(/\(.*?\)/g, "") === other?.replaceAll(/\(.*?\)/g, "");
}
