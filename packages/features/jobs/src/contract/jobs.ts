import { type Continuation, LARGE_BODY_BYTES, procedure } from "@pi-controller/procedures/contract";
import { nodeIdSchema } from "@pi-controller/schema";
import * as z from "zod";
import { secretValuesSchema } from "./attachments.ts";
import { jobKindSchema, jobNameSchema, jobRequestSchema } from "./spec.ts";
import {
  type Job,
  type JobProgress,
  jobDetailsSchema,
  jobIdSchema,
  jobProgressSchema,
  jobSchema,
  outputPageSchema,
  placementPreviewSchema,
  runIdSchema,
  runSchema,
  unreachableSchema,
} from "./views.ts";

/** The right to run code, and to change what runs. Every node checks it against a job's signature. */
export const RUN_JOBS = { verb: "create", resource: "job-execution" } as const;
/** The most schedules and services in a mesh. */
export const MAX_STANDING_JOBS = 200;
export const MAX_CLUSTER_SCHEDULES = 50;
/** The right to read a job's command, environment and output. */
export const READ_JOB_CONTENTS = { verb: "get", resource: "job-execution" } as const;

export const jobSignalSchema = z.enum([
  "SIGHUP",
  "SIGINT",
  "SIGQUIT",
  "SIGKILL",
  "SIGUSR1",
  "SIGUSR2",
  "SIGTERM",
]);
export type JobSignal = z.infer<typeof jobSignalSchema>;

const path = "/api/v2/jobs";
const id = jobIdSchema.describe("The job's id or name");
const limit = z.coerce.number().int().min(1).max(200).default(50);
const waitMs = z.coerce
  .number()
  .int()
  .min(0)
  .max(5_000)
  .default(0)
  .describe("How long to wait for an update");
/** Names the nodes that a request has not reached. */
const reachedSchema = z.object({ unreachable: unreachableSchema });

const STREAMING =
  "With `Accept: application/x-ndjson`, the responses of `jobs.follow` for up to 5 s come as further lines.";

/** A response with more base64 ends its stream, because a peer can repeat only so much if the connection breaks. */
const MAX_STREAMED_LENGTH = 32 * 1024;

function following(input: { readonly id: string; readonly cursor?: string }): Continuation {
  return { definition: followJob, input };
}

export const submitJob = procedure({
  name: "jobs.submit",
  summary: "Submit a job",
  description:
    "A job runs once, on a schedule, or as a service. A schedule or service replaces the one of the same name. The response " +
    `does not wait for the job to start. ${STREAMING}`,
  input: jobRequestSchema.extend({
    secrets: secretValuesSchema.optional().describe("Variables that only the node that runs the job may see"),
    paused: z.boolean().optional().describe("Store a schedule or service without starting it"),
    direct: z
      .boolean()
      .optional()
      .describe(
        "Send a one-off “anywhere” job straight to a node with room, as if it were named. It never moves",
      ),
  }),
  output: jobSchema,
  right: RUN_JOBS,
  changes: "configuration",
  errors: ["NOT_FOUND", "FAILED_PRECONDITION", "RESOURCE_EXHAUSTED"],
  isRevised: true,
  http: {
    method: "POST",
    path,
    status: 202,
    maxBodyBytes: LARGE_BODY_BYTES,
    continuation: (job: Job) => following({ id: job.id }),
  },
});

export const planJob = procedure({
  name: "jobs.plan",
  summary: "Show where and when a job would run, and why not elsewhere",
  input: jobRequestSchema,
  output: placementPreviewSchema,
  right: { verb: "list", resource: "jobs" },
  errors: ["NOT_FOUND"],
  http: { method: "POST", path: `${path}/plan`, maxBodyBytes: LARGE_BODY_BYTES },
});

export const listJobs = procedure({
  name: "jobs.list",
  summary: "List jobs",
  description: "Schedules and services come first, on the first page. One-off jobs follow, newest first.",
  input: z.strictObject({
    kind: jobKindSchema.optional().describe("Only jobs of this kind"),
    name: jobNameSchema.optional().describe("Only jobs with this name"),
    limit: limit.describe("How many one-off jobs to list"),
    cursor: jobIdSchema.optional().describe("The nextCursor of the previous page"),
  }),
  output: reachedSchema.extend({ items: z.array(jobSchema), nextCursor: z.string().nullable() }),
  right: { verb: "list", resource: "jobs" },
  http: { method: "GET", path },
});

export const getJob = procedure({
  name: "jobs.get",
  summary: "Show a job",
  description: "A name stands for the schedule or service of that name, or else for the newest one-off job.",
  input: z.strictObject({ id }),
  output: jobDetailsSchema,
  right: { verb: "get", resource: "jobs" },
  errors: ["NOT_FOUND"],
  isRevised: true,
  http: { method: "GET", path: `${path}/{id}` },
});

