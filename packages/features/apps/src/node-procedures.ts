// What the node that takes a request asks the app's nodes, on the user's behalf. None has a route.
import { procedure } from "@pi-controller/procedures";
import { nodeIdSchema, timestampSchema, ulidSchema } from "@pi-controller/schema";
import * as z from "zod";
import { bundleSchema } from "./bundle.ts";
import {
  acceptAppLoss,
  appFilesSchema,
  appLogLineSchema,
  appMountSchema,
  appNameSchema,
  appViewSchema,
  backupPathSchema,
  browseAppBackup,
  getAppFiles,
  listAppVariables,
  nodePlanSchema,
  portSchema,
  projectNameSchema,
  projectSchema,
  serviceNameSchema,
  snapshotIdSchema,
  webSchema,
} from "./contract/index.ts";
import { appRecordSchema, repositoryReportSchema } from "./records.ts";

const onNode = z.strictObject({ node: nodeIdSchema, name: appNameSchema });
const at = ({ node }: { readonly node: string }): string => node;
const deploy = { verb: "create", resource: "apps" } as const;
const slowRead = { effect: "read", isUntimed: true, isSlow: true, at } as const;
const part = { isPart: true, idempotency: "none", isUntimed: true, at } as const;

export const checkReadiness = procedure({
  name: "apps.check-readiness",
  summary: "Say why this node cannot run apps, if it cannot",
  input: onNode.pick({ node: true }),
  output: z.object({ problem: z.string().nullable() }),
  right: deploy,
  ...slowRead,
});

export const planHere = procedure({
  name: "apps.plan-here",
  summary: "Plan an app on this node",
  input: onNode.extend({
    ...projectSchema.shape,
    files: appFilesSchema,
    web: webSchema.nullish(),
    isDeployed: z.boolean().optional(),
    adopt: projectNameSchema.optional(),
  }),
  output: z.object({
    plan: nodePlanSchema,
    web: webSchema.nullable(),
    proxyPort: portSchema.nullable(),
  }),
  right: deploy,
  ...slowRead,
});

export const readProjectHere = procedure({
  name: "apps.read-project",
  summary: "Return the files of a Compose project on this node, with its secrets",
  input: onNode.extend({ project: projectNameSchema }),
  output: z.object({ composeFiles: projectSchema.shape.composeFiles, files: appFilesSchema }),
  right: deploy,
  ...slowRead,
});

export const readRevision = procedure({
  name: "apps.read-revision",
  summary: "Return the revision of an app that this node has, with its secrets",
  input: onNode,
  output: z.object({ record: appRecordSchema, bundle: bundleSchema }),
  right: deploy,
  ...slowRead,
});

export const readPreviousBundle = procedure({
  name: "apps.read-previous-bundle",
  summary: "Return the files that an undo of an app returns to on this node, with their secrets",
  input: onNode,
  output: z.object({ bundle: bundleSchema.nullable() }),
  right: deploy,
  ...slowRead,
});

export const readUndoDate = procedure({
  name: "apps.read-undo-date",
  summary: "Say when the data that an undo of an app returns to was saved on this node",
  input: onNode,
  output: z.object({ savedAt: timestampSchema.optional() }),
  right: deploy,
  ...slowRead,
});

export const readVariablesHere = procedure({
  name: "apps.read-variables",
  summary: "Return the names of an app's variables on this node",
  input: onNode,
  output: listAppVariables.output,
  right: deploy,
  effect: "read",
  at,
});

export const readFilesHere = procedure({
  name: "apps.read-files",
  summary: "Return an app's files on this node, except those with secrets",
  input: onNode,
  output: getAppFiles.output,
  right: { verb: "get", resource: "app-contents", name: "name" },
  at,
});

export const readInstance = procedure({
  name: "apps.read-instance",
  summary: "Measure an app's services on this node",
  input: onNode,
  output: appViewSchema.shape.instances.element,
  right: { verb: "get", resource: "apps", name: "name" },
  at,
});

export const readMountsHere = procedure({
  name: "apps.read-mounts",
  summary: "Measure an app's mounts on this node",
  input: onNode,
  output: z.object({
    items: z.array(appMountSchema),
    /** Whether the peer's own disk refuses writes for lack of space. */
    isDiskFull: z.boolean(),
  }),
  right: { verb: "get", resource: "app-contents", name: "name" },
  ...slowRead,
});

export const allowDeparture = procedure({
  name: "apps.allow-departure",
  summary: "Let another node take an app from this one, whose disk is too full to store the move",
  input: onNode.extend({ handOver: appRecordSchema, fallback: appRecordSchema }),
  output: z.null(),
  right: deploy,
  ...part,
});

export const acceptLossHere = procedure({
  name: "apps.accept-loss-here",
  summary: "Let an app run on this node without its missing disk or data",
  input: onNode,
  output: acceptAppLoss.output,
  right: { verb: "delete", resource: "apps", name: "name" },
  ...part,
});

