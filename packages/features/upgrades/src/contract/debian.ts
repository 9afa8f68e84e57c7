import { operationViewSchema } from "@pi-controller/operations/contract";
import { procedure } from "@pi-controller/procedures/contract";
import { defineResource, setting } from "@pi-controller/procedures/resource";
import {
  nodeIdSchema,
  orEndOfDay,
  passwordSchema,
  standardTimeOfDay,
  timestampSchema,
  timeZoneSchema,
} from "@pi-controller/schema";
import * as z from "zod";
import { batchSizeSchema, failureCountSchema } from "./rollout.ts";

export const pendingUpdateSchema = z.object({
  name: z.string(),
  /** Null for a new package that an update needs. */
  from: z.string().nullable(),
  to: z.string(),
  /** Whether it comes from a security suite. Raspberry Pi's own archive has none, so its kernel never counts. */
  isSecurity: z.boolean(),
});
export type PendingUpdate = z.infer<typeof pendingUpdateSchema>;

/** A node's packages, compared with the package lists of its last check. */
export const packageReportSchema = z.object({
  pending: z.array(pendingUpdateSchema),
  /** Packages with an update that is not installed: they are on hold, or it would remove another package. */
  keptBack: z.array(z.string()),
  /** Packages whose installation has failed or was interrupted. */
  unfinished: z.array(z.string()),
  /** Why the node needs a restart; empty if it needs none. */
  restartReasons: z.array(z.string()),
});
export type PackageReport = z.infer<typeof packageReportSchema>;

export const updateTaskKinds = ["check", "download", "install"] as const;
export type UpdateTaskKind = (typeof updateTaskKinds)[number];

/** What a node tells the others about its updates. The numbers count the packages of its `PackageReport`. */
export const updateSummarySchema = z.object({
  /** When it last loaded its package lists; null if it never has. */
  checkedAt: timestampSchema.nullable(),
  /** When its last check, download or installation ended, even if it failed. */
  endedAt: timestampSchema.nullable(),
  pending: z.int().nonnegative(),
  security: z.int().nonnegative(),
  keptBack: z.int().nonnegative(),
  unfinished: z.int().nonnegative(),
  /** Null if it needs no restart. */
  restartReason: z.string().max(500).nullable(),
  /** The task that is running on the node. */
  activity: z.enum(updateTaskKinds).nullable(),
  /** Why its last check, download or installation failed, and how to repair it. */
  problem: z.object({ message: z.string().max(1_000), advice: z.string().max(1_000) }).nullable(),
  /** Why its last download or installation failed. Unlike `problem`, it outlasts a check that still finds updates. */
  updateFailure: z.string().max(1_000).optional(),
});
export type UpdateSummary = z.infer<typeof updateSummarySchema>;

export const nodeUpdatesViewSchema = updateSummarySchema.extend({
  id: nodeIdSchema,
  name: z.string(),
  isAlive: z.boolean(),
  /** Why the mesh cannot update this node, with advice; null if it can. */
  obstacle: z.string().nullable(),
  /** Whether the node's machine is simulated: its updates are examples, and nothing is installed. */
  simulated: z.boolean(),
  /** Whether the weekly window will update this node. Only in the list of all nodes. */
  isScheduled: z.boolean().optional(),
});
export type NodeUpdatesView = z.infer<typeof nodeUpdatesViewSchema>;

export const windowDays = ["mon", "tue", "wed", "thu", "fri", "sat", "sun"] as const;
export type WindowDay = (typeof windowDays)[number];

const labelsSchema = z.string().min(1).max(1_024);
const restartSchema = z.boolean().default(false).describe("Restart each node that needs it after its update");
const maxFailuresSchema = failureCountSchema.describe(
  "How many nodes may fail before the rest is stopped, if none is in a cluster (default: 0)",
);

