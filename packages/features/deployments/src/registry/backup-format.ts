// The backup part's data, and the procedures that restore it. `backup.ts` checks the definitions when it is loaded.
import { procedure } from "@pi-controller/procedures/contract";
import * as z from "zod";
import { dataBackupPolicySchema } from "../contract/backups.ts";

const savedPolicySchema = z.object({
  name: z.string(),
  policy: dataBackupPolicySchema,
  keeperName: z.string().optional(),
});
export type SavedPolicy = z.infer<typeof savedPolicySchema>;

export const savedSchema = z.object({
  packages: z.array(z.looseObject({ name: z.string(), version: z.string() })),
  deployments: z.array(z.looseObject({ name: z.string() })),
  /** Absent if there are none. */
  backupPolicies: z.array(savedPolicySchema).optional(),
});
export type Saved = z.infer<typeof savedSchema>;

const input = z.strictObject({ definition: z.unknown() });

export const restorePackage = procedure({
  name: "packages.restore",
  summary: "Store a package from a backup",
  input,
  output: z.null(),
  right: { verb: "create", resource: "packages" },
});

export const restoreDeployment = procedure({
  name: "deployments.restore",
  summary: "Plan and apply an app from a backup",
  input,
  output: z.null(),
  right: { verb: "create", resource: "deployments" },
  isUntimed: true,
});