export const readLogsHere = procedure({
  name: "apps.read-logs",
  summary: "Read an app's logs on this node",
  input: onNode.extend({
    service: serviceNameSchema.optional(),
    since: timestampSchema.optional(),
    after: timestampSchema.optional(),
    limit: z.int().min(1).max(1_000),
  }),
  // `last` is the `after` of the next call.
  output: z.object({ items: z.array(appLogLineSchema), last: timestampSchema.nullable() }),
  right: { verb: "get", resource: "app-contents", name: "name" },
  at,
});

export const checkImagesHere = procedure({
  name: "apps.check-images",
  summary: "Look for newer images of an app on this node",
  input: onNode,
  output: z.object({ hasNewer: z.boolean(), problem: z.string().max(1_024).nullable() }),
  right: deploy,
  ...slowRead,
});

export const restartHere = procedure({
  name: "apps.restart-here",
  summary: "Restart an app on this node",
  input: onNode.extend({ service: serviceNameSchema.optional() }),
  output: z.null(),
  right: { verb: "update", resource: "apps", name: "name" },
  ...part,
});

export const reachState = procedure({
  name: "apps.reach-state",
  summary: "Start or stop an app on this node, and confirm the result",
  input: onNode.extend({
    state: z.enum(["running", "stopped"]),
    /** The version of the record with that state; null if a full disk could not store it. */
    version: z.int().nullable(),
    /** Whether the record had that state before this request. */
    isRepeated: z.boolean(),
    /** The only service whose health counts. */
    service: serviceNameSchema.optional(),
    /** The same in each poll, because a start can take longer than a call between nodes may. */
    request: ulidSchema,
  }),
  output: z.object({ isDone: z.boolean() }),
  right: { verb: "update", resource: "apps", name: "name" },
  ...part,
});

export const readNetworkUsers = procedure({
  name: "apps.read-network-users",
  summary: "List the other containers in an app's networks on this node",
  input: onNode,
  output: z.object({
    items: z.array(
      z.object({ app: appNameSchema.nullable(), name: z.string().max(256), network: z.string().max(256) }),
    ),
  }),
  right: { verb: "list", resource: "apps" },
  ...slowRead,
});

export const measureBackupSpace = procedure({
  name: "apps.backup-space",
  summary: "Report this node's free space for apps' backups",
  input: z.strictObject({ node: nodeIdSchema }),
  output: z.object({ freeBytes: z.number() }),
  right: deploy,
  effect: "read",
  at,
});

export const findBackupDisk = procedure({
  name: "apps.backup-disk",
  summary: "Return the disk that holds one of this node's backup targets",
  input: z.strictObject({ node: nodeIdSchema, target: z.string().max(64) }),
  output: z.object({ mountPoint: z.string(), device: z.string() }).nullable(),
  right: deploy,
  effect: "read",
  at,
});

export const adoptSavedBackups = procedure({
  name: "apps.adopt-saved-backups",
  summary: "Take over an app's repository in a target, with its saved password",
  input: onNode.extend({
    target: repositoryReportSchema.shape.target.unwrap(),
    repository: repositoryReportSchema.shape.id,
    password: z.string().max(256),
  }),
  output: repositoryReportSchema,
  right: deploy,
  ...part,
});

export const adoptBackups = procedure({
  name: "apps.adopt-backups",
  summary: "Find an app's backups with the emergency kit's key",
  input: onNode.extend({ target: repositoryReportSchema.shape.target, key: z.string().max(4_096) }),
  output: z.object({
    repositories: z.array(repositoryReportSchema.extend({ record: appRecordSchema.nullable() })),
  }),
  right: deploy,
  ...part,
});

/** Loans and offers are parsed where they are used, so that idle nodes do not load their schemas. */
const lentBackup = onNode.extend({
  keeper: nodeIdSchema,
  loan: z.unknown(),
  snapshot: snapshotIdSchema,
  path: backupPathSchema,
});

export const lendRepository = procedure({
  name: "apps.lend-repository",
  summary: "Open a repository that this node keeps, for reading",
  input: onNode.extend({ repository: ulidSchema }),
  output: z.object({ loan: z.unknown() }),
  right: deploy,
  ...slowRead,
});

export const browseHere = procedure({
  name: "apps.browse-here",
  summary: "List files in a backup with this node's restic",
  input: lentBackup.extend({ path: backupPathSchema.optional(), offset: z.int().nonnegative() }),
  output: browseAppBackup.output,
  right: deploy,
  ...slowRead,
});

export const offerBackupFile = procedure({
  name: "apps.offer-file",
  summary: "Offer a file in a backup at this node's transfer port",
  input: lentBackup,
  output: z.object({ offer: z.unknown() }),
  right: deploy,
  ...slowRead,
});

export const deleteRepository = procedure({
  name: "apps.delete-repository",
  summary: "Delete a repository that this node keeps",
  input: onNode.extend({ repository: ulidSchema }),
  output: z.null(),
  right: { verb: "delete", resource: "apps", name: "name" },
  ...part,
});