export const listRuns = procedure({
  name: "jobs.runs",
  summary: "List the runs of a job, newest first",
  input: z.strictObject({
    id,
    node: nodeIdSchema.optional().describe("Only runs on this node"),
    limit: limit.describe("How many runs to list"),
  }),
  output: reachedSchema.extend({ items: z.array(runSchema) }),
  right: { verb: "get", resource: "jobs" },
  errors: ["NOT_FOUND"],
  http: { method: "GET", path: `${path}/{id}/runs` },
});

export const readRunOutput = procedure({
  name: "jobs.output",
  summary: "Read the output of one run",
  input: z.strictObject({
    id,
    run: runIdSchema.describe("The run's id"),
    node: nodeIdSchema.optional().describe("The run's node, which saves a search"),
    cursor: z.string().max(256).optional().describe("The cursor of the previous response"),
    waitMs,
  }),
  output: outputPageSchema,
  right: READ_JOB_CONTENTS,
  errors: ["NOT_FOUND", "UNAVAILABLE"],
  http: { method: "GET", path: `${path}/{id}/runs/{run}/output` },
});

export const followJob = procedure({
  name: "jobs.follow",
  summary: "Read the state and output of all runs of a job",
  description:
    "A long poll: repeat it with the `cursor` of each response until `isDone`. It starts with the first run of a one-off job, " +
    `and with the latest runs of a schedule or service. ${STREAMING}`,
  input: z.strictObject({
    id,
    cursor: z.string().max(128).optional().describe("The cursor of the previous response"),
    waitMs,
  }),
  output: jobProgressSchema,
  right: READ_JOB_CONTENTS,
  errors: ["NOT_FOUND", "OUT_OF_RANGE", "RESOURCE_EXHAUSTED", "UNAVAILABLE"],
  meanings: { OUT_OF_RANGE: "The cursor has expired, or is from another node" },
  http: {
    method: "GET",
    path: `${path}/{id}/follow`,
    continuation({ chunks, cursor, isDone, job }: JobProgress) {
      const length = chunks.reduce((sum, { base64 }) => sum + base64.length, 0);
      return isDone || length > MAX_STREAMED_LENGTH ? undefined : following({ id: job.id, cursor });
    },
  },
});

export const cancelJob = procedure({
  name: "jobs.cancel",
  summary: "Stop a job's runs",
  description:
    "A one-off job ends permanently. A schedule runs again when it is next due, and a service restarts.",
  input: z.strictObject({ id }),
  output: reachedSchema,
  right: RUN_JOBS,
  changes: "state",
  errors: ["NOT_FOUND"],
  http: { method: "POST", path: `${path}/{id}/cancel` },
});

export const signalJob = procedure({
  name: "jobs.signal",
  summary: "Send a signal to a job's running processes",
  input: z.strictObject({ id, signal: jobSignalSchema.describe("The signal to send") }),
  output: reachedSchema.extend({ signalled: z.int().describe("The number of runs that received it") }),
  right: RUN_JOBS,
  changes: "state",
  errors: ["NOT_FOUND"],
  http: { method: "POST", path: `${path}/{id}/signal` },
});

export const pauseJob = procedure({
  name: "jobs.pause",
  summary: "Pause a schedule, or stop a service",
  description: "A scheduled run that has started may finish.",
  input: z.strictObject({ id }),
  output: jobSchema,
  right: RUN_JOBS,
  changes: "configuration",
  errors: ["NOT_FOUND", "FAILED_PRECONDITION"],
  http: { method: "POST", path: `${path}/{id}/pause` },
});

export const resumeJob = procedure({
  name: "jobs.resume",
  summary: "Resume a paused schedule or service",
  description:
    "Runs that were due during the pause are skipped. A job whose signature is no longer valid is signed again, even if it is not paused.",
  input: z.strictObject({
    id,
    takeOver: z
      .boolean()
      .optional()
      .describe(
        "Run it with your rights, although its author lacks those of its role or has lost their access",
      ),
  }),
  output: jobSchema,
  right: RUN_JOBS,
  changes: "configuration",
  errors: ["NOT_FOUND", "FAILED_PRECONDITION"],
  http: { method: "POST", path: `${path}/{id}/resume` },
});

export const triggerJob = procedure({
  name: "jobs.trigger",
  summary: "Run a scheduled job now",
  description:
    "Submits a one-off copy with the same name. Its runs are listed with the schedule's, and follow its overlap policy.",
  input: z.strictObject({ id }),
  output: jobSchema,
  returns: "The one-off job",
  right: RUN_JOBS,
  changes: "state",
  errors: ["NOT_FOUND", "FAILED_PRECONDITION"],
  http: { method: "POST", path: `${path}/{id}/trigger`, status: 202 },
});

export const deleteJob = procedure({
  name: "jobs.delete",
  summary: "Stop a job, and delete it with its history and output",
  description: "The files in its directory stay until you delete them with `job-directories.delete`.",
  input: z.strictObject({ id }),
  output: reachedSchema,
  right: RUN_JOBS,
  changes: "configuration",
  effect: "destructive",
  errors: ["NOT_FOUND"],
  http: { method: "DELETE", path: `${path}/{id}` },
});
