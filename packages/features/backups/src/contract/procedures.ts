import { procedure } from "@pi-controller/procedures/contract";
import { downloadProcedure } from "@pi-controller/procedures/download";
import { defineResource, setting } from "@pi-controller/procedures/resource";
import { uploadProcedure } from "@pi-controller/procedures/upload";
import * as z from "zod";
import {
  backupIdInputSchema,
  backupListSchema,
  backupScheduleSchema,
  backupViewSchema,
  kitConfirmationSchema,
  kitCreationSchema,
  kitStatusSchema,
  passwordInputSchema,
  rekeyPlanSchema,
  rekeyRequestSchema,
  rekeyResultSchema,
  rekeyStatusSchema,
  replacementResultSchema,
  replacementSchema,
  restoreStatusSchema,
} from "./backup.ts";
import { clusterBackupViewSchema, MAX_CLUSTER_FILE_BYTES, savedClusterIdSchema } from "./cluster-backup.ts";
import { partRestoreResultSchema, partRestoreSchema } from "./part.ts";
import { targetAdditionResultSchema, targetAdditionSchema, targetRemovalSchema } from "./target.ts";

const backups = "/api/v2/backups";

export const listBackups = procedure({
  name: "backups.list",
  summary: "List backups, with their schedule and targets",
  description: "The revision is that of the schedule.",
  input: z.strictObject({}),
  output: backupListSchema,
  right: { verb: "list", resource: "backups" },
  effect: "read",
  isRevised: true,
  http: { method: "GET", path: backups },
});

export const createBackup = procedure({
  name: "backups.create",
  summary: "Back up the mesh now",
  description:
    "Returns as soon as the backup is stored. It is then tested by a restore into a temporary peer, and its `trial` field shows " +
    "the result.",
  input: z.strictObject({}),
  output: backupViewSchema,
  right: { verb: "create", resource: "backups" },
  changes: "state",
  effect: "write",
  isUntimed: true,
  http: { method: "POST", path: backups, status: 201 },
});

export const downloadBackup = procedure({
  name: "backups.download",
  summary: "Download a backup",
  description:
    "An ASCII-armored age file, which the emergency kit's key decrypts. Without a kit, an admin's password opens it.",
  input: backupIdInputSchema,
  output: z.string(),
  returns: "The file",
  right: { verb: "get", resource: "backups", name: "id" },
  effect: "read",
  isSecret: true,
  http: { method: "GET", path: `${backups}/{id}/file`, mediaType: "text/plain; charset=utf-8" },
});

export const createKit = procedure({
  name: "backups.create-kit",
  summary: "Create an emergency kit, whose key decrypts future backups and resets a forgotten password",
  description:
    "Returns a page to print. Its key is shown only once, and is not stored. Only after `backups.confirm-kit` does it " +
    "reset a password or replace a confirmed kit. " +
    "Earlier backups still need their earlier kit.",
  input: kitCreationSchema,
  output: z.string(),
  returns: "The kit, to be printed",
  right: { verb: "update", resource: "backups" },
  changes: "credentials",
  announcement: "created an emergency kit",
  effect: "write",
  isSecret: true,
  idempotency: "none",
  isUntimed: true,
  http: { method: "POST", path: "/api/v2/backup-kit", status: 201, mediaType: "text/plain; charset=utf-8" },
});

export const confirmKit = procedure({
  name: "backups.confirm-kit",
  summary: "Show that you have the emergency kit",
  description:
    "The key of a pending kit puts it into effect. The key of the current kit counts as the yearly check, and discards a pending one.",
  input: kitConfirmationSchema,
  output: kitStatusSchema,
  right: { verb: "update", resource: "backups" },
  changes: "credentials",
  announcement: null,
  effect: "write",
  idempotency: "none",
  isUntimed: true,
  http: { method: "POST", path: "/api/v2/backup-kit/confirm" },
});

export const backupSchedule = defineResource({
  ...setting({ verb: "list", resource: "backups" }, { verb: "update", resource: "backups" }),
  kind: "backup-schedule",
  noun: "backup schedule",
  page: "backups",
  spec: backupScheduleSchema,
  verbs: ["set", "history", "undo"],
  names: { set: "backups.schedule" },
  details: { set: { summary: "Set how often the mesh is backed up, and how many backups are kept" } },
});
export const scheduleBackups = backupSchedule.procedures.set;

