// Internal procedures that carry a user's request to a server of the cluster. Each needs the same right as the public one.
import { procedure } from "@pi-controller/procedures/contract";
import { dnsLabelSchema, nodeIdSchema } from "@pi-controller/schema";
import * as z from "zod";
import {
  getJob,
  jobDetailsSchema,
  jobIdSchema,
  jobSchema,
  jobSpecSchema,
  listJobs,
  outputPageSchema,
  READ_JOB_CONTENTS,
  RUN_JOBS,
  runIdSchema,
  runSchema,
  secretValuesSchema,
} from "../contract/index.ts";

const serverInput = z.strictObject({ node: nodeIdSchema, cluster: dnsLabelSchema });
const jobInput = serverInput.extend({ id: jobIdSchema });
const onServer = { at: ({ node }: { readonly node: string }) => node, isPart: true } as const;

/** A job, and its runs from the oldest. */
const snapshotSchema = z.object({ job: jobDetailsSchema, runs: z.array(runSchema) });
export type Snapshot = z.infer<typeof snapshotSchema>;

export const submitOnServer = procedure({
  ...onServer,
  name: "cluster-jobs.submit",
  summary: "Create a Job or CronJob in this server's cluster",
  input: jobInput.extend({ spec: jobSpecSchema, secrets: secretValuesSchema }),
  output: jobSchema,
  right: RUN_JOBS,
});

export const listOnServer = procedure({
  ...onServer,
  name: "cluster-jobs.list",
  summary: "List the jobs in this server's cluster",
  input: serverInput,
  output: z.array(jobSchema),
  right: listJobs.right,
});

export const findOnServer = procedure({
  ...onServer,
  name: "cluster-jobs.find",
  summary: "Find a job in this server's cluster by its id or name",
  input: jobInput,
  output: snapshotSchema.nullable(),
  right: getJob.right,
});

export const readOutputOnServer = procedure({
  ...onServer,
  name: "cluster-jobs.output",
  summary: "Read a page of a run's output in this server's cluster",
  input: jobInput.extend({ run: runIdSchema, cursor: z.string().max(256).optional() }),
  output: outputPageSchema,
  right: READ_JOB_CONTENTS,
});

export const changeOnServer = procedure({
  ...onServer,
  name: "cluster-jobs.change",
  summary: "Cancel, pause, resume or delete a job in this server's cluster",
  input: jobInput.extend({ action: z.enum(["cancel", "pause", "resume", "delete"]) }),
  output: z.null(),
  right: RUN_JOBS,
});
export type JobAction = z.infer<typeof changeOnServer.input>["action"];

export const triggerOnServer = procedure({
  ...onServer,
  name: "cluster-jobs.trigger",
  summary: "Submit a one-off copy of a schedule in this server's cluster",
  input: jobInput.extend({ copyId: jobIdSchema }),
  output: jobSchema,
  right: RUN_JOBS,
});
