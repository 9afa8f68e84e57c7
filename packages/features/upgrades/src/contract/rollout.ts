import * as z from "zod";

export const healthyWithinSchema = z
  .int()
  .min(10_000)
  .max(3_600_000)
  .default(300_000)
  .describe("How long each node may take to rejoin the mesh before it rolls back");

export const batchSizeSchema = z
  .int()
  .min(1)
  .max(50)
  .optional()
  .describe("How many nodes follow at once after the first one (default: 1)");

export const failureCountSchema = z.int().min(0).max(500).optional();

/** The fields that choose how an upgrade of Pi-Controller spreads. */
export const rolloutFields = {
  healthyWithinMs: healthyWithinSchema,
  labels: z
    .string()
    .min(1)
    .max(1_024)
    .optional()
    .describe("Only nodes with these labels, such as room=garden"),
  batchSize: batchSizeSchema,
  maxFailures: failureCountSchema.describe(
    "How many nodes may fail before the rest is stopped; only those roll back (default: one failure rolls back all)",
  ),
};
export type Rollout = z.infer<z.ZodObject<typeof rolloutFields>>;
