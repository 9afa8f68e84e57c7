// The backups of the `local-path` volumes of users' own Kubernetes objects.
import { operationViewSchema } from "@pi-controller/operations/contract";
import { procedure } from "@pi-controller/procedures/contract";
import { nodeIdSchema, passwordSchema, timestampSchema, ulidSchema } from "@pi-controller/schema";
import * as z from "zod";
import { snapshotIdSchema } from "./settings.ts";

export const volumeNameSchema = z
  .string()
  .regex(/^pvc-[0-9a-f-]{36}$/, "must be the name of a volume, which begins with pvc-")
  .describe("The volume, as pictl clusters volumes list shows it");

/** What a volume belongs to. Its backups keep this after the volume has gone. */
export const volumeClaimSchema = z.object({
  cluster: z.string().max(64),
  namespace: z.string().max(63),
  claim: z.string().max(253),
});
export type VolumeClaim = z.infer<typeof volumeClaimSchema>;

export const volumeExclusionSchema = z
  .enum(["annotation", "app"])
  .nullable()
  .describe(
    'Why it is left out: its claim has `pi-controller.io/backup: "false"`, or its app has its own backups',
  );

const clusterVolumeSchema = volumeClaimSchema.extend({
  name: volumeNameSchema,
  node: nodeIdSchema.nullable().describe("Null if only its backups are left"),
  excludedBy: volumeExclusionSchema,
  backedUpAt: timestampSchema.nullable(),
  problem: z.string().nullable().describe("Why its last backup failed"),
});
export type ClusterVolume = z.infer<typeof clusterVolumeSchema>;

const clusterVolumesSchema = z.object({ items: z.array(clusterVolumeSchema) });
const target = z.string().min(1).max(64);
const named = z.strictObject({ name: volumeNameSchema });
const path = "/api/v2/cluster-volumes";
export const VOLUME_RIGHT = { verb: "update", resource: "clusters" } as const;

export const listVolumes = procedure({
  name: "cluster-volumes.list",
  summary: "List the local-path volumes of all clusters, and deleted ones that have backups",
  input: z.strictObject({}),
  output: clusterVolumesSchema,
  right: { verb: "list", resource: "clusters" },
  http: { method: "GET", path },
});

export const listVolumeBackups = procedure({
  name: "cluster-volumes.backups",
  summary: "List a volume's backups, newest first",
  input: named,
  output: z.object({
    items: z.array(
      z.object({
        id: snapshotIdSchema,
        at: timestampSchema,
        bytes: z.number(),
        keeper: nodeIdSchema,
        target: target.nullable(),
        testedAt: timestampSchema.nullable().describe("When a trial restore last succeeded"),
      }),
    ),
  }),
  right: { verb: "get", resource: "clusters" },
  errors: ["NOT_FOUND"],
  http: { method: "GET", path: `${path}/{name}/backups` },
});

export const backUpVolume = procedure({
  name: "cluster-volumes.backup",
  summary: "Back up a volume now",
  description: "Its pods are paused briefly, so that its files are consistent.",
  input: named.extend({
    test: z.boolean().default(false).describe("Also run a trial restore"),
    releaseLastGood: z
      .boolean()
      .optional()
      .describe("The data that has vanished was deleted on purpose: let its last backup expire"),
  }),
  output: operationViewSchema,
  right: VOLUME_RIGHT,
  changes: "state",
  errors: ["NOT_FOUND", "FAILED_PRECONDITION", "ABORTED"],
  http: { method: "POST", path: `${path}/{name}/backups`, status: 202 },
});

export const restoreVolume = procedure({
  name: "cluster-volumes.restore",
  summary: "Restore a volume from a backup",
  description: "No pod may be using the volume. Its current files are kept beside it.",
  input: named.extend({
    backup: snapshotIdSchema.optional().describe("The backup to restore; by default the newest"),
    into: volumeNameSchema
      .optional()
      .describe(
        "The volume that gets the files; by default the same one, or else the new volume of its claim",
      ),
  }),
  output: operationViewSchema,
  right: VOLUME_RIGHT,
  changes: "configuration",
  effect: "destructive",
  errors: ["NOT_FOUND", "FAILED_PRECONDITION", "ABORTED"],
  http: { method: "POST", path: `${path}/{name}/restore`, status: 202 },
});

export const deleteVolumeBackups = procedure({
  name: "cluster-volumes.delete-backups",
  summary: "Delete all backups of a volume",
  input: named.extend({
    repository: ulidSchema.optional().describe("Deletes only the backups in this repository"),
  }),
  output: z.null(),
  right: { verb: "delete", resource: "clusters" },
  changes: "configuration",
  effect: "destructive",
  isUntimed: true,
  errors: ["NOT_FOUND", "UNAVAILABLE"],
  http: { method: "DELETE", path: `${path}/{name}/backups` },
});

export const findVolumeBackups = procedure({
  name: "cluster-volumes.find-backups",
  summary: "Find volumes' backups with the emergency kit, after their keeper was lost",
  input: z.strictObject({
    node: nodeIdSchema.describe("The node that has the backups' folder, or the target's credentials"),
    target: target.optional().describe("The id of the backup target to look in"),
    kitKey: z.string().min(1).max(4_096).optional().describe("The emergency kit's key"),
    password: passwordSchema
      .optional()
      .describe("Your password, instead of `kitKey`, if the mesh had no kit"),
  }),
  output: clusterVolumesSchema,
  right: VOLUME_RIGHT,
  changes: "configuration",
  // A password stays on the node that the user talks to.
  at: ({ node, password }) => (password === undefined ? node : undefined),
  idempotency: "none",
  isUntimed: true,
  errors: ["NOT_FOUND"],
  http: { method: "POST", path: `${path}/find` },
});
