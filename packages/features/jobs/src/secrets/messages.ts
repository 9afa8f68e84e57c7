// Messages and stored records for job secrets.
import { procedure } from "@pi-controller/procedures/contract";
import { nodeIdSchema, sha256Schema } from "@pi-controller/schema";
import * as z from "zod";
import { MAX_SECRETS_BYTES, type SecretsBinding, secretValuesSchema } from "../contract/attachments.ts";

export const MAX_EXTRA_LOCKS = 32;
const lockNameSchema = z.string().max(256);

/** The nodes that may have a job's secrets. */
const audienceSchema = z.discriminatedUnion("kind", [
  z.strictObject({ kind: z.literal("nodes"), nodes: z.array(nodeIdSchema).max(1_024).readonly() }),
  /** Any node that matches when it asks. An empty selector matches all. */
  z.strictObject({ kind: z.literal("selector"), selector: z.string().max(4_096) }),
  /** The node that holds this lock when it asks. */
  z.strictObject({ kind: z.literal("lock"), name: lockNameSchema }),
]);
export type Audience = z.infer<typeof audienceSchema>;

/** The text of a job's secret. The salt is part of it, so the digest cannot be used to test a guess. */
export const bundleSchema = z.object({
  jobId: z.string(),
  salt: z.string(),
  /** The job stays on its nodes, so they may keep a copy. A job that runs anywhere leaves none behind. */
  isFixed: z.boolean(),
  values: secretValuesSchema,
});
export type Bundle = z.infer<typeof bundleSchema>;

/** The note of a job's secret. A holder need not know the job. */
export const termsSchema = z.looseObject({
  audience: audienceSchema,
  /** The locks of recent runs that a user has started by hand, which count like the audience's own. */
  extraLocks: z.array(lockNameSchema).max(MAX_EXTRA_LOCKS).readonly().optional(),
  /** Mesh time. After it, the secret is kept only while a job needs it. */
  keepUntilMs: z.number(),
});
export type Terms = z.infer<typeof termsSchema>;

/** The secrets of a schedule or service that this node has verified. */
export interface StandingSecrets {
  readonly binding: SecretsBinding;
  readonly audience: Audience;
}

/** A procedure, so that only a user who may submit jobs can leave anything on a node. */
export const depositSecrets = procedure({
  name: "job-secrets.deposit",
  summary: "Store a job's secrets on a node",
  input: z.strictObject({
    node: nodeIdSchema,
    text: z.string().max(2 * MAX_SECRETS_BYTES),
    terms: termsSchema,
  }),
  output: z.null(),
  right: { verb: "create", resource: "job-execution" },
  idempotency: "none",
  isPart: true,
  at: ({ node }) => node,
});

/** Needs a user too, because any node can take a lock with a new name. */
export const admitLock = procedure({
  name: "job-secrets.admit",
  summary: "Give the holder of another lock access to a job's secrets",
  input: z.strictObject({ node: nodeIdSchema, digest: sha256Schema, lock: lockNameSchema }),
  output: z.null(),
  right: depositSecrets.right,
  isPart: true,
  at: ({ node }) => node,
});
