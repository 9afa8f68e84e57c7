import * as z from "zod";
import { nodeIdSchema, timestampSchema } from "./primitives.ts";

export const auditRecordSchema = z.object({
  /** The position in this node's audit log. Starts at 1 and has no gaps. */
  sequence: z.int(),
  at: timestampSchema,
  node: nodeIdSchema,
  /** A user name, `anonymous`, or the id of a node that acted on its own. */
  actor: z.string(),
  /** The user id, when there is one. */
  userId: z.string().nullable(),
  via: z.string(),
  /** The client's address. */
  address: z.string(),
  /** For example `create join-tokens`, `login`, or a method and route. */
  action: z.string(),
  /** The object of the action. */
  target: z.string(),
  outcome: z.enum(["allowed", "denied", "failed"]),
  /** Status or reason, for people. */
  detail: z.string(),
  correlationId: z.string(),
  /** The SHA-256 of the previous record's hash and this record, in hexadecimal. */
  hash: z.string(),
});
export type AuditRecord = z.infer<typeof auditRecordSchema>;
export const auditPageSchema = z.object({
  node: nodeIdSchema,
  items: z.array(auditRecordSchema),
  nextCursor: z.string().nullable(),
  /** The result of the last check of the hash chain, and the oldest record that is retained. */
  chain: z.object({ intact: z.boolean(), firstSequence: z.int(), detail: z.string() }),
});
export type AuditPage = z.infer<typeof auditPageSchema>;
export const auditQuerySchema = z.strictObject({
  node: nodeIdSchema.optional().describe("The node whose audit log to show (default: the one that answers)"),
  actor: z.string().max(64).optional().describe("Only the actions of this user"),
  outcome: z.enum(["allowed", "denied", "failed"]).optional().describe("Only actions with this outcome"),
  correlationId: z
    .string()
    .max(64)
    .optional()
    .describe("Only entries caused by the request with this correlation id"),
  cursor: z.string().max(64).optional().describe("Continue after the page that returned this nextCursor"),
  limit: z.coerce.number().int().min(1).max(500).default(100).describe("Maximum number of entries"),
});
export type AuditQuery = z.infer<typeof auditQuerySchema>;
