import { LARGE_BODY_BYTES, procedure } from "@pi-controller/procedures/contract";
import { dnsLabelSchema, timestampSchema } from "@pi-controller/schema";
import * as z from "zod";
import {
  appliedPackageSchema,
  changeSchema,
  classViewSchema,
  dryRunField,
  functionViewSchema,
  sourceField,
} from "./packages.ts";
import { planSchema } from "./plan.ts";
import { deploymentStatusSchema } from "./status.ts";

const revisionViewSchema = z.object({
  number: z.int(),
  package: z.string(),
  version: z.string(),
  class: z.string(),
  images: z.array(z.string()),
  clusters: z.array(z.string()),
  requirements: z.object({
    availability: z.number().optional(),
    minThroughputRps: z.number().optional(),
    cpuTarget: z.number().optional(),
    p99LatencyMs: z.number().optional(),
    isRecommendOnly: z.boolean(),
  }),
  /** The earlier revision that an undo brought back. */
  restores: z.int().nullable(),
  createdBy: z.string(),
  createdAt: timestampSchema,
});
export type RevisionView = z.infer<typeof revisionViewSchema>;

const historyEntrySchema = revisionViewSchema.extend({
  /** `failed` if it was rolled back, or was degraded before it ever worked. `waiting` until a cluster runs it. */
  state: z.enum(["waiting", "running", "failed", "replaced"]),
  /** The clusters that run it now. */
  runsIn: z.array(z.string()),
});
export type HistoryEntry = z.infer<typeof historyEntrySchema>;

/** A revision or deletion that lost to a concurrent change. */
const overruledChangeSchema = z.object({
  id: z.string(),
  number: z.int(),
  state: z.literal("overruled"),
  /** Null for a deletion. */
  revision: revisionViewSchema.nullable(),
  createdBy: z.string(),
  createdAt: timestampSchema,
});
export type OverruledChange = z.infer<typeof overruledChangeSchema>;

/** A cluster app's revisions. Overruled changes are listed apart, so that the numbers in `items` are distinct. */
const historySchema = z.object({
  items: z.array(historyEntrySchema),
  overruled: z.array(overruledChangeSchema),
});
export type History = z.infer<typeof historySchema>;

/** One line of a history, as people see it. */
export interface HistoryRow extends Omit<OverruledChange, "id" | "state"> {
  readonly state: (HistoryEntry | OverruledChange)["state"];
  readonly runsIn: readonly string[];
  /** Only an overruled change has one. */
  readonly id?: string;
}

/** Merges revisions and overruled changes, newest first. */
export function historyRows({ items, overruled }: History): HistoryRow[] {
  return [
    ...items.map((entry) => ({ ...entry, revision: entry })),
    ...overruled.map((change) => ({ ...change, runsIn: [] })),
  ].sort((a, b) => b.number - a.number);
}

/** A cluster app with its latest revision and its status. */
const deploymentSummarySchema = z.object({
  id: z.string(),
  /** The latest revision; null while the deployment is being deleted. */
  revision: revisionViewSchema.nullable(),
  status: deploymentStatusSchema,
});
export type DeploymentSummary = z.infer<typeof deploymentSummarySchema>;

/** The details are those of the latest revision. */
const deploymentViewSchema = deploymentSummarySchema.extend({
  class: classViewSchema.nullable(),
  functions: z.array(functionViewSchema),
  plan: planSchema.nullable(),
});
export type DeploymentView = z.infer<typeof deploymentViewSchema>;

const appliedDeploymentSchema = z.object({
  id: z.string(),
  change: changeSchema,
  revision: z.int(),
  plan: planSchema,
});
export type AppliedDeployment = z.infer<typeof appliedDeploymentSchema>;

const appliedFileSchema = z.object({
  /** Null if the file defines no package. */
  package: appliedPackageSchema.nullable(),
  deployments: z.array(appliedDeploymentSchema),
  /** Warnings about the file. Each plan has its own warnings. */
  warnings: z.array(z.string()),
});
export type AppliedFile = z.infer<typeof appliedFileSchema>;

const id = z.string().min(1).max(128).describe("The app's name");
const overruledId = z
  .string()
  .min(1)
  .max(64)
  .optional()
  .describe("The id of an overruled revision, instead of a number");
const path = "/api/v2/deployments";
const create = { verb: "create", resource: "deployments" } as const;

