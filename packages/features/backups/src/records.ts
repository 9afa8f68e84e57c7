import { defineCollection, type ReadonlyDocument } from "@pi-controller/document";
import { type SavedNode, savedNodeSchema } from "@pi-controller/feature/backup";
import {
  type NodeId,
  nodeIdSchema,
  recoveryStepSchema,
  sha256Schema,
  timestampSchema,
  ulidSchema,
} from "@pi-controller/schema";
import type { TrustView } from "@pi-controller/trust";
import * as z from "zod";
import { savedClusterIdSchema } from "./contract/cluster-backup.ts";
import {
  backupScheduleSchema,
  backupSummarySchema,
  lostNodeSchema,
  type RestoreStatus,
  restoreStatusSchema,
  targetViewSchema,
  trialSchema,
} from "./contract/index.ts";
import { MAX_BACKUP_CHARACTERS } from "./format/backup-file.ts";
import { isSigned } from "./kit/records.ts";
import { emptyIfAbsent } from "./migrations/added-lists.ts";

/** The key in collections of the mesh document that hold a single record. */
export const MESH = "mesh";

/** The unsigned schedule of an earlier release; see `Schedule`. */
export const scheduleCollection = defineCollection({
  name: "backup-schedule",
  backup: { part: "backups" },
  schema: backupScheduleSchema,
});

/** A backup: key `backups/<id>` of the document of the node that made it. */
export const backupRecordSchema = z.object({
  id: ulidSchema,
  madeAt: timestampSchema,
  by: z.string().max(64).nullable(),
  // Bounded, because other nodes download this many bytes.
  bytes: z.int().positive().max(MAX_BACKUP_CHARACTERS),
  sha256: sha256Schema,
  /** See `Sealing.recipient`. */
  recipient: z.string().max(200),
  /** The `accessDigest` just before it was made. */
  access: sha256Schema.exactOptional(),
  /** Only if it was made for a change of access: how many such backups in a row it completes. */
  streak: z.int().positive().exactOptional(),
  summary: backupSummarySchema,
  /** By the name of each saved part, the nodes that it has data of, as indexes into `summary.nodes`. Absent for the backup that the mesh was restored from. */
  parts: z.record(z.string(), z.array(z.int().nonnegative())).exactOptional(),
  trial: trialSchema,
});
export type BackupRecord = z.infer<typeof backupRecordSchema>;
export const backupsCollection = defineCollection({
  name: "backups",
  backup: { omitted: "derived" },
  schema: backupRecordSchema,
});

/** Limited by the size of a record. */
export const MAX_FORMER_NODES = 1_000;
/** The backup that this mesh was restored from, written when the restore is complete: key `mesh` of the mesh document. */
export const restorationSchema = z.object({
  meshName: z.string().max(64),
  madeAt: timestampSchema,
  /** The nodes of the original mesh, whose signatures stay valid. */
  nodes: emptyIfAbsent(z.array(nodeIdSchema).max(MAX_FORMER_NODES)),
  /** Parts of the backup that the restoring peer could not read. */
  skippedParts: z.array(z.string()).exactOptional(),
  /** Set if a card of the original mesh was stolen. */
  isAfterTheft: z.literal(true).exactOptional(),
  /** The name of the node that began to replace the keys, until an admin dismisses what is left to do. */
  rekeyingNode: z.string().max(64).exactOptional(),
});
export const restorationCollection = defineCollection({
  name: "restoration",
  backup: { omitted: "transient" },
  schema: restorationSchema,
});

/** The backup that a restore reads. The authority signs this, because an admin signs the rules and jobs in that backup unseen. */
export const signedSourceSchema = z.object({
  sha256: sha256Schema,
  stolen: z.boolean(),
  signature: z.string().max(200),
});
const restoreProgressSchema = restoreStatusSchema.pick({ remarks: true }).extend({
  source: signedSourceSchema,
  /** The node that is working on the steps. */
  coordinator: nodeIdSchema.nullable(),
});
export type RestoreProgress = z.infer<typeof restoreProgressSchema>;
/** What is left of a restore, until an admin dismisses it: key `mesh` of the mesh document. */
export const restoreProgressCollection = defineCollection({
  name: "restore-progress",
  backup: { part: "unrestored" },
  schema: restoreProgressSchema,
});

/** The steps that are not done yet, by the hash of their id. One record could not hold those of a large mesh. */
export const restoreStepsCollection = defineCollection({
  name: "restore-steps",
  backup: { part: "unrestored" },
  schema: recoveryStepSchema,
});

/** @returns undefined unless a restore has steps left */
export function unfinishedRestore(
  mesh: ReadonlyDocument,
): (RestoreProgress & Pick<RestoreStatus, "remaining">) | undefined {
  const progress = mesh.collection(restoreProgressCollection).get(MESH);
  const remaining = mesh
    .collection(restoreStepsCollection)
    .all()
    .toSorted((one, other) => (one.id < other.id ? -1 : 1));
  return progress === undefined || remaining.length === 0 ? undefined : { ...progress, remaining };
}

/**
 * The names of a part's objects that a restore has still to bring back, from its own backup or an earlier one in it. An object
 * named `NODE:NAME` does not count once its node is forgotten, because no machine will get it.
 */
