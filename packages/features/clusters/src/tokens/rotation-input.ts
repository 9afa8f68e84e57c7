import { nodeIdSchema } from "@pi-controller/schema";
import * as z from "zod";
import { clusterKeySchema } from "../records.ts";

export const rotationInputSchema = z.object({
  cluster: clusterKeySchema,
  phase: z.enum(["check", "stage", "rotate", "restart", "sweep", "finish"]),
  /** The server that creates the new token. */
  first: nodeIdSchema,
  /** All servers except the step's own. */
  others: z.array(nodeIdSchema),
});
export type RotationInput = z.infer<typeof rotationInputSchema>;
