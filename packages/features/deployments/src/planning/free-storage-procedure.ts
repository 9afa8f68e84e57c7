import { procedure } from "@pi-controller/procedures";
import { nodeIdSchema } from "@pi-controller/schema";
import * as z from "zod";

/** It has no route, so only the planner can call it. */
export const reportFreeStorage = procedure({
  name: "deployments.report-free-storage",
  summary: "Report how much space this node has for new volumes",
  input: z.strictObject({ node: nodeIdSchema }),
  output: z.object({ freeBytes: z.int().min(0) }),
  right: { verb: "create", resource: "deployments" },
  at: ({ node }) => node,
});
