import { removalSchema } from "@pi-controller/access/contract";
import { procedure } from "@pi-controller/procedures/contract";
import * as z from "zod";

const dependentSchema = z.object({
  kind: z.string(),
  description: z.string(),
  stops: z.boolean().describe("Whether it stops unless it is taken over. Otherwise only new nodes ignore it"),
  isUnsigned: z
    .literal(true)
    .optional()
    .describe("It needs no signature, so it goes on as before unless it stops"),
  obstacle: z.string().nullable().describe("Why it cannot be taken over. Null if it can"),
});
export type Dependent = z.infer<typeof dependentSchema>;

const removalPlanSchema = z.object({
  id: z.string().describe("Changes with what would be taken over. Pass it to the removal as planId"),
  items: z.array(dependentSchema),
  unlisted: z.array(z.string()).describe("The errors that may have kept something off the list"),
});
export type RemovalPlan = z.infer<typeof removalPlanSchema>;

export const planRemoval = procedure({
  name: "signatures.plan-removal",
  summary: "List what depends on access that you want to withdraw",
  description:
    "The withdrawal makes all of it yours that has no obstacle, unless you say that the access was stolen. Lists only what you have the rights to take over, and the API tokens that you may see.",
  input: removalSchema,
  output: removalPlanSchema,
  right: "authenticated",
  effect: "read",
  errors: ["NOT_FOUND"],
  http: { method: "GET", path: "/api/v2/removal-plans/{kind}/{id}" },
});

/** A takeover signs and stores each record, and may wait for other nodes. */
export const TAKEOVER_TIMEOUT_MS = 180_000;