export const listDeployments = procedure({
  name: "deployments.list",
  summary: "List apps and their states",
  input: z.strictObject({}),
  output: z.object({ items: z.array(deploymentSummarySchema) }),
  right: { verb: "list", resource: "deployments" },
  http: { method: "GET", path },
});

export const getDeployment = procedure({
  name: "deployments.get",
  summary: "Show a cluster app's state in each cluster, and its plan",
  input: z.strictObject({ id }),
  output: deploymentViewSchema,
  right: { verb: "get", resource: "deployments" },
  errors: ["NOT_FOUND"],
  http: { method: "GET", path: `${path}/{id}` },
});

/** The origin of a change that came from no file, such as one on the page. */
export const NO_FILE = "none";

export const applyDeployments = procedure({
  name: "deployments.apply",
  summary: "Create or update the apps in a file",
  description:
    "A package in the file is stored too, which needs the right to create packages. Nothing changes unless every plan is " +
    "free of obstacles. The response comes before the rollout ends.",
  input: z.strictObject({
    source: sourceField,
    clusters: z.array(dnsLabelSchema).max(32).optional().describe("Replaces the file's target clusters"),
    force: z
      .boolean()
      .default(false)
      .describe(
        "Make a revision even if nothing changed, the file is stale, or the name belongs to another class",
      ),
    origin: z
      .string()
      .regex(/^([0-9a-f]{8}|none)$/)
      .optional()
      .describe(
        "The same for each request from one file, which is refused if it would revert a change from elsewhere. `none` for a form",
      ),
    dryRun: dryRunField,
  }),
  output: appliedFileSchema,
  right: create,
  changes: "configuration",
  // The file may contain a secret by mistake, and applying it twice changes nothing.
  idempotency: "none",
  isUntimed: true,
  errors: ["NOT_FOUND", "ALREADY_EXISTS", "FAILED_PRECONDITION", "RESOURCE_EXHAUSTED"],
  meanings: {
    FAILED_PRECONDITION:
      "The file is stale, or a plan has obstacles; a dry run returns them with the calculations",
  },
  http: { method: "POST", path, maxBodyBytes: LARGE_BODY_BYTES },
});

export const listRevisions = procedure({
  name: "deployments.history",
  summary: "List a cluster app's recent revisions, newest first",
  description: "`overruled` lists the changes that lost to a concurrent one, as after a partition.",
  input: z.strictObject({ id }),
  output: historySchema,
  right: { verb: "get", resource: "deployments" },
  errors: ["NOT_FOUND"],
  http: { method: "GET", path: `${path}/{id}/revisions` },
});

export const exportDeployment = procedure({
  name: "deployments.export",
  summary: "Show a cluster app's settings as a file that can be edited and applied",
  input: z.strictObject({
    id,
    revision: z.int().min(1).optional().describe("The latest by default"),
    overruledId,
  }),
  output: z.object({ source: z.string() }),
  right: { verb: "get", resource: "deployments" },
  errors: ["NOT_FOUND"],
  http: { method: "GET", path: `${path}/{id}/source` },
});

export const undoDeployment = procedure({
  name: "deployments.undo",
  summary: "Go back to an earlier revision of a cluster app",
  description: "The earlier revision is planned again, and rolled out as a new one.",
  input: z.strictObject({
    id,
    revision: z.int().min(1).optional().describe("By default, the last one that worked"),
    overruledId,
    dryRun: dryRunField,
  }),
  output: appliedDeploymentSchema.extend({ restores: z.int() }),
  right: create,
  changes: "configuration",
  isUntimed: true,
  errors: ["NOT_FOUND", "FAILED_PRECONDITION"],
  http: { method: "POST", path: `${path}/{id}/undo` },
});

export const deleteDeployment = procedure({
  name: "deployments.delete",
  summary: "Delete a cluster app",
  description:
    "Its objects and volumes are kept for a later app of the same name, unless `deleteObjects` or `deleteVolumes` " +
    "is set. Those also work after the app has been deleted.",
  input: z.strictObject({
    id,
    deleteObjects: z.boolean().default(false).describe("Also delete its stored objects permanently"),
    deleteVolumes: z.boolean().optional().describe("Also delete the files in its volumes permanently"),
  }),
  output: deploymentSummarySchema,
  returns: "The app, which its clusters are still removing",
  right: { verb: "delete", resource: "deployments" },
  changes: "configuration",
  errors: ["NOT_FOUND"],
  http: { method: "DELETE", path: `${path}/{id}`, status: 202 },
});