export const updateWindowSchema = z.object({
  days: z.array(z.enum(windowDays)).min(1).max(7).describe("The days of the week, such as sun"),
  at: z
    .string()
    .overwrite(standardTimeOfDay)
    .regex(/^(?:[01]\d|2[0-3]):[0-5]\d$/, orEndOfDay("must be a time of day, such as 03:00"))
    .describe("When the window opens, such as 03:00"),
  hours: z.int().min(1).max(8).default(4).describe("How long it stays open. No node begins its update later"),
  timeZone: timeZoneSchema,
  restart: restartSchema,
  labels: labelsSchema.optional().describe("Update only nodes with these labels, such as room=garden"),
  batchSize: batchSizeSchema,
  maxFailures: maxFailuresSchema,
});
export type UpdateWindow = z.infer<typeof updateWindowSchema>;

export const updateWindowViewSchema = updateWindowSchema.extend({
  /** When it next opens; null while its signature is not valid, and it therefore stays closed. */
  nextAt: timestampSchema.nullable(),
});
export type UpdateWindowView = z.infer<typeof updateWindowViewSchema>;

export const debianUpdateListSchema = z.object({
  items: z.array(nodeUpdatesViewSchema),
  window: updateWindowViewSchema.nullable(),
});
export type DebianUpdateList = z.infer<typeof debianUpdateListSchema>;

const selectionSchema = z.strictObject({
  nodes: z.array(nodeIdSchema).max(500).optional().describe("Only these nodes (default: all)"),
  labels: labelsSchema.optional().describe("Only nodes with these labels, such as room=garden"),
});
export type UpdateSelection = z.infer<typeof selectionSchema>;

const path = "/api/v2/debian-updates";
const mayList = { verb: "list", resource: "upgrades" } as const;
/** The right to check for updates, to install them, and to set the window. */
export const MAY_UPDATE = { verb: "create", resource: "upgrades" } as const;

export const listDebianUpdates = procedure({
  name: "debian-updates.list",
  summary: "List each node's pending updates of Debian, and whether it needs a restart",
  input: z.strictObject({}),
  output: debianUpdateListSchema,
  right: mayList,
  isRevised: true,
  http: { method: "GET", path },
});

export const getDebianUpdates = procedure({
  name: "debian-updates.get",
  summary: "List the packages that an update would change on a node",
  input: z.strictObject({ node: nodeIdSchema.describe("The node to ask") }),
  output: packageReportSchema,
  right: mayList,
  at: ({ node }) => node,
  http: { method: "GET", path: `${path}/nodes/{node}` },
});

export const checkDebianUpdates = procedure({
  name: "debian-updates.check",
  summary: "Load the package lists on each node, and look for updates",
  description: "Installs nothing. Returns at once; a node's `endedAt` changes when it has finished.",
  input: selectionSchema,
  output: z.object({
    /** The selected nodes. One that could not begin has a `problem`. */
    items: z.array(nodeUpdatesViewSchema),
  }),
  right: MAY_UPDATE,
  changes: "state",
  effect: "write",
  errors: ["NOT_FOUND"],
  http: { method: "POST", path: `${path}/check`, status: 202 },
});

/** Begins a check on one node. The node that received the user's request calls it. */
export const beginDebianCheck = procedure({
  name: "debian-updates.begin-check",
  summary: "Look for updates on this node",
  input: z.strictObject({ node: nodeIdSchema }),
  output: updateSummarySchema,
  right: MAY_UPDATE,
  effect: "write",
  at: ({ node }) => node,
});

export const planDebianUpdates = procedure({
  name: "debian-updates.plan",
  summary: "Show what installing Debian's updates would do",
  input: selectionSchema.extend({
    restart: restartSchema,
    batchSize: batchSizeSchema,
    maxFailures: maxFailuresSchema,
  }),
  output: operationViewSchema,
  right: mayList,
  errors: ["NOT_FOUND", "FAILED_PRECONDITION"],
  http: { method: "POST", path: `${path}/plan` },
});

export const startDebianUpdates = procedure({
  name: "debian-updates.start",
  summary: "Install Debian's updates, one node at a time or in batches, without a rollback",
  description:
    "All nodes download first. Changed configuration files and held packages are kept, and Pi-Controller itself is not " +
    "upgraded. A node that fails stops the operation, unless `maxFailures` is given.",
  input: selectionSchema.extend({
    restart: restartSchema,
    batchSize: batchSizeSchema,
    maxFailures: maxFailuresSchema,
    password: passwordSchema,
  }),
  output: operationViewSchema,
  right: MAY_UPDATE,
  changes: "configuration",
  effect: "write",
  errors: ["NOT_FOUND", "FAILED_PRECONDITION", "ABORTED"],
  isUntimed: true,
  http: { method: "POST", path, status: 202 },
});

