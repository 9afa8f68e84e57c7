// Peer-to-peer messages about jobs; see docs/internals/protocol/jobs.md. The feature loads this file even when it is unused.
import { type PeerInput, type PeerOutput, peerMethods } from "@pi-controller/mesh";
import { pollSchema, procedure } from "@pi-controller/procedures/contract";
import { nodeIdSchema, sha256Schema } from "@pi-controller/schema";
import * as z from "zod";
import { jobSignalSchema, READ_JOB_CONTENTS, RUN_JOBS } from "./contract/jobs.ts";
import { jobNameSchema, jobSpecSchema } from "./contract/spec.ts";
import { jobIdSchema, MAX_REASON_LENGTH, outputPageSchema, runIdSchema } from "./contract/views.ts";
import { jobSummarySchema, signedJobSchema } from "./model/definition.ts";
import { claimSchema } from "./model/overlap.ts";
import { progressSchema, runKeySchema } from "./model/progress.ts";
import { runRecordsSchema } from "./model/runs.ts";

const reasonSchema = z.string().max(MAX_REASON_LENGTH);

/** A job's status on one node. */
export const statusSchema = z.object({
  /** The revision of the node's copy of the job; 0 if it has none. */
  revision: z.int().nonnegative(),
  progress: progressSchema,
  /** Whether it is working on the job, and holds the lock if the job needs one. */
  isExecuting: z.boolean(),
  /** Its latest runs. */
  runs: runRecordsSchema,
  /** The latest run that the asking node is known to have started. */
  witnessed: runKeySchema.optional(),
});
export type Status = z.infer<typeof statusSchema>;

export const offerAnswerSchema = z.discriminatedUnion("result", [
  /** The node has the job's lock, or knows that there is nothing to do. */
  z.object({ result: z.literal("accepted"), status: statusSchema }),
  /** Another node has the lock. */
  z.object({ result: z.literal("taken") }),
  z.object({ result: z.literal("refused"), reason: reasonSchema }),
]);
export type OfferAnswer = z.infer<typeof offerAnswerSchema>;

const MAX_MESSAGE_BYTES = 512 * 1024;

/** Requests made without a user. Only a job's signature authorizes them. */
export const requests = peerMethods(
  {
    "jobs.deliver": { input: signedJobSchema, output: statusSchema },
    "jobs.offer": { input: signedJobSchema, output: offerAnswerSchema },
    /** Like `jobs.deliver`, but a target that has no room now stores nothing, and answers null. */
    "jobs.start": { input: signedJobSchema, output: statusSchema.nullable() },
    "jobs.status": { input: z.object({ job: jobIdSchema }), output: statusSchema },
    "jobs.signed-job": { input: z.object({ evidence: z.string().max(256) }), output: signedJobSchema },
    /** The long program of a schedule or service, or null if the node does not have it. */
    "jobs.text": {
      input: z.object({ digest: sha256Schema }),
      output: signedJobSchema.shape.text.nullable(),
    },
    "jobs.claim": {
      input: z.object({ schedule: jobIdSchema, claim: claimSchema }),
      output: z.object({
        /** The claims of the answering node's own runs. */
        claims: z.array(claimSchema).max(2_048),
        /** Runs that other nodes have reported to it as started, and not as ended. */
        reported: z.array(claimSchema.extend({ node: nodeIdSchema })).max(2_048),
      }),
    },
    "jobs.report": {
      input: z.object({ job: jobIdSchema, progress: progressSchema, runs: runRecordsSchema }),
      output: z.null(),
    },
  },
  { maxRequestBytes: MAX_MESSAGE_BYTES, maxResponseBytes: MAX_MESSAGE_BYTES },
);
export type Method = keyof typeof requests;
export type InputOf<Name extends Method> = PeerInput<(typeof requests)[Name]>;
export type OutputOf<Name extends Method> = PeerOutput<(typeof requests)[Name]>;

/** What one node knows about one job. */
export const accountSchema = z.object({
  summary: jobSummarySchema.optional(),
  /** Left out unless it was asked for, and the caller may read it. */
  signed: signedJobSchema.optional(),
  waitingReason: reasonSchema.nullable(),
  /** Whether the latest run was lost, and no attempt will follow it. */
  isGivenUp: z.boolean().optional(),
  runs: runRecordsSchema,
});
export type Account = z.infer<typeof accountSchema>;

const node = nodeIdSchema;
const atNode = (input: { readonly node: string }): string => input.node;
const accountsSchema = z.object({ accounts: z.array(accountSchema).max(1_000) });

export const listAtNode = procedure({
  name: "node-jobs.list",
  summary: "List the jobs that this node knows, with their latest runs",
  input: z.strictObject({
    node,
    name: jobNameSchema.optional(),
    before: jobIdSchema.optional(),
    limit: z.int().min(0).max(201),
  }),
  output: accountsSchema,
  right: { verb: "list", resource: "jobs" },
  at: atNode,
});

export const findAtNode = procedure({
  name: "node-jobs.find",
  summary: "Describe the job with this id, and the newest one with this name",
  input: z.strictObject({
    node,
    id: jobIdSchema,
    /** Asks for this many runs instead of the latest ones. */
    history: z.object({ limit: z.int().min(1).max(1_000), node: node.optional() }).optional(),
  }),
  output: accountsSchema,
  right: { verb: "get", resource: "jobs" },
  at: atNode,
});

export const inspectAtNode = procedure({
  name: "node-jobs.inspect",
  summary: "Report why this node cannot start a job now",
  input: z.strictObject({ node, demand: jobSpecSchema.pick({ asRoot: true, image: true, needs: true }) }),
  output: z.object({ reasons: z.array(reasonSchema).max(64), enforcesLimits: z.boolean() }),
  right: { verb: "list", resource: "jobs" },
  at: atNode,
});

export const signalAtNode = procedure({
  name: "node-jobs.signal",
  summary: "Signal or stop this node's runs of a job",
  input: z.strictObject({ node, job: jobIdSchema, signal: z.union([jobSignalSchema, z.literal("stop")]) }),
  output: z.object({ runs: z.int().nonnegative() }),
  right: RUN_JOBS,
  at: atNode,
});

export const readAtNode = procedure({
  name: "node-jobs.output",
  summary: "Read the output of one of this node's runs",
  input: z.strictObject({
    node,
    job: jobIdSchema,
    run: runIdSchema,
    cursor: z.string().max(256).optional(),
    waitMs: pollSchema.shape.waitMs,
  }),
  output: outputPageSchema,
  right: READ_JOB_CONTENTS,
  at: atNode,
});

export const newsSchema = accountSchema.extend({
  pages: z.array(outputPageSchema.extend({ run: runIdSchema })).max(16),
});
export type News = z.infer<typeof newsSchema>;

export const followAtNode = procedure({
  name: "node-jobs.follow",
  summary: "Wait for changes of a job's runs, and for their output",
  input: pollSchema.extend({
    node,
    job: jobIdSchema,
    /** The output cursor of each run that the caller has not read to its end. */
    outputs: z.record(runIdSchema, z.string().max(256)),
  }),
  output: z.object({ cursor: z.string().max(128), changes: z.array(newsSchema).max(1), coalesced: z.int() }),
  right: READ_JOB_CONTENTS,
  at: atNode,
  yields: true,
});
