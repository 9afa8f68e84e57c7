import {
  nodeIdSchema,
  nodeNameSchema,
  passwordSchema,
  timestampSchema,
  ulidSchema,
} from "@pi-controller/schema";
import * as z from "zod";
import { clusterBackupViewSchema } from "./cluster-backup.ts";
import { targetViewSchema } from "./target.ts";
import { trialSchema } from "./trial.ts";

/** What a backup has, by name: people read it, and a trial compares it with what it finds once it has restored it. */
export const backupSummarySchema = z.object({
  users: z.array(z.string()),
  /** Namespaces that have one. */
  quotas: z.array(z.string()),
  nodes: z.array(z.string()),
  /** Of pins and devices, without those that end by themselves. */
  reservations: z.int().nonnegative(),
  clusters: z.array(z.string()),
});
export type BackupSummary = z.infer<typeof backupSummarySchema>;

export const backupViewSchema = z.object({
  id: ulidSchema,
  /** Which node made it. */
  node: nodeIdSchema,
  nodeName: z.string(),
  madeAt: timestampSchema,
  /** Who asked for it; null when it was made by schedule. */
  by: z.string().nullable(),
  bytes: z.int(),
  sha256: z.string(),
  summary: backupSummarySchema,
  trial: trialSchema,
  /** Whether the present emergency kit opens it; else the one before does. */
  isOfPresentKit: z.boolean(),
  /** Nodes that have a copy, as far as this one knows. */
  holders: z.array(z.object({ node: nodeIdSchema, name: z.string() })),
});
export type BackupView = z.infer<typeof backupViewSchema>;

/** The kit, as far as the mesh knows it: not its key. */
export const kitViewSchema = z.object({
  /** What backups are encrypted for: the public half of the key. */
  recipient: z.string(),
  createdAt: timestampSchema,
  createdBy: z.string(),
});
export type KitView = z.infer<typeof kitViewSchema>;

export const backupScheduleSchema = z.strictObject({
  everyHours: z
    .int("must be a whole number of hours from 1 to 744")
    .min(1, "must be a whole number of hours from 1 to 744")
    .max(744, "must be a whole number of hours from 1 to 744")
    .nullable()
    .describe("null for none"),
  keep: z
    .int("must be a whole number from 2 to 100")
    .min(2, "must be a whole number from 2 to 100")
    .max(100, "must be a whole number from 2 to 100")
    .describe("How many backups are kept; older ones are deleted"),
});
export type BackupSchedule = z.infer<typeof backupScheduleSchema>;

/** A node of the mesh that this one was restored from, whose place no machine has taken yet. */
export const lostNodeSchema = z.object({
  id: nodeIdSchema,
  name: z.string(),
  displayName: z.string().optional(),
  model: z.string().nullable(),
  /** How many it had. */
  reservations: z.int().nonnegative(),
});
export type LostNode = z.infer<typeof lostNodeSchema>;

export const backupListSchema = z.object({
  /** Newest first. */
  items: z.array(backupViewSchema),
  /** What clusters have in them, newest first. */
  clusters: z.array(clusterBackupViewSchema),
  kit: kitViewSchema.nullable(),
  schedule: backupScheduleSchema,
  /** What is wrong with the backups as a whole and what to do, for people; null while all is well. */
  problem: z.string().nullable(),
  /** The backup targets of all nodes. */
  targets: z.array(targetViewSchema),
  lostNodes: z.array(lostNodeSchema),
  /** The backup that this mesh was made of. */
  restoredFrom: z
    .object({
      meshName: z.string(),
      madeAt: timestampSchema,
      skippedParts: z
        .array(z.string())
        .exactOptional()
        .describe("Parts of the backup that were not restored, because the peer lacked their feature"),
    })
    .nullable(),
  parts: z
    .array(z.object({ name: z.string(), description: z.string() }))
    .exactOptional()
    .describe("The parts that can be restored into the running mesh. Older peers leave this out"),
});
export type BackupList = z.infer<typeof backupListSchema>;

export const backupIdInputSchema = z.strictObject({ id: ulidSchema });
export const kitCreationSchema = z.strictObject({ password: passwordSchema });
export const replacementSchema = z.strictObject({
  node: nodeIdSchema.describe("The machine that takes the place"),
  lostNode: nodeNameSchema.describe("Name of the node whose place it takes"),
});
export const replacementResultSchema = z.object({
  /** Reservations that stand again. */
  reservations: z.int(),
  /** Those that could not be made, and why. */
  problems: z.array(z.string()),
});
export type ReplacementResult = z.infer<typeof replacementResultSchema>;
