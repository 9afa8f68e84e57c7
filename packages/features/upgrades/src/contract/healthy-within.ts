import * as z from "zod";

export const healthyWithinSchema = z
  .int()
  .min(10_000)
  .max(3_600_000)
  .default(300_000)
  .describe("How long each node may take to rejoin the mesh before it rolls back");
