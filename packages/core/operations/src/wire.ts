import { nodeIdSchema } from "@pi-controller/schema";
import * as z from "zod";
import { operationIdSchema, stepIdSchema } from "./contract/index.ts";
import { outcomeSchema } from "./records.ts";

/** A coordinator has a step done, and hears what became of it. */
export const STEP_METHOD = "operations.step";
/** A running step asks another node for what must not stand in a document. */
export const ASK_METHOD = "operations.ask";
/** Topic of what steps say of themselves while they run. */
export const PROGRESS_TOPIC = "operation-progress";
export const MAX_MESSAGE_BYTES = 256 * 1024;

export const stepRequestSchema = z.strictObject({
  operation: operationIdSchema,
  step: stepIdSchema,
  direction: z.enum(["run", "undo"]),
  term: z.int().positive(),
  /** How long the answer may wait for the step to end. */
  waitMs: z.int().min(0).max(30_000),
});
export type StepRequest = z.infer<typeof stepRequestSchema>;

export const stepAnswerSchema = z.discriminatedUnion("kind", [
  /** As it is now; `running` and `undoing` ones are asked for again. */
  z.object({ kind: z.literal("outcome"), outcome: outcomeSchema }),
  /** The node follows another coordinator. */
  z.object({ kind: z.literal("superseded"), term: z.int(), coordinator: nodeIdSchema }),
  /** Not now: the node does not know enough yet, or does not believe it. */
  z.object({ kind: z.literal("refused"), reason: z.string().max(1_000) }),
]);
export type StepAnswer = z.infer<typeof stepAnswerSchema>;

export const askRequestSchema = z.strictObject({
  operation: operationIdSchema,
  step: stepIdSchema,
  question: z.string().min(1).max(80),
  payload: z.unknown(),
});

export const progressSchema = z.strictObject({
  operation: operationIdSchema,
  step: stepIdSchema,
  message: z.string().max(1_000),
  progress: z.number().min(0).max(1).nullable(),
});
export type StepProgress = z.infer<typeof progressSchema>;

/** Above what coordinators reach who take over from each other in turns, even with clocks that differ by minutes. */
const ROOM = 1_000;

/**
 * The highest term that an operation can have by now. Any member can claim a term; with this bound one that was made up
 * is passed within seconds, and does not lock out everybody else for good.
 *
 * @param createdAt when the operation was created, as its user has signed it
 * @param nowMs wall clock, ms since 1970
 */
export function highestTerm(createdAt: string, nowMs: number): number {
  return ROOM + Math.max(0, Math.floor((nowMs - Date.parse(createdAt)) / 1_000));
}
