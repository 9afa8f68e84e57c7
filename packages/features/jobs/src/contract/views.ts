// API views of jobs and their runs.
import { correlationIdSchema, nodeIdSchema, timestampSchema } from "@pi-controller/schema";
import * as z from "zod";
import { jobKindSchema, jobSpecSchema, placementSchema, scheduleSchema } from "./spec.ts";

/** A ULID for a one-off job, and the name for a standing one. */
export const jobIdSchema = z
  .string()
  .regex(/^[A-Za-z0-9][A-Za-z0-9-]{0,62}$/, "must be the id of a job, or the name of a schedule or service");

export const runIdSchema = z.string().regex(/^[A-Za-z0-9][A-Za-z0-9-]{0,79}$/, "must be the id of a run");

export const MAX_REASON_LENGTH = 1_000;
const reasonSchema = z.string().max(MAX_REASON_LENGTH);

/** `lost`: its node went down, was cut off or was never reached. `skipped`: it was missed, or overlapped another run. */
export const runStateSchema = z.enum([
  "waiting",
  "running",
  "succeeded",
  "failed",
  "cancelled",
  "lost",
  "skipped",
]);
export type RunState = z.infer<typeof runStateSchema>;

/** One execution of a job on one node. A retry is a new run. */
export const runSchema = z.object({
  /** Identifies the run, for reading its output. */
  id: runIdSchema,
  /** The id of its job. */
  job: jobIdSchema,
  /** Null for a run in a cluster. */
  node: nodeIdSchema.nullable(),
  /** Where it runs. */
  nodeName: z.string().max(253),
  /** The cluster in which it runs, if any. */
  cluster: z.string().max(63).optional(),
  /** Counts from 1, for each node and scheduled time. An “anywhere” job counts across nodes. */
  attempt: z.int().positive(),
  /** How far it has got. */
  state: runStateSchema,
  /** Why it waits, or why it did not succeed. */
  reason: reasonSchema.nullable(),
  /** Null until its program has exited. */
  exitCode: z.int().nullable(),
  /** The signal that ended it, such as `SIGKILL`. */
  signal: z.string().max(16).nullable(),
  /** Null unless the job has a schedule. */
  scheduledFor: timestampSchema.nullable(),
  /** When it was queued. */
  createdAt: timestampSchema,
  /** Null until it starts. */
  startedAt: timestampSchema.nullable(),
  /** When its end was recorded. A lost run may have ended long before. */
  endedAt: timestampSchema.nullable(),
  /** Null unless it is a run of an “anywhere” job. */
  fencingToken: z.string().max(40).nullable(),
  /** Whether its node enforces CPU and memory limits. Null until it starts. */
  enforcesLimits: z.boolean().nullable(),
  /** Set if a user or a rule started this run of a schedule. Its `job` may then be the one-off job that the trigger returned. */
  trigger: z.object({ schedule: jobIdSchema, at: timestampSchema }).optional(),
  /** Set if this run restarts a service that has ended. */
  restart: z
    .object({
      /** How many runs in a row have ended. One that lasts a minute resets the count. */
      count: z.int().positive(),
      /** How the previous run ended. */
      exitCode: z.int().nullable(),
      reason: reasonSchema.nullable(),
      /** When this run is due to start. */
      at: timestampSchema,
    })
    .optional(),
});
export type Run = z.infer<typeof runSchema>;

export function hasRunEnded({ state }: Pick<Run, "state">): boolean {
  return state !== "waiting" && state !== "running";
}

/** @returns null unless the run has started and was seen to end, which a lost run was not */
export function runDurationMs({
  endedAt,
  startedAt,
  state,
}: Pick<Run, "endedAt" | "startedAt" | "state">): number | null {
  if (startedAt === null || endedAt === null || state === "lost") return null;
  return Math.max(Date.parse(endedAt) - Date.parse(startedAt), 0);
}

/** A target that is silent for this long has lost its run. A peer that merely restarts is back sooner. */
export const LOST_AFTER_MS = 60_000;

/** Only one-off jobs end. `scheduled`: it has a schedule, and no run is due. */
export const jobStateSchema = z.enum([
  "waiting",
  "running",
  "scheduled",
  "paused",
  "succeeded",
  "failed",
  "cancelled",
]);
export type JobState = z.infer<typeof jobStateSchema>;

export function hasJobEnded({ state }: { readonly state: JobState }): boolean {
  return state === "succeeded" || state === "failed" || state === "cancelled";
}

