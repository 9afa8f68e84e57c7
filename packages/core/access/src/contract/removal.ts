import { planIdSchema } from "@pi-controller/schema";
import * as z from "zod";

/** A user, API token or node that is about to be removed. */
export const removalSchema = z.strictObject({
  kind: z.enum(["user", "api-token", "node"]).describe("What you want to remove"),
  id: z
    .string()
    .regex(/^[A-Za-z0-9-]{1,70}$/, "must be the id of a user, API token or node")
    .describe("The id of the user, API token or node"),
  retired: z.boolean().optional().describe("For a node: its card was not stolen"),
});
export type Removal = z.infer<typeof removalSchema>;

/** The fields of a request that withdraws the access of a user or an API token. */
export const takeoverFields = {
  takeOver: z
    .boolean()
    .optional()
    .describe("First make the rules, jobs and settings that depend on it yours, so that they keep running"),
  planId: planIdSchema,
};
export type Takeover = z.infer<z.ZodObject<typeof takeoverFields>>;
