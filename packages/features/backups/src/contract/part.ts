import { newPasswordSchema, passwordSchema, ulidSchema } from "@pi-controller/schema";
import * as z from "zod";

export const partRestoreSchema = z.strictObject({
  id: ulidSchema,
  part: z
    .string()
    .min(1)
    .max(64)
    .describe(
      "users (with roles), settings (pin quotas and policy), nodes (names and labels), or another of the `parts` that the list of backups names",
    ),
  names: z
    .array(z.string().min(1).max(100))
    .max(200)
    .optional()
    .describe("Only users, namespaces or nodes that were called so; all when left out"),
  kitKey: z.string().min(1, "enter the key").max(20_000).describe("Of the emergency kit"),
  password: passwordSchema.optional().describe("Your own; needed for users"),
  newPassword: newPasswordSchema.optional().describe("For users who were deleted since the backup"),
  dryRun: z.boolean().default(false).describe("Only show what would change"),
});
export type PartRestore = z.infer<typeof partRestoreSchema>;

export const partRestoreResultSchema = z.object({
  madeAt: z.string(),
  /** What is otherwise than in the backup; all else stays as it is. */
  changes: z.array(
    z.object({
      /** Of the user, the namespace, or the node. */
      name: z.string(),
      /** For people. */
      change: z.string(),
      state: z.enum(["planned", "done", "impossible"]),
      /** Why it cannot be done. */
      problem: z.string().nullable(),
    }),
  ),
});
export type PartRestoreResult = z.infer<typeof partRestoreResultSchema>;
