// Internal procedures that carry a user's request to a server of the cluster. Each needs the same right as the public one.
import { procedure } from "@pi-controller/procedures/contract";
import { dnsLabelSchema, nodeIdSchema, ulidSchema } from "@pi-controller/schema";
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

export const challengeOnServer = procedure({
  ...onServer,
  name: "cluster-jobs.challenge",
  summary: "Get the single-use value that the next signed request to this server has to include",
  input: serverInput,
  output: ulidSchema,
  right: RUN_JOBS,
});

export const signedRequestSchema = jobInput.extend({
  challenge: ulidSchema,
  /** JSON. It stays text, so that the signature does not depend on the defaults of either node's release. */
  body: z.string(),
  signature: z.string().max(8_192),
});
export type SignedRequest = z.infer<typeof signedRequestSchema>;

export const submitBodySchema = z.strictObject({ spec: jobSpecSchema, secrets: secretValuesSchema });
export const triggerBodySchema = z.strictObject({ copyId: ulidSchema });

/** Defines a change. Unlike a read, it is signed, and the server records it in its own audit log with the job's id. */
function signedChange<Output extends z.ZodType>(verb: string, summary: string, output: Output) {
  return procedure({
    name: `cluster-jobs.${verb}`,
    summary: `${summary} in this server's cluster`,
    input: signedRequestSchema,
    output,
    right: { ...RUN_JOBS, name: "id" },
    at: onServer.at,
    idempotency: "none",
  });
}

export const submitOnServer = signedChange("submit", "Create a Job or CronJob", jobSchema);
export const triggerOnServer = signedChange("trigger", "Submit a one-off copy of a schedule", jobSchema);
export const changeOnServer = {
  cancel: signedChange("cancel", "Cancel a job", z.null()),
  pause: signedChange("pause", "Pause a schedule", z.null()),
  resume: signedChange("resume", "Resume a schedule", z.null()),
  delete: signedChange("delete", "Delete a job", z.null()),
};
export type JobAction = keyof typeof changeOnServer;

export const serverDefinitions = [
  listOnServer,
  findOnServer,
  readOutputOnServer,
  challengeOnServer,
  submitOnServer,
  triggerOnServer,
  ...Object.values(changeOnServer),
];
