// Jobs' directories in backups. They may contain secrets, so each node encrypts its own, with a key that it seals to the emergency kit.
import { defineCollection } from "@pi-controller/document";
import type { FeatureContext } from "@pi-controller/feature";
import type { BackupPart, PartRestoreRequest } from "@pi-controller/feature/backup";
import { sealedDataSchema } from "@pi-controller/feature/secrets";
import { peerMethod } from "@pi-controller/mesh";
import { procedure } from "@pi-controller/procedures/contract";
import { type NodeId, nodeIdSchema, sha256Schema } from "@pi-controller/schema";
import * as z from "zod";
import { MAX_SAVED_DIRECTORIES_BYTES, MAX_SAVED_DIRECTORY_BYTES } from "../contract/file-limits.ts";
import { jobNameSchema } from "../contract/spec.ts";
import { directoryKeySchema } from "../runner/run-spec.ts";

/** In a node's own document, by the directory's key. It names the directories that have files, even while their node is down. */
export const usedDirectoriesCollection = defineCollection({
  name: "job-directories",
  backup: { part: "job-directories" },
  schema: z.object({
    job: jobNameSchema,
    /** Of several nodes' copies, a job that may run anywhere uses the one with the highest rank. 0 if left out. */
    rank: z.int().nonnegative().optional(),
  }),
});

export const savedDirectorySchema = z.object({
  job: jobNameSchema,
  nodeName: z.string(),
  /** Only this has the node's id, by which the last backup with that node's files is kept from expiring. */
  files: z.object({ node: nodeIdSchema, key: directoryKeySchema, archive: sealedDataSchema }).optional(),
  /** Without this and `files`, the directory could not be read. */
  isTooLarge: z.boolean().optional(),
});
export type SavedDirectory = z.infer<typeof savedDirectorySchema>;

/** Asks a node for the keys of its directories that have files. */
export const usedMethod = peerMethod({
  name: "jobs.used-directories",
  input: z.object({}),
  output: z.array(directoryKeySchema),
  maxResponseBytes: 64 * 1024,
});

/** Asks a node for a directory's encrypted archive. The answer is null if that is too large. */
export const archiveMethod = peerMethod({
  name: "jobs.directory-archive",
  input: z.object({ key: directoryKeySchema }),
  output: sealedDataSchema.nullable(),
  maxRequestBytes: 256,
  maxResponseBytes: 2 * MAX_SAVED_DIRECTORY_BYTES,
});

/** An archive is larger than a call may be, so it is sent in pieces. */
export const restoreAtNode = procedure({
  name: "node-job-directories.restore",
  summary: "Restore one of this node's job directories from a backup",
  input: z.strictObject({
    node: nodeIdSchema,
    key: directoryKeySchema,
    offset: z.int().min(0).max(MAX_SAVED_DIRECTORY_BYTES),
    piece: z.base64(),
    /** Of the whole archive. Only the last piece has it. */
    sha256: sha256Schema.optional(),
  }),
  output: z.null(),
  right: { verb: "update", resource: "job-directories" },
  effect: "write",
  idempotency: "none",
  isUntimed: true,
  at: ({ node }) => node,
});

const LIMITS = `${MAX_SAVED_DIRECTORY_BYTES / 1024 ** 2} MiB each and ${MAX_SAVED_DIRECTORIES_BYTES / 1024 ** 2} MiB in all, compressed`;

/** The part, without the members that load code. */
export function directoriesBackupPart({
  documents,
  nodes,
}: Pick<FeatureContext, "documents" | "nodes">): Omit<BackupPart<SavedDirectory[]>, "save"> {
  return {
    name: "job-directories",
    description: `The files in jobs' directories, up to ${LIMITS}`,
    stepTitle: "Restore the files of",
    schema: z.array(savedDirectorySchema),
    // A node's document is dropped when the node is revoked.
    ofNode: ({ id, name }, earlier = []) =>
      nodes.all().includes(id) ? publishedDirectories(documents, id, name) : earlier,
    remarks: remarksOn,
  };
}

/** The directories that a node has said it uses, without their files. */
export function publishedDirectories(
  documents: FeatureContext["documents"],
  node: NodeId,
  nodeName: string,
): SavedDirectory[] {
  const used = documents.node(node).collection(usedDirectoriesCollection).all();
  return used.map(({ job }) => ({ job, nodeName }));
}

/** The name by which users choose it for a partial restore. */
export function nameOf({ job, nodeName }: SavedDirectory): string {
  return `${nodeName}:${job}`;
}

export function whyUnsaved({ isTooLarge }: SavedDirectory): string {
  return isTooLarge === true
    ? `Backups hold jobs' directories only up to ${LIMITS}`
    : "Some jobs' directories could not be read for this backup";
}

function remarksOn(saved: readonly SavedDirectory[], { occasion }: PartRestoreRequest): string[] {
  const namesOf = (some: readonly SavedDirectory[]) => [...new Set(some.map(nameOf))];
  if (occasion === "replacement" && saved.length > 0)
    return [
      `Only backups have the files in jobs' directories. To bring them back from the last one that was made while ${saved[0]?.nodeName} was running: pictl backups restore-part ID job-directories --names ${namesOf(saved).join(",")}`,
    ];
  const unsaved = saved.filter(({ files }) => occasion === "restore" && files === undefined);
  return [...Map.groupBy(unsaved, whyUnsaved)].map(
    ([reason, some]) => `${reason}, so these jobs start without their files: ${namesOf(some).join(", ")}.`,
  );
}
