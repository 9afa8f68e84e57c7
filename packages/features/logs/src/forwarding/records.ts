import { defineCollection } from "@pi-controller/document";
import { procedure } from "@pi-controller/procedures";
import { nodeIdSchema } from "@pi-controller/schema";
import * as z from "zod";
import { forwarderStatusSchema, forwardingSettingsSchema } from "../contract/index.ts";

export const MAX_REPLACED = 32;

const decisionSchema = z.object({
  /** The higher one wins. */
  revision: z.int().nonnegative(),
  /** Null turns forwarding off. */
  settings: forwardingSettingsSchema.nullable(),
  /** The latest revisions that its author had seen. The signature does not cover them, so they never decide the winner. */
  replaced: z.array(z.int()).max(MAX_REPLACED).optional().catch(undefined),
  signature: z.string().max(8_192),
});
export type Decision = z.infer<typeof decisionSchema>;

/** See `SignedRecordSource.kind`. */
export const DECISION_KIND = "log-forwarding";

export const MAY_FORWARD = { verb: "update", resource: "log-forwarding" } as const;

/** In the mesh document, by revision. Any member can write there, so a record counts only with a user's signature. */
export const decisionsCollection = defineCollection({
  name: "log-forwarding",
  backup: { part: "log-forwarding" },
  schema: decisionSchema,
});

/** The part of `log-forwarding.status` that each node answers for itself. */
export const inspectForwarder = procedure({
  name: "log-forwarding.inspect",
  summary: "Report the state of this node's log forwarding",
  input: z.strictObject({ node: nodeIdSchema }),
  output: forwarderStatusSchema,
  right: { verb: "get", resource: "log-forwarding" },
  at: ({ node }) => node,
});

/** The status of a node that is not forwarding. */
export function idleStatus(
  state: "connecting" | "off" | "unverified" | "unknown",
  problem: string | null = null,
): z.infer<typeof forwarderStatusSchema> {
  return { state, problem, sent: 0, lost: 0, lastSentAt: null };
}
