import { nodeIdSchema } from "@pi-controller/schema";
import * as z from "zod";
import { operationIdSchema, stepIdSchema } from "./contract/index.ts";
import { outcomeSchema } from "./records.ts";

/** A coordinator requests a step and receives its outcome. */
export const STEP_METHOD = "operations.step";
/** A running step asks another node for data that must not be stored in a document. */
export const ASK_METHOD = "operations.ask";
/** Gossip topic for the progress of running steps. */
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
  /** The current outcome; `running` and `undoing` are polled again. */
  z.object({ kind: z.literal("outcome"), outcome: outcomeSchema }),
  /** The node follows another coordinator. */
  z.object({ kind: z.literal("superseded"), term: z.int(), coordinator: nodeIdSchema }),
  /** Refused for now: the node lacks information, or cannot verify the request. */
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

/** More than coordinators reach by repeatedly taking over from each other, even with minutes of clock skew. */
const ROOM = 1_000;

/**
 * The highest term that an operation can have reached by now. Any member can claim a term; this bound lets a forged one
 * be overtaken within seconds, instead of locking everyone else out forever.
 *
 * @param createdAt the operation's creation time, as signed by its user
 * @param nowMs Unix time in ms
 */
export function highestTerm(createdAt: string, nowMs: number): number {
  return ROOM + Math.max(0, Math.floor((nowMs - Date.parse(createdAt)) / 1_000));
}