export const replaceLostNode = procedure({
  name: "backups.replace-node",
  summary: "Give a node the name, devices, rules and settings of a lost node",
  description:
    "For a mesh that was restored from a backup. The list of backups names the candidates in `lostNodes`. A machine can replace only one of them. Rules, jobs and settings follow in the background: see `backups.restore-status`.",
  input: replacementSchema,
  output: replacementResultSchema,
  right: { verb: "update", resource: "backups" },
  changes: "configuration",
  effect: "write",
  http: { method: "POST", path: "/api/v2/lost-nodes/{lostNode}/replace" },
});

export const forgetLostNode = procedure({
  name: "backups.forget-node",
  summary: "Discard a lost node and its reservations",
  description: "Jobs that wait for its files start without them.",
  input: z.strictObject({ lostNode: replacementSchema.shape.lostNode }),
  output: z.null(),
  right: { verb: "delete", resource: "backups" },
  changes: "configuration",
  http: { method: "DELETE", path: "/api/v2/lost-nodes/{lostNode}" },
});

export const addBackupTarget = procedure({
  name: "backups.add-target",
  summary: "Add a backup target outside the mesh",
  description:
    "One node copies to a folder, an S3 bucket or an SSH server. For S3 and SSH, two more store the credentials, and " +
    "take over while it is down. The node first tests the " +
    "target with a file of 5 MB. For SSH without `hostKey`, it only reports the server's host key, for you to verify.",
  input: targetAdditionSchema,
  output: targetAdditionResultSchema,
  right: { verb: "update", resource: "backups" },
  changes: "configuration",
  effect: "write",
  errors: ["NOT_FOUND", "FAILED_PRECONDITION", "UNAVAILABLE"],
  meanings: { FAILED_PRECONDITION: "A new server needs an emergency kit" },
  isUntimed: true,
  http: { method: "POST", path: "/api/v2/nodes/{node}/backup-targets" },
});

export const removeBackupTarget = procedure({
  name: "backups.remove-target",
  summary: "Stop copying backups to a target",
  description: "Existing copies stay on the target.",
  input: targetRemovalSchema,
  output: z.null(),
  right: { verb: "delete", resource: "backups" },
  changes: "configuration",
  isUntimed: true,
  isRevised: true,
  http: { method: "DELETE", path: "/api/v2/nodes/{node}/backup-targets/{id}", mayBePending: true },
});

export const keepBackupTarget = procedure({
  name: "backups.keep-target",
  summary: "Cancel the pending removal of a backup target",
  input: targetRemovalSchema.omit({ allowPending: true }),
  output: z.null(),
  right: { verb: "delete", resource: "backups" },
  changes: "configuration",
  errors: ["NOT_FOUND", "FAILED_PRECONDITION"],
  effect: "write",
  http: { method: "POST", path: "/api/v2/nodes/{node}/backup-targets/{id}/keep" },
});

export const deleteBackup = procedure({
  name: "backups.delete",
  summary: "Delete a backup from all nodes and all backup targets",
  description:
    "Deleting a mesh backup also deletes its cluster backups; a cluster backup can be deleted alone by its own id. Nodes that " +
    "are down delete their copies when they return. Downloaded files are not affected.",
  input: backupIdInputSchema,
  output: z.null(),
  right: { verb: "delete", resource: "backups" },
  changes: "configuration",
  http: { method: "DELETE", path: `${backups}/{id}` },
});

export const downloadClusterBackup = downloadProcedure({
  name: "backups.download-cluster",
  summary: "Download a cluster backup",
  description: "An age file of up to 2 GB, which the emergency kit's key decrypts.",
  input: backupIdInputSchema,
  right: { verb: "get", resource: "backups", name: "id" },
  http: { method: "GET", path: "/api/v2/cluster-backups/{id}/file" },
  mediaType: "application/octet-stream",
});

export const uploadClusterBackup = uploadProcedure({
  name: "backups.upload-cluster",
  summary: "Upload a cluster backup",
  description:
    "For a mesh that was restored on new machines. The body is the file `pi-controller-…-CLUSTER.age` from a backup target. " +
    "`clusters.restore` decrypts it with the emergency kit's key.",
  input: z.strictObject({
    cluster: savedClusterIdSchema.describe("The cluster that was backed up"),
  }),
  output: clusterBackupViewSchema,
  right: { verb: "create", resource: "backups" },
  changes: "configuration",
  http: { method: "PUT", path: "/api/v2/cluster-backups/{cluster}", status: 201 },
  maxBytes: MAX_CLUSTER_FILE_BYTES,
});

