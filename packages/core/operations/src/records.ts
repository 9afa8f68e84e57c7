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
 * What an operation takes a right on. Also resources of later versions, of which nothing is known here: a peer that did not see
 * such operations would not coordinate them when it is elected.
 */
const anyResourceSchema = z.string().max(64);

/** Peers of versions before that see none of operations on these. */
const laterResources: ReadonlySet<string> = new Set(["logs", "upgrades", "backups"]);

/** All of a plan but its steps: those of many nodes are longer than a record may be. */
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
});

export const planSchema = planHeadSchema.extend({ steps: z.array(plannedStepSchema).min(1).max(2_000) });

/** Some of the steps of an operation. */
const planPartSchema = z.object({ steps: z.array(plannedStepSchema) });

/** What somebody has asked for. Written once, by the peer that was asked; never changed. */
const operationRecordSchema = z.object({
  id: operationIdSchema,
  plan: planHeadSchema,
  /** How many records its steps are in. */
  parts: z.int().positive().max(64),
  by: z.string(),
  createdAt: timestampSchema,
  /** Finds it again when the same request comes to another peer; null without an idempotency key. */
  requestKey: z.string().nullable(),
  /** The user's, of `planDigest`: without it no node does anything. */
  signature: z.string(),
});
export type OperationRecord = z.infer<typeof operationRecordSchema>;

const cancellationSchema = z.object({
  id: operationIdSchema,
  by: z.string(),
  at: timestampSchema,
  /** The user's, of `cancellationDigest`. */
  signature: z.string(),
});
export type Cancellation = z.infer<typeof cancellationSchema>;

const stepProblemSchema = operationProblemSchema.extend({ step: stepIdSchema.nullable() });
export type StepProblem = z.infer<typeof stepProblemSchema>;

/** How far its coordinators have come; written by them alone. */
const runSchema = z.object({
  id: operationIdSchema,
  term: z.int().positive(),
  coordinator: nodeIdSchema,
  /** Set as soon as it cannot succeed any more. */
  problem: stepProblemSchema.nullable(),
  /** Steps that were not done because their nodes stayed away. */
  leftOut: z.array(stepIdSchema).exactOptional(),
  end: z.object({ state: z.enum(["done", "failed", "cancelled"]), at: timestampSchema }).nullable(),
});
export type OperationRun = z.infer<typeof runSchema>;

/** What became of a step: in the document of its node, written by that node when its state changes. */
export const outcomeSchema = z.object({
  operation: operationIdSchema,
  step: stepIdSchema,
  state: z.enum(["running", "done", "failed", "undoing", "undone", "stuck"]),
  /** Of the coordinator that had it begun: lower ones are refused, also after a restart. */
  term: z.int().positive(),
  coordinator: nodeIdSchema,
  problem: operationProblemSchema.nullable(),
  startedAt: timestampSchema,
  endedAt: timestampSchema.nullable(),
});
/** `stuck`: it could not be undone. */
export type StepOutcome = z.infer<typeof outcomeSchema>;

export const operationsCollection = defineCollection({ name: "operations", schema: operationRecordSchema });
export const planPartsCollection = defineCollection({ name: "operation-plan-parts", schema: planPartSchema });
export const cancellationsCollection = defineCollection({
  name: "operation-cancellations",
  schema: cancellationSchema,
});
export const runsCollection = defineCollection({ name: "operation-runs", schema: runSchema });
export const outcomesCollection = defineCollection({ name: "operation-steps", schema: outcomeSchema });

/**
 * In the own document of each node whose peer takes part in operations. Peers of the first release do not: were one of
 * them elected, nobody would coordinate.
 */
export const participantsCollection = defineCollection({
  name: "operation-participants",
  schema: z.object({
    node: nodeIdSchema,
    /** Whether it sees operations on all resources. */
    seesAll: z.boolean().exactOptional(),
  }),
});

/** Whether a peer that said this of itself can coordinate an operation. */
export function sees(
  participant: { readonly seesAll?: boolean },
  { plan }: { readonly plan: Pick<OperationRecord["plan"], "access"> },
): boolean {
  return participant.seesAll === true || !laterResources.has(plan.access.resource);
}

/** Of a step's outcome, or of a part of a plan. */
export function partKey(operation: string, part: string | number): string {
  return `${operation}/${part}`;
}
