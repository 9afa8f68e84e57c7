import * as z from "zod";
import { nodeIdSchema, timestampSchema } from "./primitives.ts";

/** Identifies one run of a peer's process: 16 random bytes in hexadecimal. */
export const runIdSchema = z.string().regex(/^[0-9a-f]{32}$/, "must be a run id: 32 hexadecimal digits");

/** One of several machines that share a node's identity, with details that tell them apart. */
export const nodeMachineSchema = z.object({
  run: runIdSchema,
  hostName: z.string().max(253),
  urls: z.array(z.string().max(300)).max(16),
  startedAt: timestampSchema,
});
export type NodeMachine = z.infer<typeof nodeMachineSchema>;

/** A machine's signed response to a challenge. It proves that the machine has the node's key, and names its run. */
export const signOfLifeSchema = z.object({
  /** The exact JSON text that was signed. */
  text: z.string().max(8_000),
  /** The node's Ed25519 signature in base64url. */
  signature: z.string().regex(/^[A-Za-z0-9_-]{86}$/, "must be 64 bytes in base64url"),
});
export type SignOfLife = z.infer<typeof signOfLifeSchema>;

/** An admin's decision about which of two machines keeps a duplicated identity. */
export const dismissalSchema = z.object({
  /** The run that must take a new identity. */
  run: runIdSchema,
  node: nodeIdSchema,
  /** The run that keeps the identity. */
  keep: runIdSchema,
  decidedAt: timestampSchema,
  /** The admin's signature of this decision. */
  signature: z.string().max(20_000),
});
export type Dismissal = z.infer<typeof dismissalSchema>;

/** Query of `GET /api/v2/enrolment/sign-of-life`, which a machine sends to another that seems to have its identity. */
export const signOfLifeQuestionSchema = z.strictObject({
  challenge: z.string().regex(/^[0-9a-f]{64}$/, "must be 64 hexadecimal digits"),
  /** The challenge, signed with the shared node key. Other callers get no answer. */
  signature: signOfLifeSchema.shape.signature,
});
export type SignOfLifeQuestion = z.infer<typeof signOfLifeQuestionSchema>;

export const signOfLifeAnswerSchema = z.object({
  sign: signOfLifeSchema,
  /** Admins' decisions about the machines that share this node's identity. */
  dismissals: z.array(dismissalSchema).max(16),
});
export type SignOfLifeAnswer = z.infer<typeof signOfLifeAnswerSchema>;
