import * as z from "zod";
import { nodeIdSchema, timestampSchema } from "./primitives.ts";

/** Names one run of a peer's process: 16 random bytes, hexadecimal. */
export const runIdSchema = z
  .string()
  .regex(/^[0-9a-f]{32}$/, "must be the id of a machine's run: 32 hexadecimal digits");

/** One of several machines that run as the same node, described so that people can tell which it is. */
export const nodeMachineSchema = z.object({
  run: runIdSchema,
  hostName: z.string().max(253),
  urls: z.array(z.string().max(300)).max(16),
  startedAt: timestampSchema,
});
export type NodeMachine = z.infer<typeof nodeMachineSchema>;

/** A machine's signed answer to a challenge: it shows that a holder of the node's key runs, and as which run. */
export const signOfLifeSchema = z.object({
  /** JSON, as it was signed. */
  text: z.string().max(8_000),
  /** Ed25519, by the node; base64url. */
  signature: z.string().regex(/^[A-Za-z0-9_-]{86}$/, "must be 64 bytes in base64url"),
});
export type SignOfLife = z.infer<typeof signOfLifeSchema>;

/** An admin's decision that one machine is no longer a node, and another one is. */
export const dismissalSchema = z.object({
  /** Of the machine that has to take another identity. */
  run: runIdSchema,
  node: nodeIdSchema,
  /** Of the machine that stays this node. */
  keep: runIdSchema,
  decidedAt: timestampSchema,
  /** What the admin signed. */
  signature: z.string().max(20_000),
});
export type Dismissal = z.infer<typeof dismissalSchema>;

/** Query of `GET /api/v1/enrolment/sign-of-life`, which a machine asks of one that seems to have the same identity. */
export const signOfLifeQuestionSchema = z.strictObject({
  challenge: z.string().regex(/^[0-9a-f]{64}$/, "must be 64 hexadecimal digits"),
  /** Of the challenge, by the same node: nobody else is answered. */
  signature: signOfLifeSchema.shape.signature,
});
export type SignOfLifeQuestion = z.infer<typeof signOfLifeQuestionSchema>;

export const signOfLifeAnswerSchema = z.object({
  sign: signOfLifeSchema,
  /** What was decided about machines with the identity of the node that answers. */
  dismissals: z.array(dismissalSchema).max(16),
});
export type SignOfLifeAnswer = z.infer<typeof signOfLifeAnswerSchema>;
