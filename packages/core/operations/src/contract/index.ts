import { procedure } from "@pi-controller/procedures/contract";
import { nodeIdSchema, timestampSchema, ulidSchema } from "@pi-controller/schema";
import * as z from "zod";

export const operationIdSchema = ulidSchema;

/**
 * `planned`: a dry run, which is not stored. `undoing`: rolling back after a failure or cancellation.
 */
export const operationStates = ["planned", "running", "undoing", "done", "failed", "cancelled"] as const;
export const operationStateSchema = z.enum(operationStates);
export type OperationState = z.infer<typeof operationStateSchema>;

export const stepStates = ["waiting", "running", "done", "failed", "undoing", "undone"] as const;
export const stepStateSchema = z.enum(stepStates);

export const stepIdSchema = z
  .string()
  .regex(/^[a-z0-9][a-z0-9.-]{0,79}$/, "must be a step id: 1 to 80 of a-z, 0-9, - and .");

/** An error message for users, with advice. */
export const operationProblemSchema = z.object({
  message: z.string().max(1_000),
  advice: z.string().max(1_000).nullable(),
});

export const operationStepViewSchema = z.object({
  id: stepIdSchema,
  node: nodeIdSchema,
  nodeName: z.string(),
  /** Such as `Install K3s v1.37.2+k3s1`. */
  title: z.string().max(200),
  /** Ids of the steps that must finish first. */
  after: z.array(stepIdSchema),
  state: stepStateSchema,
  /** 0 to 1; null if unknown. */
  progress: z.number().min(0).max(1).nullable(),
  /** The latest progress message. */
  message: z.string().max(1_000).nullable(),
  problem: operationProblemSchema.nullable(),
  startedAt: timestampSchema.nullable(),
  endedAt: timestampSchema.nullable(),
});
export type OperationStepView = z.infer<typeof operationStepViewSchema>;

/** A long-running change that survives its coordinator. */
export const operationViewSchema = z.object({
  id: operationIdSchema,
  /** Such as `clusters.create`. */
  kind: z.string().max(80),
  /** Such as `Create the cluster home`. */
  title: z.string().max(200),
  /** The object that it changes, such as `{ type: "cluster", id: "home" }`. */
  subject: z.object({ type: z.string().max(40), id: z.string().max(128) }),
  state: operationStateSchema,
  /** Overall progress, 0 to 1. */
  progress: z.number().min(0).max(1),
  /** The user who started it. */
  by: z.string(),
  createdAt: timestampSchema,
  endedAt: timestampSchema.nullable(),
  steps: z.array(operationStepViewSchema),
  /** Warnings and explanations to read before starting it. */
  remarks: z.array(z.string().max(500)),
  /** Why it failed or was undone. */
  problem: operationProblemSchema.extend({ step: stepIdSchema.nullable() }).nullable(),
  cancellable: z.boolean(),
  /** The peer that currently dispatches the steps. */
  coordinator: nodeIdSchema.nullable(),
});
export type OperationView = z.infer<typeof operationViewSchema>;

export const operationPageSchema = z.object({
  items: z.array(operationViewSchema),
  total: z.int().nonnegative(),
  nextCursor: z.string().nullable(),
});
export type OperationPage = z.infer<typeof operationPageSchema>;

const operations = "/api/v2/operations";

export const listOperations = procedure({
  name: "operations.list",
  summary: "List operations, newest first",
  input: z.strictObject({
    subject: z.string().max(128).optional().describe("Id of the subject, such as a cluster"),
    state: operationStateSchema.optional().describe("Only operations in this state"),
    limit: z.int().min(1).max(200).default(50).describe("Maximum number of entries"),
    cursor: operationIdSchema.optional().describe("`nextCursor` of the previous page"),
  }),
  output: operationPageSchema,
  right: { verb: "list", resource: "operations" },
  http: { method: "GET", path: operations, fromOtherNodes: true },
});

export const getOperation = procedure({
  name: "operations.get",
  summary: "Show an operation with all of its steps",
  input: z.strictObject({ id: operationIdSchema }),
  output: operationViewSchema,
  right: { verb: "get", resource: "operations", name: "id" },
  http: { method: "GET", path: `${operations}/{id}` },
});

export const cancelOperation = procedure({
  name: "operations.cancel",
  summary: "Cancel an operation",
  description:
    "Finished steps are rolled back where possible; poll the operation until it has ended. Also requires the right that " +
    "starting it required.",
  input: z.strictObject({ id: operationIdSchema }),
  output: operationViewSchema,
  right: { verb: "update", resource: "operations", name: "id" },
  changes: "state",
  effect: "destructive",
  http: { method: "POST", path: `${operations}/{id}/cancel`, status: 202 },
});

/** What a failed or cancelled operation has left: its steps' notes, and their problems other than the operation's own. */
export function rollbackResults({
  problem,
  state,
  steps,
}: Pick<OperationView, "problem" | "state" | "steps">): string[] {
  const ended = steps.filter((step) => ["done", "failed", "undone"].includes(step.state));
  const results = [
    ...ended.flatMap((step) => step.problem?.message ?? []),
    ...ended.flatMap((step) => step.message ?? []),
  ];
  const isAllKept = state === "cancelled" && ended.length > 0 && ended.every((step) => step.state === "done");
  if (isAllKept && results.length === 0) return ["The steps that had finished were not rolled back"];
  return [...new Set(results)].filter((result) => problem?.message.includes(result) !== true);
}