export const restoreBackupPart = procedure({
  name: "backups.restore-part",
  summary: "Restore one part of a backup, such as users or node names",
  description:
    "Restores into the running mesh. Objects that were created since the backup are kept, and other parts are not affected. " +
    "With `dryRun`, only shows what would change.",
  input: partRestoreSchema,
  output: partRestoreResultSchema,
  right: { verb: "update", resource: "backups" },
  changes: "configuration",
  effect: "destructive",
  isUntimed: true,
  http: { method: "POST", path: `${backups}/{id}/restore-part` },
});

const restore = "/api/v2/restore";

export const getRestore = procedure({
  name: "backups.restore-status",
  summary: "Show what is left to do after the mesh was restored",
  input: z.strictObject({}),
  output: restoreStatusSchema,
  right: { verb: "list", resource: "backups" },
  effect: "read",
  errors: ["NOT_FOUND"],
  http: { method: "GET", path: restore },
});

export const continueRestore = procedure({
  name: "backups.continue-restore",
  summary: "Try the remaining steps of the mesh's restore again, in your name",
  description: "No finished step is repeated. Poll the restore while it is `running`.",
  input: passwordInputSchema.extend({
    kitKey: partRestoreSchema.shape.kitKey
      .optional()
      .describe("The key from the emergency kit, if the restore needs it again"),
  }),
  output: restoreStatusSchema,
  right: { verb: "update", resource: "backups" },
  changes: "credentials",
  announcement: "continued to restore the mesh",
  effect: "write",
  idempotency: "none",
  isUntimed: true,
  errors: ["NOT_FOUND", "ABORTED"],
  http: { method: "POST", path: `${restore}/continue`, status: 202 },
});

export const dismissRestore = procedure({
  name: "backups.dismiss-restore",
  summary: "Discard the list of what is left to do after the mesh was restored",
  description: "Objects that are not restored yet then exist only in earlier backups, which expire as usual.",
  input: z.strictObject({}),
  output: z.null(),
  right: { verb: "delete", resource: "backups" },
  changes: "configuration",
  errors: ["NOT_FOUND", "ABORTED"],
  http: { method: "DELETE", path: restore },
});

const rekeying = "/api/v2/keys/replacement";

export const planRekeying = procedure({
  name: "keys.plan",
  summary: "Show what replacing the mesh's keys would carry over and stop",
  description:
    "For admins. The node keeps the plan for an hour. Only what the mesh contained at that moment carries over.",
  input: z.strictObject({}),
  output: rekeyPlanSchema,
  right: { verb: "update", resource: "backups" },
  changes: "state",
  effect: "write",
  idempotency: "none",
  isUntimed: true,
  http: { method: "POST", path: `${rekeying}/plan` },
});

export const startRekeying = procedure({
  name: "keys.start",
  summary: "Replace all keys, passwords and tokens of the mesh, as planned",
  description:
    "This node founds a new mesh and restarts into it, and the chosen nodes follow by themselves. The kit and the passwords " +
    "are shown only once. Then log in on this node with the new password, and call `keys.finish`.",
  input: rekeyRequestSchema,
  output: rekeyResultSchema,
  right: { verb: "update", resource: "backups" },
  changes: "credentials",
  announcement: "began to replace the mesh's keys",
  effect: "destructive",
  idempotency: "none",
  isUntimed: true,
  http: { method: "POST", path: rekeying },
});

export const getRekeying = procedure({
  name: "keys.status",
  summary: "Show what is left to do after the keys were replaced",
  input: z.strictObject({}),
  output: rekeyStatusSchema,
  right: { verb: "list", resource: "backups" },
  effect: "read",
  http: { method: "GET", path: rekeying },
});

export const finishRekeying = procedure({
  name: "keys.finish",
  summary: "Restore rules, jobs and settings in your name after the keys were replaced",
  description: "It also certifies the nodes that have moved. Repeat it when a late node has joined.",
  input: passwordInputSchema,
  output: rekeyStatusSchema,
  right: { verb: "update", resource: "backups" },
  changes: "credentials",
  announcement: "finished replacing the mesh's keys",
  effect: "write",
  idempotency: "none",
  isUntimed: true,
  http: { method: "POST", path: `${rekeying}/finish` },
});

export const dismissRekeying = procedure({
  name: "keys.dismiss",
  summary: "Discard the list of what is left to do after the keys were replaced",
  description: "Objects that are not restored yet then exist only in the new mesh's first backup.",
  input: z.strictObject({}),
  output: z.null(),
  right: { verb: "delete", resource: "backups" },
  changes: "configuration",
  http: { method: "DELETE", path: rekeying },
});
