import { correlationIdSchema, idempotencyKeySchema, MeshError, type NodeId } from "@pi-controller/schema";
import * as z from "zod";

export const CALL_METHOD = "procedures.call";
/** Above the largest body that the API takes. */
const MAX_CALL_BYTES = 256 * 1024;
export const MAX_ANSWER_BYTES = 4 * 1024 * 1024;
/** Nothing that somebody waits for takes longer. */
export const MAX_TIMEOUT_MS = 60_000;

export const callMessageSchema = z.strictObject({
  procedure: z.string().max(128),
  /** Checked by the procedure's own schema. */
  input: z.unknown(),
  /** Proves to this node, and to no other one, who asks. */
  evidence: z.string().min(1).max(8_192),
  /** Empty for what nobody looks for in logs. */
  correlationId: correlationIdSchema.or(z.literal("")),
  idempotencyKey: idempotencyKeySchema.nullable(),
  /** What was left of the caller's time; earlier releases do not say it. */
  timeoutMs: z.number().positive().max(MAX_TIMEOUT_MS).default(MAX_TIMEOUT_MS),
});
export type CallMessage = z.infer<typeof callMessageSchema>;

/** @throws MeshError INVALID_ARGUMENT for a call that is too long */
export function checkCallSize({ byteLength }: Uint8Array): void {
  if (byteLength <= MAX_CALL_BYTES) return;
  throw new MeshError("INVALID_ARGUMENT", `The request is longer than ${MAX_CALL_BYTES} bytes`);
}

type Fields = Readonly<Record<string, unknown>>;

/** How peers of earlier releases ask for what is a procedure now, and have to be asked: they know no other way. */
export interface EarlierMethod {
  /** Of the request, as `audit.query`. */
  readonly name: string;
  /** Whether it does what a procedure does now. */
  standsFor(procedure: string): boolean;
  /** What such a peer asks for. Need not be right: it is checked as any other call. */
  callOf(payload: Fields, self: NodeId): Fields;
  /** What such a peer is sent for it. */
  payloadOf(call: CallMessage): Fields;
  /** What its answer is now, where that is not the same. */
  outputOf?(answer: unknown, node: NodeId): unknown;
}

export const UNKNOWN_PROCEDURE = "This node does not support this request: it may run an older version";
export const FOR_ANOTHER_NODE = "The request is for another node";
/** What released peers answer with when they do not know a procedure, or not as one that is asked of a node. */
export const NOT_KNOWN: readonly string[] = [
  UNKNOWN_PROCEDURE,
  FOR_ANOTHER_NODE,
  `This peer does not answer ${CALL_METHOD}`,
];
