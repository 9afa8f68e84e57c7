// A backup contains the app's secrets, so reading its files needs the right to deploy.
import { operationViewSchema } from "@pi-controller/operations/contract";
import { procedure } from "@pi-controller/procedures/contract";
import { downloadProcedure } from "@pi-controller/procedures/download";
import { nodeIdSchema, timestampSchema } from "@pi-controller/schema";
import * as z from "zod";
import { appPath, namedSchema } from "./named.ts";
import { snapshotIdSchema } from "./settings.ts";

export const BACKUP_PAGE_ENTRIES = 200;

export const backupPathSchema = z
  .string()
  .max(2_048)
  .refine(
    (path) => !path.includes("\0") && path.split("/").every((name) => !["", ".", ".."].includes(name)),
    "must be a path as the backup lists it, such as project/data/notes.txt",
  )
  .describe("A file or folder in the backup, such as project/data/notes.txt");

const inBackup = namedSchema.extend({
  backup: snapshotIdSchema.describe("The backup, as pictl apps backups NAME shows it"),
  path: backupPathSchema,
  node: nodeIdSchema.optional().describe("The node that opens the backup; by default the app's"),
});
const backupRoute = `${appPath}/backups/{backup}`;
const right = { verb: "create", resource: "apps" } as const;

const entrySchema = z.object({
  path: z.string(),
  kind: z.enum(["file", "folder", "link", "other"]),
  bytes: z.number().nullable(),
  modifiedAt: timestampSchema.nullable(),
});
export type BackupEntry = z.infer<typeof entrySchema>;

export const browseAppBackup = procedure({
  name: "apps.browse",
  summary: "List the files in a backup of an app",
  description: "Without a path, it lists the app's folder, volumes and other mounts.",
  input: inBackup.extend({
    path: backupPathSchema.optional().describe("The folder to list, such as project/data"),
    offset: z.int().nonnegative().default(0).describe("How many entries to skip"),
  }),
  output: z.object({
    items: z.array(entrySchema).max(BACKUP_PAGE_ENTRIES),
    nextOffset: z.int().nullable().describe("The offset of the next page; null on the last"),
  }),
  right,
  isUntimed: true,
  isSlow: true,
  errors: ["NOT_FOUND", "FAILED_PRECONDITION", "UNAVAILABLE"],
  http: { method: "GET", path: `${backupRoute}/files` },
});
export type BackupListing = z.infer<typeof browseAppBackup.output>;

export const downloadAppFile = downloadProcedure({
  name: "apps.download",
  summary: "Download a file from a backup of an app, or a folder as a tar archive",
  input: inBackup,
  right,
  http: { method: "GET", path: `${backupRoute}/content` },
  mediaType: "application/octet-stream",
});

export const restoreAppFile = procedure({
  name: "apps.restore-file",
  summary: "Restore one file or folder of an app from a backup",
  description:
    "The app is stopped meanwhile. Newer files stay, and a changed file is kept beside the restored one.",
  input: inBackup,
  output: operationViewSchema,
  right,
  changes: "state",
  effect: "destructive",
  errors: ["NOT_FOUND", "FAILED_PRECONDITION", "ABORTED"],
  http: { method: "POST", path: `${backupRoute}/restore`, status: 202 },
});
