import { defineCollection } from "@pi-controller/document";
import { nodeIdSchema, timestampSchema, verbSchema } from "@pi-controller/schema";
import * as z from "zod";
import { operationIdSchema, operationProblemSchema, stepIdSchema } from "./contract/index.ts";

const plannedStepSchema = z.object({
  id: stepIdSchema,
  node: nodeIdSchema,
  action: z.string().min(1).max(80),
  input: z.record(z.string(), z.unknown()),
  title: z.string().max(200),
  after: z.array(stepIdSchema),
});

/**
 * The resource that an operation needs a right to. Accepts the unknown resources of later versions, since a peer that
 * could not see such operations would fail to coordinate them when elected.
 */
const anyResourceSchema = z.string().max(64);

/** A plan without its steps, which can exceed the record size limit when there are many nodes. */
const planHeadSchema = z.object({
  kind: z.string().min(1).max(80),
  title: z.string().max(200),
  subject: z.object({ type: z.string().max(40), id: z.string().max(128) }),
  remarks: z.array(z.string().max(500)).max(200),
  access: z.object({
    verb: verbSchema,
    resource: anyResourceSchema,
    name: z.string().max(256).exactOptional(),
  }),
  onFailure: z.enum(["undo", "keep"]),
  onAway: z.literal("leave-out").exactOptional(),
  tolerance: z.object({ nodes: z.int().nonnegative(), trial: z.string().max(80) }).exactOptional(),
});

export const planSchema = planHeadSchema.extend({ steps: z.array(plannedStepSchema).min(1).max(2_000) });

/** A chunk of an operation's steps. */
const planPartSchema = z.object({ steps: z.array(plannedStepSchema) });

/** The user's request. Written once by the peer that received it, and never changed. */
const operationRecordSchema = z.object({
  id: operationIdSchema,
  plan: planHeadSchema,
  /** The number of records that hold its steps. */
  parts: z.int().positive().max(64),
  by: z.string(),
  createdAt: timestampSchema,
  /** Detects a retry of the request at another peer; null without an idempotency key. */
  requestKey: z.string().nullable(),
  /** The user's signature of `planDigest`. No node acts without either this or `schedule`. */
  signature: z.string(),
  /** See `ScheduledOperation`. The signature is then empty. */
  schedule: z.string().exactOptional(),
});
export type OperationRecord = z.infer<typeof operationRecordSchema>;

const cancellationSchema = z.object({
  id: operationIdSchema,
  by: z.string(),
  at: timestampSchema,
  /** The user's signature of `cancellationDigest`. */
  signature: z.string(),
});
export type Cancellation = z.infer<typeof cancellationSchema>;

const stepProblemSchema = operationProblemSchema.extend({ step: stepIdSchema.nullable() });
export type StepProblem = z.infer<typeof stepProblemSchema>;

/** An operation's progress. Only its coordinators write it. */
const runSchema = z.object({
  id: operationIdSchema,
  term: z.int().positive(),
  coordinator: nodeIdSchema,
  /** Set as soon as it cannot succeed any more. */
  problem: stepProblemSchema.nullable(),
  /** Steps that were skipped because their nodes stayed unreachable. */
  leftOut: z.array(stepIdSchema).exactOptional(),
  end: z.object({ state: z.enum(["done", "failed", "cancelled"]), at: timestampSchema }).nullable(),
});
export type OperationRun = z.infer<typeof runSchema>;

/** A step's outcome. Its node writes it to its own document on each state change. */
export const outcomeSchema = z.object({
  operation: operationIdSchema,
  step: stepIdSchema,
  state: z.enum(["running", "done", "failed", "undoing", "undone", "stuck"]),
  /** The term of the coordinator that started the step. Lower terms are refused, even after a restart. */
  term: z.int().positive(),
  coordinator: nodeIdSchema,
  /** The result of its rollback, for the user. */
  note: z.string().max(1_000).optional(),
  /** How far the step had got when its rollback began. */
  reached: z.enum(["nothing", "running", "done", "failed"]).optional(),
  /** Set if it is `undone` only in that it will never run again: nothing was taken back. */
  isKept: z.boolean().optional(),
  problem: operationProblemSchema.nullable(),
  startedAt: timestampSchema,
  endedAt: timestampSchema.nullable(),
});
/** `stuck`: it could not be undone. */
export type StepOutcome = z.infer<typeof outcomeSchema>;

export const operationsCollection = defineCollection({
  name: "operations",
  backup: { omitted: "transient" },
  schema: operationRecordSchema,
});
export const planPartsCollection = defineCollection({
  name: "operation-plan-parts",
  backup: { omitted: "transient" },
  schema: planPartSchema,
});
export const cancellationsCollection = defineCollection({
  name: "operation-cancellations",
  backup: { omitted: "transient" },
  schema: cancellationSchema,
});
export const runsCollection = defineCollection({
  name: "operation-runs",
  backup: { omitted: "transient" },
  schema: runSchema,
});
export const outcomesCollection = defineCollection({
  name: "operation-steps",
  backup: { omitted: "transient" },
  schema: outcomeSchema,
});

/** The record key of a step outcome or a plan part. */
export function partKey(operation: string, part: string | number): string {
  return `${operation}/${part}`;
}
