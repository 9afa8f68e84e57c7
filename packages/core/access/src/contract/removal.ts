import * as z from "zod";

/** A user, API token or node that is about to be removed. */
export const removalSchema = z.strictObject({
  kind: z.enum(["user", "api-token", "node"]).describe("What you want to remove"),
  id: z
    .string()
    .regex(/^[A-Za-z0-9-]{1,70}$/, "must be the id of a user, API token or node")
    .describe("The id of the user, API token or node"),
});
export type Removal = z.infer<typeof removalSchema>;
