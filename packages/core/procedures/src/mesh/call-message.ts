import {
  clientEpochSchema,
  correlationIdSchema,
  idempotencyKeySchema,
  MeshError,
} from "@pi-controller/schema";
import * as z from "zod";
import { LARGE_BODY_BYTES } from "../procedure.ts";

export const CALL_METHOD = "procedures.call";
/** Room for a large body, and for the caller's evidence. */
const MAX_CALL_BYTES = LARGE_BODY_BYTES + 16 * 1024;
export const MAX_ANSWER_BYTES = 4 * 1024 * 1024;
/** Upper bound for the deadline of a forwarded call. */
export const MAX_TIMEOUT_MS = 60_000;

export const callMessageSchema = z.strictObject({
  procedure: z.string().max(128),
  /** Checked by the procedure's own schema. */
  input: z.unknown(),
  /** Proves the caller's identity to the receiving node only. */
  evidence: z.string().min(1).max(8_192),
  /** Empty for calls that are not traced in logs. */
  correlationId: correlationIdSchema.or(z.literal("")),
  idempotencyKey: idempotencyKeySchema.nullable(),
  clientEpoch: clientEpochSchema.optional(),
  /** The caller's remaining time. */
  timeoutMs: z.number().positive().max(MAX_TIMEOUT_MS),
});
export type CallMessage = z.infer<typeof callMessageSchema>;

/** @throws MeshError INVALID_ARGUMENT for a call that is too long */
export function checkCallSize({ byteLength }: Uint8Array): void {
  if (byteLength <= MAX_CALL_BYTES) return;
  throw new MeshError("INVALID_ARGUMENT", `The request is larger than ${MAX_CALL_BYTES} bytes`);
}
