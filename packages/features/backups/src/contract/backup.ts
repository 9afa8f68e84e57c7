import {
  newPasswordSchema,
  nodeIdSchema,
  nodeNameSchema,
  passwordSchema,
  recoveryStepSchema,
  timestampSchema,
  ulidSchema,
} from "@pi-controller/schema";
import * as z from "zod";
import { clusterBackupViewSchema } from "./cluster-backup.ts";
import { targetViewSchema } from "./target.ts";
import { trialSchema } from "./trial.ts";

/** The names of the objects in a backup. */
export const backupSummarySchema = z.object({
  users: z.array(z.string()),
  /** The namespaces that have a quota. */
  quotas: z.array(z.string()),
  nodes: z.array(z.string()),
  /** The number of reservations of pins and devices, excluding those with a lease. */
  reservations: z.int().nonnegative(),
  clusters: z.array(z.string()),
});
export type BackupSummary = z.infer<typeof backupSummarySchema>;

/** A backup of the mesh. */
export const backupViewSchema = z.object({
  id: ulidSchema,
  /** The node that made the backup. */
  node: nodeIdSchema,
  nodeName: z.string(),
  madeAt: timestampSchema,
  /** The user who asked for it; null for a scheduled backup. */
  by: z.string().nullable(),
  bytes: z.int(),
  sha256: z.string(),
  summary: backupSummarySchema,
  trial: trialSchema,
  /** Whether the current emergency kit opens it, rather than an earlier one. */
  isOfPresentKit: z.boolean(),
  opensWithPassword: z
    .literal(true)
    .exactOptional()
    .describe("Set if it was made without a kit, so that an admin's password opens it"),
  /** The nodes that are known to have a copy. */
  holders: z.array(z.object({ node: nodeIdSchema, name: z.string() })),
});
export type BackupView = z.infer<typeof backupViewSchema>;

/** The public data of the emergency kit. */
export const kitViewSchema = z.object({
  /** The public key that backups are encrypted for. */
  recipient: z.string(),
  createdAt: timestampSchema,
  createdBy: z.string(),
});
export type KitView = z.infer<typeof kitViewSchema>;

/** The state of the emergency kit. */
export const kitStatusSchema = z.object({
  task: z
    .enum(["create", "confirm", "replace", "check"])
    .nullable()
    .describe("What an admin should do about the kit; null if nothing"),
  checkedAt: timestampSchema
    .nullable()
    .describe("When the kit was last confirmed. If null, it cannot reset a password"),
});
export type KitStatus = z.infer<typeof kitStatusSchema>;
export type KitTask = NonNullable<KitStatus["task"]>;

/** How many of the key's last characters confirm a kit. */
export const KIT_ENDING_LENGTH = 8;

export const backupScheduleSchema = z.strictObject({
  everyHours: z
    .int("must be a whole number of hours from 1 to 744")
    .min(1, "must be a whole number of hours from 1 to 744")
    .max(744, "must be a whole number of hours from 1 to 744")
    .nullable()
    .describe("Hours between scheduled backups; null turns them off"),
  keep: z
    .int("must be a whole number from 2 to 100")
    .min(2, "must be a whole number from 2 to 100")
    .max(100, "must be a whole number from 2 to 100")
    .describe("Number of days whose newest backup is kept. As many other backups of those days are kept too"),
});
export type BackupSchedule = z.infer<typeof backupScheduleSchema>;

/** A node of the mesh that this one was restored from, which no machine has replaced yet. */
export const lostNodeSchema = z.object({
  id: nodeIdSchema,
  name: z.string(),
  displayName: z.string().optional(),
  model: z.string().nullable(),
  /** The number of its devices. */
  devices: z.int().nonnegative(),
  /** The number of its reservations. */
  reservations: z.int().nonnegative(),
});
export type LostNode = z.infer<typeof lostNodeSchema>;

/** The steps that remain after the mesh was restored. */
export const restoreStatusSchema = z.object({
  state: z
    .enum(["running", "waiting", "incomplete", "done"])
    .describe(
      "`waiting`: a lost node has no replacement yet. `incomplete`: some steps have failed or were interrupted",
    ),
  remaining: z
    .array(recoveryStepSchema)
    .describe(
      "While the restore waits, so do the steps that may need a lost node. Their `problem` is that of the last attempt",
    ),
  remarks: z.array(z.string()).describe("What did not come back as it was, and what people have to do"),
  needsKit: z
    .boolean()
    .describe(
      "Whether continuing takes the kit's key. A node keeps it in memory for an hour after it was entered",
    ),
});
export type RestoreStatus = z.infer<typeof restoreStatusSchema>;

/** Begins the id of the step that replaces a lost node. The rest is the node's name. */
export const LOST_NODE_STEP = "lost-nodes/";

/** Sorts the remaining steps for people: the nodes that have no machine yet, the steps that wait for those, and the others. */
export function groupedSteps({ remaining, state }: Pick<RestoreStatus, "remaining" | "state">) {
  const {
    nodes = [],
    pending = [],
    others = [],
  } = Object.groupBy(remaining, (step) => {
    if (state !== "waiting" || step.state !== "waiting") return "others";
    return step.id.startsWith(LOST_NODE_STEP) ? "nodes" : "pending";
  });
  return { nodes, pending, others };
}

/** Such as "2 nodes to replace: pi-b, pi-c." */
export function nodesToReplace(status: Pick<RestoreStatus, "remaining" | "state">): string {
  const names = groupedSteps(status).nodes.map(({ id }) => id.slice(LOST_NODE_STEP.length));
  if (names.length === 0) return "The restore waits for the Pis that replace the lost nodes.";
  return `${names.length} ${names.length === 1 ? "node" : "nodes"} to replace: ${names.join(", ")}.`;
}

