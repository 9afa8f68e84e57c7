import { nodeIdSchema, sha256Schema, ulidSchema } from "@pi-controller/schema";
import * as z from "zod";

export const savedAppSchema = z.object({
  name: z.string(),
  /** The names of the nodes that ran it. */
  nodes: z.array(z.string()),
  /** Their ids, in the same order. Empty if the backup does not say. */
  nodeIds: z.array(nodeIdSchema),
  /** Those of them that had deployed it by themselves, and that its record did not name. */
  guestIds: z.array(nodeIdSchema).optional(),
  isStopped: z.boolean(),
  /** Where its own backups are; null if it has none. */
  backup: z.object({ keeper: z.string(), target: z.string().nullable() }).nullable(),
  /** Its repositories in targets. */
  repositories: z
    .array(z.object({ id: ulidSchema, target: z.string(), passwordDigest: sha256Schema }))
    .optional(),
});
export type SavedApp = z.infer<typeof savedAppSchema>;