export const scheduleDebianUpdates = procedure({
  name: "debian-updates.schedule",
  summary: "Install Debian's updates in a weekly window, without a rollback",
  description: "Replaces the current window. While there is one, its nodes also look for updates once a day.",
  input: z.strictObject({
    ...updateWindowSchema.shape,
    timeZone: timeZoneSchema.optional().describe("IANA time zone (default: the mesh's)"),
    password: passwordSchema,
  }),
  output: updateWindowViewSchema,
  right: MAY_UPDATE,
  changes: "configuration",
  effect: "write",
  isUntimed: true,
  isRevised: true,
  http: { method: "PUT", path: `${path}/window` },
});

export const debianUpdateWindow = defineResource({
  ...setting(mayList, MAY_UPDATE),
  kind: "debian-update-window",
  noun: "window for Debian's updates",
  path: `${path}/window`,
  page: "updates",
  spec: updateWindowSchema.extend({
    followsZone: z.boolean().optional().describe("Whether it moves with the mesh's time zone"),
  }),
  needsPassword: true,
  file: { isWritable: true },
  verbs: ["delete", "history", "undo"],
  names: { delete: "debian-updates.unschedule" },
  details: { delete: { description: "An operation that it has started goes on until you cancel it." } },
});
export const unscheduleDebianUpdates = debianUpdateWindow.procedures.delete;

/** Nobody sees the plan of a window's operation, which would name the devices. */
export const UNATTENDED_RESTART_WARNING =
  "A restart switches a node's outputs off, but a device with a wiring warning can be on during the boot. " +
  'They stay off afterwards, unless a rule, a thermostat or the device\'s setting "After a restart" switches them on.';

const activities = { check: "Checking", download: "Downloading", install: "Installing" } as const;

/** Everything that a list has to say about a node besides its numbers, as sentences. */
export function updateNotes(node: NodeUpdatesView): readonly string[] {
  const { activity, isAlive, keptBack, obstacle, problem, simulated, unfinished, updateFailure } = node;
  if (obstacle !== null) return [`${obstacle}.`];
  if (activity !== null) return [`${activities[activity]}…`];
  return [
    !isAlive && "Down.",
    simulated && "Simulated: the updates are examples.",
    problem !== null && `${problem.message.replace(/\.$/, "")}. ${problem.advice}`,
    updateFailure !== undefined &&
      updateFailure !== problem?.message &&
      `The last update failed: ${updateFailure.replace(/\.$/, "")}.`,
    unfinished > 0 && `Not fully installed: ${packageCount(unfinished)}.`,
    keptBack > 0 && `Kept back: ${packageCount(keptBack)}.`,
  ].filter((note) => note !== false);
}

/** One of a node's numbers. A check that fails for one source still finds the updates of the others. */
export function countText({ checkedAt, pending }: UpdateSummary, count: number): string {
  return checkedAt === null && pending === 0 ? "unknown" : String(count);
}

function packageCount(count: number): string {
  return count === 1 ? "1 package" : `${count} packages`;
}

/** Such as `Sun at 03:00 (Europe/Berlin) for 4 h, on all nodes, with restarts`. */
export function describeWindow({
  at,
  batchSize = 1,
  days,
  hours,
  labels,
  maxFailures = 0,
  restart,
  timeZone,
}: UpdateWindow): string {
  const names = windowDays
    .filter((day) => days.includes(day))
    .map((day) => day.replace(/^./, (first) => first.toUpperCase()));
  const where = labels === undefined ? "all nodes" : `nodes with ${labels}`;
  return [
    `${names.join(", ")} at ${at} (${timeZone}) for ${hours} h, on ${where}`,
    batchSize > 1 && `${batchSize} at a time`,
    maxFailures > 0 && `tolerating ${maxFailures} failed ${maxFailures === 1 ? "node" : "nodes"}`,
    `${restart ? "with" : "without"} restarts`,
  ]
    .filter(Boolean)
    .join(", ");
}
