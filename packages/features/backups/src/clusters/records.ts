import { defineCollection } from "@pi-controller/document";
import { k3sDatastoreSchema } from "@pi-controller/hosts/contract";
import { sha256Schema, timestampSchema, ulidSchema } from "@pi-controller/schema";
import * as z from "zod";
import { MAX_CLUSTER_FILE_BYTES, savedClusterIdSchema } from "../contract/cluster-backup.ts";
import { trialSchema } from "../contract/trial.ts";

export const clusterFileSchema = z.object({
  sha256: sha256Schema,
  // Bounded, because other nodes download this many bytes.
  bytes: z.int().positive().max(MAX_CLUSTER_FILE_BYTES),
  /** The age header in base64. It lets a key be checked without the file. */
  header: z.string().max(8_192),
});
export type ClusterFile = z.infer<typeof clusterFileSchema>;

/** A cluster backup: key `cluster-backups/<id>` in the document of the node that made it or received the upload. */
export const clusterBackupRecordSchema = z.object({
  id: ulidSchema,
  backup: ulidSchema.nullable(),
  cluster: savedClusterIdSchema,
  /** The cluster's record at the time of the backup; null for an upload. */
  record: z.record(z.string(), z.unknown()).nullable(),
  datastore: k3sDatastoreSchema.nullable(),
  madeAt: timestampSchema,
  file: clusterFileSchema.nullable(),
  recipient: z.string().max(200).nullable(),
  trial: trialSchema,
  objects: z.int().nonnegative().nullable(),
});
export type ClusterBackupRecord = z.infer<typeof clusterBackupRecordSchema>;
export const clusterBackupsCollection = defineCollection({
  name: "cluster-backups",
  backup: { omitted: "separate-backup" },
  schema: clusterBackupRecordSchema,
});
