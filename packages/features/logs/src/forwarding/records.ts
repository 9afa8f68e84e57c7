import { procedure } from "@pi-controller/procedures";
import { nodeIdSchema } from "@pi-controller/schema";
import * as z from "zod";
import { forwarderStatusSchema } from "../contract/index.ts";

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