export function unrestoredNames(
  mesh: ReadonlyDocument,
  part: string,
  hasSuccessor: (lostNode: string) => boolean,
): string[] {
  const isForgotten = (node: string | undefined): boolean =>
    node !== undefined &&
    !hasSuccessor(node) &&
    mesh
      .collection(lostNodesCollection)
      .all()
      .every(({ name }) => name !== node);
  return (unfinishedRestore(mesh)?.remaining ?? [])
    .flatMap(({ id }) => {
      const own = id.replace(/^(?:earlier-)+/, "");
      return own.startsWith(`${part}/`) ? [own.slice(part.length + 1)] : [];
    })
    .filter((name) => !isForgotten(/^([^:]+):/.exec(name)?.[1]));
}

/** The authority signs this, because a machine takes over the node's name, labels and file unseen, and drives its outputs. */
export const lostNodeRecordSchema = savedNodeSchema.extend({
  ...lostNodeSchema.pick({ devices: true, reservations: true }).shape,
  /** See `lost-files.ts`. */
  file: z.object({ sha256: sha256Schema, bytes: z.int().positive() }),
  signature: z.string().max(200),
});
export type LostNodeRecord = z.infer<typeof lostNodeRecordSchema>;
/** It has no file if it comes from `migrations/lost-nodes.ts`. */
export type ListedNode = Omit<LostNodeRecord, "file" | "signature"> & Partial<Pick<LostNodeRecord, "file">>;
/** The original mesh's nodes by their ids, until machines replace them. Any member can write here, so act only on `LostNodes.all`. */
export const lostNodesCollection = defineCollection({
  name: "lost-nodes",
  backup: { part: "machines" },
  schema: lostNodeRecordSchema.or(savedNodeSchema),
});

/** A copy of a record under another key does not count. */
export function listedLostNodes(mesh: ReadonlyDocument): (LostNodeRecord | SavedNode)[] {
  const records = mesh.collection(lostNodesCollection);
  return [...new Set(records.all().map(({ id }) => id))].flatMap((id) => {
    const record = records.get(id);
    return record?.id === id ? [record] : [];
  });
}

export function signedLostNodes(
  mesh: ReadonlyDocument,
  trust: { readonly view: Pick<TrustView, "authority"> },
): LostNodeRecord[] {
  return listedLostNodes(mesh)
    .filter((record) => "signature" in record)
    .filter((record) => isSigned("lost node", record, trust.view.authority));
}

/**
 * In a successor's own document, by the lost node's id: the objects that it has yet to take over. The record stays, so that neither
 * another attempt nor a member that lists the node again brings back what a user has deleted since.
 */
export const takeoversCollection = defineCollection({
  name: "takeovers",
  backup: { omitted: "transient" },
  schema: z.object({ open: z.array(z.string()) }),
});

/** The nodes of the mesh that this one was restored from. While keys are being replaced, those may still be moving over. */
export function formerMeshNodes(mesh: ReadonlyDocument): readonly NodeId[] {
  const { nodes = [], rekeyingNode } = mesh.collection(restorationCollection).get(MESH) ?? {};
  return rekeyingNode === undefined ? nodes : [];
}

/** Whether the restore may still bring back devices or rules of one of the `formerMeshNodes`. */
export function isBeingRestored(mesh: ReadonlyDocument, node: NodeId): boolean {
  return (
    mesh.collection(lostNodesCollection).get(node) !== undefined || unfinishedRestore(mesh) !== undefined
  );
}

/** Twice the highest `keep`, with room for the backups that stay for other reasons. */
export const MAX_COPIES = 400;
export const MAX_CLUSTER_COPIES = 2_000;
const copiesSchema = z.object({
  /** The ids of backups of the mesh. */
  copies: z.array(ulidSchema).max(MAX_COPIES),
  /** The files with the data of clusters. */
  clusterCopies: emptyIfAbsent(
    z
      .array(z.object({ id: ulidSchema, backup: ulidSchema, cluster: savedClusterIdSchema }))
      .max(MAX_CLUSTER_COPIES),
  ),
});

/** A backup target and the copies on it, without credentials: key `backup-targets/<id>` of the copying node's document. */
export const targetRecordSchema = z.object({
  ...targetViewSchema.omit({ node: true, nodeName: true, standbyNames: true, pending: true, copies: true })
    .shape,
  ...copiesSchema.shape,
  /** Identifies a server's credentials. */
  secretDigest: sha256Schema.exactOptional(),
  /** The other nodes that have a server's credentials. */
  standbys: z.array(nodeIdSchema).max(1_024).exactOptional(),
  /** Where a folder's drive is mounted. Nothing is written unless a drive is mounted there. */
  mountPoint: z.string().max(4_096).exactOptional(),
  /** Copies that have vanished from a folder. If their drive comes back, they are counted and expire as usual. */
  lost: copiesSchema.exactOptional(),
  /** Set until a restored target has been searched for the copies that it already has. */
  isRestored: z.literal(true).exactOptional(),
  /** Why a bucket first kept the versions of a deleted file. It stays until the target is added again. */
  versionsKept: z.string().max(4_096).exactOptional(),
});
export type TargetRecord = z.infer<typeof targetRecordSchema>;
export const targetsCollection = defineCollection({
  name: "backup-targets",
  backup: { part: "backup-targets" },
  schema: targetRecordSchema,
});
