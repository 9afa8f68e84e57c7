import { operationViewSchema } from "@pi-controller/operations/contract";
import { procedure } from "@pi-controller/procedures/contract";
import { defineResource } from "@pi-controller/procedures/resource";
import { nodeIdSchema, passwordSchema, timestampSchema } from "@pi-controller/schema";
import * as z from "zod";

const policyFields = {
  enabled: z.boolean().describe("Whether backups are made"),
  keeper: nodeIdSchema
    .nullable()
    .describe(
      "The node that stores the backups; null for the mesh's backup target, or else the oldest other node",
    ),
  target: z
    .string()
    .min(1)
    .max(64)
    .nullable()
    .describe("The id of a backup target; null leaves the place to `keeper`"),
  everyHours: z.int().min(1).max(720).describe("Hours between backups"),
  keep: z.int().min(1).max(365).describe("How many daily backups to keep. As many others are kept besides"),
};
export const dataBackupPolicySchema = z.object(policyFields);
export type DataBackupPolicy = z.infer<typeof dataBackupPolicySchema>;

export const DEFAULT_POLICY: DataBackupPolicy = {
  enabled: true,
  keeper: null,
  target: null,
  everyHours: 24,
  keep: 14,
};

const backupId = z.string().regex(/^[0-9a-f]{8,64}$/, "must be the id of a backup");
const data = z.string().describe("What is backed up, such as `volumes of web` or `objects in home`");

const dataBackupSchema = z.object({
  id: backupId,
  data,
  at: timestampSchema,
  bytes: z.number(),
  revision: z.int(),
  keeper: nodeIdSchema,
  target: policyFields.target,
  testedAt: timestampSchema.nullable().describe("When a trial restore last succeeded"),
});
export type DataBackup = z.infer<typeof dataBackupSchema>;

/** The backups of a cluster app's data, and their policy. */
const dataBackupsSchema = z.object({
  items: z.array(dataBackupSchema),
  policy: dataBackupPolicySchema,
  dataSets: z.array(
    z.object({
      data,
      /** The name of its folder below `apps/` at a keeper or target. */
      folder: z.string(),
      backedUpAt: timestampSchema.nullable(),
      /** Why its last backup failed. */
      problem: z.string().nullable(),
    }),
  ),
});
export type DataBackups = z.infer<typeof dataBackupsSchema>;

const id = z.string().min(1).max(128).describe("The app's name");
const path = "/api/v2/deployments/{id}";
export const DATA_RIGHT = { verb: "create", resource: "deployments" } as const;

const mayRead = { verb: "get", resource: "deployments" } as const;

/** It is no part of an app's revisions, so a change starts no rollout. */
export const dataBackupPolicies = defineResource({
  kind: "backup-policies",
  noun: "backup setting",
  limit: 2_000,
  page: "apps",
  spec: z.strictObject({ id, ...policyFields }),
  key: ["id"],
  rights: { list: mayRead, get: mayRead, save: DATA_RIGHT, delete: DATA_RIGHT },
  verbs: ["history", "undo"],
  file: {
    isWritable: true,
    schema: z.strictObject({
      id,
      enabled: policyFields.enabled.default(DEFAULT_POLICY.enabled),
      keeper: policyFields.keeper.default(DEFAULT_POLICY.keeper),
      target: policyFields.target.default(DEFAULT_POLICY.target),
      everyHours: policyFields.everyHours.default(DEFAULT_POLICY.everyHours),
      keep: policyFields.keep.default(DEFAULT_POLICY.keep),
    }),
  },
  mapNodes: (policy, replace) => ({ ...policy, keeper: policy.keeper && replace(policy.keeper) }),
  details: {
    history: { http: { path: `${path}/backup-policy/history` } },
    undo: { http: { path: `${path}/backup-policy/undo` } },
  },
});

export const listDataBackups = procedure({
  name: "deployments.backups",
  summary: "List the backups of a cluster app's volumes and objects, newest first",
  description: "The revision is that of the policy.",
  input: z.strictObject({ id }),
  output: dataBackupsSchema,
  right: { verb: "get", resource: "deployments" },
  errors: ["NOT_FOUND"],
  isRevised: true,
  http: { method: "GET", path: `${path}/backups` },
});

export const backUpData = procedure({
  name: "deployments.backup",
  summary: "Back up a cluster app's volumes and objects now",
  description: "A function with volumes is paused briefly, so that its files are consistent.",
  input: z.strictObject({
    id,
    test: z.boolean().default(false).describe("Also run a trial restore"),
    releaseLastGood: z
      .boolean()
      .optional()
      .describe("The data that has vanished was deleted on purpose: let its last backup expire"),
  }),
  output: operationViewSchema,
  right: DATA_RIGHT,
  changes: "state",
  errors: ["NOT_FOUND", "FAILED_PRECONDITION", "ABORTED"],
  http: { method: "POST", path: `${path}/backups`, status: 202 },
});

export const restoreData = procedure({
  name: "deployments.restore-data",
  summary: "Restore a cluster app's volumes and objects from their backups",
  description:
    "Volumes are restored into new folders, and the current ones are kept. Existing objects stay as they are, unless " +
    "`replaceObjects` is set.",
  input: z.strictObject({
    id,
    backup: backupId.optional().describe("Restore only this backup; by default the newest of everything"),
    node: nodeIdSchema.optional().describe("The node for the volumes; by default their own, if it is up"),
    replaceObjects: z
      .boolean()
      .default(false)
      .describe("Also overwrite objects that have changed, and delete those that the backup lacks"),
  }),
  output: operationViewSchema,
  right: DATA_RIGHT,
  changes: "configuration",
  effect: "destructive",
  errors: ["NOT_FOUND", "FAILED_PRECONDITION", "ABORTED"],
  http: { method: "POST", path: `${path}/restore`, status: 202 },
});

export const setDataBackupPolicy = procedure({
  name: "deployments.set-backups",
  summary: "Change where and how often a cluster app's data is backed up",
  description:
    "An omitted field keeps its value. By default, 14 daily backups are kept on the mesh's backup target, or else on another node.",
  input: z.strictObject({ id, ...dataBackupPolicySchema.partial().shape }),
  output: dataBackupPolicySchema,
  right: DATA_RIGHT,
  changes: "configuration",
  errors: ["NOT_FOUND"],
  isRevised: true,
  http: { method: "PATCH", path: `${path}/backup-policy` },
});

const kitKey = z.string().min(1).max(4_096).optional();

export const findDataBackups = procedure({
  name: "deployments.find-backups",
  summary: "Find a cluster app's backups with the emergency kit, after their keeper was lost",
  input: z.strictObject({
    id,
    node: nodeIdSchema.describe("The node that has the backups' folder, or the target's credentials"),
    target: policyFields.target.unwrap().optional().describe("The id of the backup target to look in"),
    kitKey: kitKey.describe("The emergency kit's key"),
    key: kitKey.describe("The former name of `kitKey`. As an argument, it stays in the shell's history"),
    password: passwordSchema
      .optional()
      .describe("Your password, instead of `kitKey`, if the mesh had no kit"),
  }),
  output: dataBackupsSchema,
  right: DATA_RIGHT,
  changes: "configuration",
  // A password stays on the node that the user talks to.
  at: ({ node, password }) => (password === undefined ? node : undefined),
  idempotency: "none",
  isUntimed: true,
  errors: ["NOT_FOUND"],
  http: { method: "POST", path: `${path}/backups/find` },
});
