// What the API says about apps. Any text in here may come from a Compose file or a container, and must be shown as text.
import { nodeIdSchema, timestampSchema, ulidSchema } from "@pi-controller/schema";
import * as z from "zod";
import {
  appNameSchema,
  backupPolicySchema,
  mountUsesSchema,
  portSchema,
  snapshotIdSchema,
  webSchema,
} from "./settings.ts";

const text = z.string().max(1_024);
const bytes = z.int().nonnegative();

export const publishedPortSchema = z.object({
  address: text.describe("The node's address; empty for all"),
  published: portSchema.nullable().describe("Null if Docker chooses it"),
  target: portSchema,
  protocol: z.enum(["tcp", "udp", "sctp"]),
});
export type PublishedPort = z.infer<typeof publishedPortSchema>;

const plannedServiceSchema = z.object({
  name: text,
  change: z.enum(["add", "change", "keep", "remove"]),
  image: text,
  ports: z.array(publishedPortSchema),
  volumes: z.array(
    z.object({
      kind: z
        .enum(["volume", "folder", "host", "external"])
        .describe("A `folder` is below the app's own folder, and `host` is an absolute path"),
      source: text,
      target: text,
      isReadOnly: z.boolean(),
    }),
  ),
  devices: z.array(text),
  rootGrants: z.array(text).describe("What gives the service root on its node, such as Docker's socket"),
});

const dataProblemSchema = z.object({
  kind: z.enum(["disk", "vanished"]).describe("Whether the disk is missing, or the data on it"),
  message: text,
});
export type DataProblem = z.infer<typeof dataProblemSchema>;

export const appMountSchema = z.object({
  source: text.describe("As the Compose file names it; `.` is the rest of the app's folder"),
  kind: plannedServiceSchema.shape.volumes.element.shape.kind,
  path: text.nullable().describe("Its place on the node, with links resolved; null for a network volume"),
  disk: z
    .object({
      id: text.describe("The same for all mounts of one file system"),
      mountPoint: text,
      device: text,
      freeBytes: z.number(),
      totalBytes: z.number(),
    })
    .nullable(),
  bytes: bytes
    .nullable()
    .describe("Without the mounts inside it; null if it was not measured, or that took too long"),
  exists: z.boolean(),
  isEmpty: z.boolean(),
  isReadOnly: z.boolean(),
  users: z
    .array(z.object({ name: text, app: text.nullable(), isRunning: z.boolean(), isReadOnly: z.boolean() }))
    .describe("The other containers that mount it, by any name"),
  uses: mountUsesSchema.describe("When it is copied; empty if it is left alone"),
  isChosen: z.boolean().describe("Whether the owner has chosen the uses"),
  reason: text.nullable().describe("Why it lacks a use that the owner has not excluded"),
  problem: dataProblemSchema.nullable().describe("Why the app cannot run"),
});
export type AppMount = z.infer<typeof appMountSchema>;

export const nodePlanSchema = z.object({
  node: nodeIdSchema,
  services: z.array(plannedServiceSchema),
  mounts: z.array(appMountSchema).optional().describe("The app's data; absent if the node cannot list it"),
  refusals: z.array(
    z.object({
      cause: z.enum(["node", "file", "name", "port", "image", "architecture", "device", "memory", "disk"]),
      message: text,
    }),
  ),
  remarks: z.array(text),
});
export type NodePlan = z.infer<typeof nodePlanSchema>;

export const appPlanSchema = z.object({
  name: appNameSchema,
  isAccepted: z.boolean(),
  nodes: z.array(nodePlanSchema).describe("The chosen nodes; if the app fits nowhere, those that were tried"),
  web: webSchema.nullable(),
  urls: z.array(text),
  backup: backupPolicySchema.nullable(),
  needsPassword: z
    .boolean()
    .describe("Whether the app's name still needs a certificate from the mesh's authority"),
  remarks: z.array(text),
});
export type AppPlan = z.infer<typeof appPlanSchema>;

export const appStateSchema = z.enum([
  "pending",
  "starting",
  "running",
  "unhealthy",
  "crashing",
  "stopped",
  "unknown",
]);
export type AppState = z.infer<typeof appStateSchema>;

export const serviceStatusSchema = z.object({
  name: text,
  image: text,
  state: z.enum(["created", "running", "restarting", "paused", "exited", "missing"]),
  health: z.enum(["none", "starting", "healthy", "unhealthy"]),
  exitCode: z.int().nullable(),
  ports: z.array(publishedPortSchema).max(256),
  hasNewerImage: z.boolean(),
  hasFailedUpdate: z.boolean().optional().describe("Whether an update to that newer image was rolled back"),
});

