import { procedure } from "@pi-controller/procedures/contract";
import { defineResource } from "@pi-controller/procedures/resource";
import { sha256Schema, timestampSchema } from "@pi-controller/schema";
import * as z from "zod";
import { clusterChangeSchema, clusterIdSchema, templateNameSchema } from "./cluster.ts";

/** Stands for no template, so no template can have this name. */
export const NO_TEMPLATE = "none";
/** For all manifests of a template. That of cert-manager has 1 MB. */
export const MAX_TEMPLATE_BYTES = 4 * 1024 ** 2;
export const MAX_TEMPLATES = 50;
export const MAX_TEMPLATE_FILE_BYTES = 256 * 1024;

export const templateSummarySchema = z.object({
  name: templateNameSchema,
  description: z.string(),
  /** Identifies its current contents. */
  revision: sha256Schema,
  /** The clusters that use it. One is not current until the latest change has been rolled out to it. */
  clusters: z.array(z.object({ id: clusterIdSchema, isCurrent: z.boolean() })),
  /** Null for a built-in template, like `updatedBy`. */
  updatedAt: timestampSchema.nullable(),
  updatedBy: z.string().nullable(),
});
export type TemplateSummary = z.infer<typeof templateSummarySchema>;

export const templateViewSchema = templateSummarySchema.extend({
  /** A template file that can be changed and applied. It has no passwords, and only the names of the manifests. */
  source: z.string(),
  manifests: z.array(z.object({ name: z.string(), bytes: z.int(), objects: z.int() })),
});
export type TemplateView = z.infer<typeof templateViewSchema>;

export const appliedTemplateSchema = z.object({
  name: templateNameSchema,
  change: z.enum(["created", "updated", "unchanged"]),
  /** One line for each setting, registry or manifest that differs from before. */
  differences: z.array(z.string()),
  /** The clusters to which the template still has to be rolled out. */
  outdatedClusters: z.array(clusterIdSchema),
  warnings: z.array(z.string()),
});
export type AppliedTemplate = z.infer<typeof appliedTemplateSchema>;

const path = "/api/v2/cluster-templates";
const nameInput = z.strictObject({ name: templateNameSchema.describe("Name of the template") });

/** The contents are large and may hold passwords, so each revision is a secret, and the record has only their digests. */
export const clusterTemplates = defineResource({
  kind: "cluster-templates",
  noun: "cluster template",
  limit: MAX_TEMPLATES,
  spec: z.strictObject({
    name: templateNameSchema,
    description: z.string().max(200),
    /** The current contents, then earlier ones that clusters still need. */
    revisions: z.array(sha256Schema).min(1).max(256),
  }),
  page: "clusters",
  rights: {
    list: { verb: "list", resource: "clusters" },
    get: { verb: "get", resource: "k3s-releases" },
    save: { verb: "create", resource: "k3s-releases" },
    delete: { verb: "delete", resource: "k3s-releases" },
  },
  verbs: ["delete", "history", "undo"],
  details: { delete: { meanings: { FAILED_PRECONDITION: "A cluster uses it, or it is built in" } } },
  // Its contents may hold secrets, and the description is a part of them.
  file: { lists: ["description"], madeBy: "pictl clusters templates apply FILE" },
});
export type TemplateSpec = z.infer<typeof clusterTemplates.spec>;

export const listTemplates = procedure({
  name: "cluster-templates.list",
  summary: "List the templates with K3s settings for clusters",
  input: z.strictObject({}),
  output: z.object({ items: z.array(templateSummarySchema) }),
  right: { verb: "list", resource: "clusters" },
  http: { method: "GET", path },
});

// A template decides what runs as root on a cluster's nodes, as K3s' files do. So the same rights cover both.
export const getTemplate = procedure({
  name: "cluster-templates.get",
  summary: "Show a cluster template, without its passwords",
  input: nameInput,
  output: templateViewSchema,
  right: { verb: "get", resource: "k3s-releases" },
  isRevised: true,
  errors: ["NOT_FOUND", "UNAVAILABLE"],
  http: { method: "GET", path: `${path}/{name}` },
});

export const applyTemplate = procedure({
  name: "cluster-templates.apply",
  summary: "Create or change a cluster template",
  description: "Clusters that use the template do not change until you roll it out to them.",
  input: z.strictObject({
    source: z.string().min(1).max(MAX_TEMPLATE_FILE_BYTES).describe("The text of a template file"),
    files: z
      .record(z.string().max(1_024), z.string())
      .default({})
      .describe("The text of each file that the template's manifests refer to, by its path"),
    dryRun: z.boolean().default(false).describe("Check and compare, but change nothing"),
  }),
  output: appliedTemplateSchema,
  right: { verb: "create", resource: "k3s-releases" },
  isRevised: true,
  changes: "configuration",
  idempotency: "none",
  // A Pi takes seconds to check each megabyte of manifests.
  isUntimed: true,
  errors: ["FAILED_PRECONDITION", "RESOURCE_EXHAUSTED", "UNAVAILABLE"],
  // JSON escapes quotes and line ends.
  http: { method: "POST", path, maxBodyBytes: 2 * MAX_TEMPLATE_BYTES },
});

export const deleteTemplate = clusterTemplates.procedures.delete;

export const setClusterTemplate = procedure({
  name: "clusters.set-template",
  summary: "Roll a template out to a cluster, node by node",
  description:
    "Use it to give a cluster a template, and again after each change of that template. Returns the operation; with " +
    "`dryRun`, only the plan, whose remarks list the differences.",
  input: z.strictObject({
    id: clusterIdSchema,
    template: templateNameSchema.describe(`Name of the template, or ${NO_TEMPLATE}`),
    dryRun: z.boolean().default(false).describe("Only return the plan"),
  }),
  output: clusterChangeSchema,
  right: { verb: "update", resource: "clusters", name: "id" },
  changes: "configuration",
  http: { method: "POST", path: "/api/v2/clusters/{id}/template", status: 202 },
});