export const backupListSchema = z.object({
  /** Newest first. */
  items: z.array(backupViewSchema),
  /** The backups of clusters, newest first. */
  clusters: z.array(clusterBackupViewSchema),
  kit: kitViewSchema.nullable(),
  schedule: backupScheduleSchema,
  /** The overall problem with the backups, with advice; null if there is none. */
  problem: z.string().nullable(),
  /** The backup targets of all nodes. */
  targets: z.array(targetViewSchema),
  lostNodes: z.array(lostNodeSchema),
  /** The backup that this mesh was restored from, if any. */
  restoredFrom: z
    .object({
      meshName: z.string(),
      madeAt: timestampSchema,
      skippedParts: z
        .array(z.string())
        .exactOptional()
        .describe("Parts of the backup that were not restored, because the peer lacked their feature"),
      rekeyingNode: z
        .string()
        .exactOptional()
        .describe("The node that lists what is left to do after the keys were replaced"),
    })
    .nullable(),
  parts: z
    .array(
      z.object({ name: z.string(), description: z.string(), needsPassword: z.boolean().exactOptional() }),
    )
    .describe("The parts that can be restored into the running mesh"),
  hasRestoreStatus: z
    .literal(true)
    .exactOptional()
    .describe("Set from the start of a restore of the mesh until its result is dismissed"),
  kitStatus: kitStatusSchema,
});
export type BackupList = z.infer<typeof backupListSchema>;

export const backupIdInputSchema = z.strictObject({ id: ulidSchema });
export const passwordInputSchema = z.strictObject({ password: passwordSchema });
export const kitCreationSchema = passwordInputSchema.extend({
  needsConfirmation: z
    .boolean()
    .optional()
    .describe("Encrypt no backup for the kit until it is confirmed. pictl sets this by default"),
});
export type KitCreation = z.infer<typeof kitCreationSchema>;
export const kitConfirmationSchema = passwordInputSchema.extend({
  kitKey: z
    .string()
    .min(1, "enter the end of the key")
    .max(20_000)
    .describe(`The last ${KIT_ENDING_LENGTH} characters of the kit's key, or all of it`),
  pendingOnly: z
    .boolean()
    .optional()
    .describe("Refuse the key of the current kit, which would discard the new one"),
});
export type KitConfirmation = z.infer<typeof kitConfirmationSchema>;
export const replacementSchema = z.strictObject({
  node: nodeIdSchema.describe("The node that replaces the lost one"),
  lostNode: nodeNameSchema.describe("Name of the lost node"),
});
export const replacementResultSchema = z.object({
  /** The number of reservations that were restored. */
  reservations: z.int(),
  /** The reservations that could not be restored, each with the reason. */
  problems: z.array(z.string()),
});
export type ReplacementResult = z.infer<typeof replacementResultSchema>;

/** Something that carries over when the keys are replaced, unless the admin leaves it out. */
const rekeyItemSchema = z.object({
  id: z
    .string()
    .describe("The kind and the name, such as users/bob. For a device it has the id, which a rename keeps"),
  kind: z.string(),
  name: z.string(),
  detail: z.string(),
});
export type RekeyItem = z.infer<typeof rekeyItemSchema>;

export const rekeyPlanSchema = z.object({
  id: ulidSchema,
  nodes: z.array(
    z.object({
      id: nodeIdSchema,
      name: z.string(),
      fingerprint: z.string().describe("Unlike the other fields, a thief cannot forge it"),
      url: z.string().nullable(),
      admittedAt: timestampSchema,
      isAlive: z.boolean(),
      isSelf: z.boolean().describe("The node that made the plan, which founds the new mesh"),
    }),
  ),
  items: z.array(rekeyItemSchema),
  ending: z.array(rekeyItemSchema.omit({ id: true })).describe("Credentials that stop working"),
  effects: z.array(z.string()).describe("What stops or is lost"),
});
export type RekeyPlan = z.infer<typeof rekeyPlanSchema>;

export const rekeyRequestSchema = z.strictObject({
  plan: ulidSchema.describe("The id of a plan that this node made in the last hour"),
  nodes: z.array(nodeIdSchema).max(1_000).describe("The nodes that are still yours. This node always moves"),
  leaveOut: z
    .array(z.string().max(300))
    .max(5_000)
    .default([])
    .describe("The ids of the plan's items that must not carry over"),
  password: passwordSchema,
  newPassword: newPasswordSchema.describe("Your password in the new mesh"),
});
export type RekeyRequest = z.infer<typeof rekeyRequestSchema>;

export const rekeyResultSchema = z.object({
  meshId: z.string(),
  rootCertificate: z.string().describe("In PEM format"),
  rootFingerprint: z.string(),
  kit: z.string().describe("The new emergency kit, to be printed"),
  passwords: z
    .array(z.object({ userName: z.string(), password: z.string() }))
    .describe("The new passwords of the other users"),
});
export type RekeyResult = z.infer<typeof rekeyResultSchema>;

/** The steps that remain after the mesh's keys were replaced. */
export const rekeyStatusSchema = z.object({
  startedAt: timestampSchema,
  nodes: z.array(z.object({ name: z.string(), state: z.enum(["waiting", "moving", "moved", "left-out"]) })),
  remaining: z
    .array(rekeyItemSchema.extend({ problem: z.string().nullable() }))
    .describe("Objects that are not restored yet, with the reason if an attempt has failed"),
  tasks: z.array(z.string()).describe("What only you can do"),
});
export type RekeyStatus = z.infer<typeof rekeyStatusSchema>;