export const keptDataSchema = z.object({
  id: ulidSchema,
  app: appNameSchema,
  reason: z
    .enum(["update", "rollback", "undo", "move", "restore", "relocation", "delete"])
    .describe(
      "`relocation` means that the app went to another node, by a move, a restore or a change of labels",
    ),
  at: timestampSchema,
  bytes: bytes
    .nullable()
    .describe("Null for the data of a deleted or relocated app, which stays in its volumes"),
});

export const appBackupSchema = z.object({
  id: snapshotIdSchema,
  repository: ulidSchema,
  node: nodeIdSchema.describe("The node whose data it has"),
  formerName: z.string().max(64).optional().describe("That node's name, if it is no longer in the mesh"),
  revision: z.int(),
  at: timestampSchema,
  bytes,
  testedAt: timestampSchema.nullable().describe("When a trial restore last succeeded"),
  lastGood: snapshotIdSchema
    .optional()
    .describe("Set on the newest backup if data has vanished: the last backup that has it"),
});

export const appSummarySchema = z.object({
  /** Unique in the mesh. */
  name: text,
  /** Whether it is a Compose app on nodes, or runs in clusters. */
  kind: z.enum(["compose", "cluster"]),
  /** Sums up all its instances. */
  state: appStateSchema,
  /** Why it is not healthy. */
  problem: text.nullable(),
  /** The ids of the nodes that run a Compose app. */
  nodes: z.array(nodeIdSchema),
  /** The clusters that run a cluster app. */
  clusters: z.array(text),
  /** Where a browser reaches it. */
  urls: z.array(text),
  /** Whether an update would bring a newer image. */
  hasNewerImage: z.boolean(),
  /** When its latest backup was made. */
  backedUpAt: timestampSchema.nullable(),
});
export type AppSummary = z.infer<typeof appSummarySchema>;

const usage = {
  restarts: z.int().nullable(),
  cpuPercent: z.number().nullable().describe("100 is one core; null if the node does not answer"),
  memoryBytes: bytes.nullable(),
};

export const backupRiskSchema = z.object({
  kind: z.enum(["vanished", "kit", "disk", "left-out", "room"]),
  message: text,
});
export type BackupRisk = z.infer<typeof backupRiskSchema>;

/** A Compose app, with the health of its services on each node. */
export const appViewSchema = appSummarySchema.extend({
  backupRisks: z
    .array(backupRiskSchema)
    .optional()
    .describe("Why the backups might not bring the app's data back"),
  /** Rises with each change. */
  revision: z.int(),
  /** The selector of an app that runs on every node with certain labels. */
  labels: text.nullable(),
  /** The service that browsers reach under the app's name. */
  web: webSchema.nullable(),
  isCertified: z.boolean().describe("Whether NAME.local has a certificate from the mesh's authority"),
  /** Where and how often its data is backed up. */
  backup: backupPolicySchema.nullable(),
  operation: ulidSchema.nullable().describe("The operation that is changing the app"),
  /** The app on each of its nodes. */
  instances: z.array(
    z.object({
      node: nodeIdSchema,
      state: appStateSchema,
      problem: text.nullable(),
      deployment: z
        .enum(["applied", "pending", "failed"])
        .optional()
        .describe("For an app with labels: whether the node has the current revision"),
      services: z.array(serviceStatusSchema.extend(usage)),
      undoDataAt: timestampSchema.optional().describe("When the data that an undo returns to was saved"),
    }),
  ),
});
export type AppView = z.infer<typeof appViewSchema>;

export const appNodeSchema = z.object({
  node: nodeIdSchema,
  isAllowed: z.boolean().describe("Whether the node's owner allows apps"),
  problem: text.nullable().describe("Why it cannot run apps, and what to do"),
  versions: z.record(z.enum(["docker", "compose", "caddy", "restic"]), text.nullable()),
  otherContainers: z
    .array(
      z.object({
        name: text,
        image: text,
        state: text,
        ports: z.array(publishedPortSchema),
        project: text.nullish().describe("Its Compose project, which can be adopted"),
      }),
    )
    .describe("Containers that belong to no app, and are never touched"),
  keptData: z.array(keptDataSchema),
});
export type AppNode = z.infer<typeof appNodeSchema>;

export const appLogLineSchema = z.object({
  at: timestampSchema,
  node: nodeIdSchema,
  service: text,
  stream: z.enum(["stdout", "stderr"]),
  text: z.string().max(8_192),
});
export type AppLogLine = z.infer<typeof appLogLineSchema>;
