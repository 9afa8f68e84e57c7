import { procedure } from "@pi-controller/procedures";
import { nodeIdSchema } from "@pi-controller/schema";
import * as z from "zod";

/** It has no route, so only the planner can call it. */
export const reportUptime = procedure({
  name: "deployments.report-uptime",
  summary: "Report the downtime that this node has observed for each node",
  input: z.strictObject({ node: nodeIdSchema }),
  output: z.object({
    items: z.array(z.object({ node: nodeIdSchema, observedMs: z.int().min(0), downMs: z.int().min(0) })),
  }),
  right: { verb: "create", resource: "deployments" },
  at: ({ node }) => node,
});
export type UptimeReport = z.infer<typeof reportUptime.output>;