/** A job without its command and environment, which need a right of their own. */
export const jobSchema = z.object({
  /** Identifies the job, also after another one has taken its name. */
  id: jobIdSchema,
  /** Works in place of the id in paths. */
  name: z.string().max(63),
  /** Whether it runs once, on a schedule, or as a service. */
  kind: jobKindSchema,
  /** Sums up its runs. */
  state: jobStateSchema,
  /** Why it waits, has failed or keeps failing, such as `pi-c: not enough memory`. */
  reason: reasonSchema.nullable(),
  /** Where it runs. */
  placement: placementSchema,
  /** The nodes that each run it. Empty if it runs anywhere or in a cluster. */
  targets: z.array(z.object({ id: nodeIdSchema, name: z.string() })),
  /** Null unless it repeats. */
  schedule: scheduleSchema.nullable(),
  /** The next scheduled time, or when a service that has ended starts again. */
  nextRunAt: timestampSchema.nullable(),
  /** Among waiting jobs, a higher one goes first. */
  priority: z.int(),
  /** The user whose rights it has. */
  submittedBy: z.string().max(256),
  /** When it was submitted. */
  submittedAt: timestampSchema,
  /** The events of its runs carry this id, on every node. */
  correlationId: correlationIdSchema,
  /** The latest run on each node; for an “anywhere” job, the latest of all. */
  latestRuns: z.array(runSchema),
});
export type Job = z.infer<typeof jobSchema>;

/** Nodes that did not answer, so their jobs, runs or output may be missing. */
export const unreachableSchema = z.array(
  z.object({ id: nodeIdSchema, name: z.string(), reason: z.string() }),
);
export type Unreachable = z.infer<typeof unreachableSchema>;

export const jobDetailsSchema = jobSchema.extend({
  /** Null unless the caller may `get` the resource `job-execution`. */
  spec: jobSpecSchema.nullable(),
  secretNames: z.array(z.string()),
  unreachable: unreachableSchema,
});
export type JobDetails = z.infer<typeof jobDetailsSchema>;

export const placementPreviewSchema = z.object({
  /** The nodes that the placement covers, best first. */
  nodes: z.array(
    z.object({
      id: nodeIdSchema,
      name: z.string(),
      /** Whether the job would be sent to this node. */
      isChosen: z.boolean(),
      /** Why it cannot start there now, such as `not enough memory`. Empty if it can. */
      reasons: z.array(z.string()),
      /** Null if the node did not answer. */
      enforcesLimits: z.boolean().nullable(),
    }),
  ),
  /** The next five times of a schedule. */
  nextRuns: z.array(timestampSchema),
  /** The time zone of a schedule. */
  timeZone: z.string().optional(),
  /** For a schedule in a cluster: how Kubernetes will treat it differently. */
  notes: z.array(z.string()).optional(),
});
export type PlacementPreview = z.infer<typeof placementPreviewSchema>;

export const outputChunkSchema = z.object({
  run: runIdSchema,
  /** `system` is a notice from the peer, for example that output was discarded. */
  stream: z.enum(["stdout", "stderr", "system"]),
  /** The bytes as the job wrote them. A chunk may end within a line or a character. */
  base64: z.base64(),
});
export type OutputChunk = z.infer<typeof outputChunkSchema>;

export const outputPageSchema = z.object({
  chunks: z.array(outputChunkSchema),
  /** Send it with the next request to continue from here. */
  cursor: z.string().max(256),
  /** Whether the run has ended and this is the last of its output. */
  isDone: z.boolean(),
});
export type OutputPage = z.infer<typeof outputPageSchema>;

export const jobProgressSchema = z.object({
  job: jobSchema,
  /** Runs that are new or have changed. A run is listed no later than its first chunk, and ends no earlier than its last. */
  runs: z.array(runSchema),
  chunks: z.array(outputChunkSchema),
  unreachable: unreachableSchema,
  /** Send it with the next request to the same node, within a minute. */
  cursor: z.string(),
  /** Whether the job has ended and all output within reach has been sent. */
  isDone: z.boolean(),
});
export type JobProgress = z.infer<typeof jobProgressSchema>;

/** One of these two ends the `reason` of every suspended job. */
const REMEDY = "; resume it, or run pictl security signatures renew";
const REMEDY_AFTER_THEFT = "; delete it, or resume it if you have read it and trust it";
export const REVOKED: string = `the job was signed on a node that is no longer a member${REMEDY}`;
export const ROLE_LAPSED: string = `the job lost its role, because the token or login that signed it was revoked${REMEDY}`;

export function signerRemoved(userName: string): string {
  return `the job acts on behalf of ${userName}, who has been disabled or removed${REMEDY}`;
}

export function signerStolen(userName: string): string {
  return `the job may be a thief's, because the access of ${userName} was stolen${REMEDY_AFTER_THEFT}`;
}

/** Whether the `reason` of a job or run says that the job is suspended. */
export function isSuspension(reason: string | null): boolean {
  return [REMEDY, REMEDY_AFTER_THEFT].some((remedy) => reason?.endsWith(remedy) === true);
}

/** Whether a job waits for a user to resume it. The API reports it as `waiting`. */
export function isSuspended({ reason, state }: Pick<Job, "reason" | "state">): boolean {
  return state === "waiting" && isSuspension(reason);
}
