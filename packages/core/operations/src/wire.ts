import { type PeerInput, type PeerOutput, peerMethod } from "@pi-controller/mesh";
import { nodeIdSchema } from "@pi-controller/schema";
import * as z from "zod";
import { operationIdSchema, stepIdSchema } from "./contract/index.ts";
import { outcomeSchema } from "./records.ts";

/** Gossip topic for the progress of running steps. */
export const PROGRESS_TOPIC = "operation-progress";
const MAX_MESSAGE_BYTES = 256 * 1024;

const stepRequestSchema = z.strictObject({
  operation: operationIdSchema,
  step: stepIdSchema,
  direction: z.enum(["run", "undo"]),
  term: z.int().positive(),
  /** How long the answer may wait for the step to end. */
  waitMs: z.int().min(0).max(30_000),
});

const stepAnswerSchema = z.discriminatedUnion("kind", [
  /** The current outcome; `running` and `undoing` are polled again. */
  z.object({ kind: z.literal("outcome"), outcome: outcomeSchema }),
  /** The node follows another coordinator. */
  z.object({ kind: z.literal("superseded"), term: z.int(), coordinator: nodeIdSchema }),
  /** Refused for now: the node lacks information, or cannot verify the request. */
  z.object({ kind: z.literal("refused"), reason: z.string().max(1_000) }),
]);

/** A coordinator requests a step and receives its outcome. */
export const stepMethod = peerMethod({
  name: "operations.step",
  input: stepRequestSchema,
  output: stepAnswerSchema,
  maxResponseBytes: MAX_MESSAGE_BYTES,
});
export type StepRequest = PeerInput<typeof stepMethod>;
export type StepAnswer = PeerOutput<typeof stepMethod>;

/** A running step asks another node for data that must not be stored in a document. */
export const queryMethod = peerMethod({
  name: "operations.ask",
  input: z.strictObject({
    operation: operationIdSchema,
    step: stepIdSchema,
    question: z.string().min(1).max(80),
    payload: z.unknown(),
  }),
  output: z.unknown(),
  maxRequestBytes: MAX_MESSAGE_BYTES,
});
export type Query = PeerInput<typeof queryMethod>;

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
