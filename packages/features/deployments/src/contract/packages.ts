import { LARGE_BODY_BYTES, procedure } from "@pi-controller/procedures/contract";
import { defineResource } from "@pi-controller/procedures/resource";
import { timestampSchema } from "@pi-controller/schema";
import * as z from "zod";

/** A request body is limited to 64 KiB. */
export const MAX_SOURCE_LENGTH = 56 * 1024;

/** The node parses the text, so that errors can name lines and `version: 1.0` stays text. */
export const sourceField = z
  .string()
  .min(1)
  .max(MAX_SOURCE_LENGTH)
  .describe("The text of a YAML or JSON file");
export const dryRunField = z.boolean().default(false).describe("Check and plan, but change nothing");

/** What a request did, or would do in a dry run. */
export const changeSchema = z.enum(["created", "updated", "unchanged"]);
export type Change = z.infer<typeof changeSchema>;

export const functionViewSchema = z.object({
  key: z.string(),
  description: z.string(),
  image: z.string(),
  port: z.int(),
  protocol: z.enum(["grpc", "http"]),
  env: z.record(z.string(), z.string()),
  /** Environment variables that come from Kubernetes Secrets. */
  secretEnv: z.record(z.string(), z.object({ secret: z.string(), key: z.string() })),
  /** Absent if it has none. */
  volumes: z.array(z.object({ name: z.string(), path: z.string(), sizeBytes: z.int() })).optional(),
  host: z.string().optional(),
});

export const classViewSchema = z.object({
  key: z.string(),
  description: z.string(),
  /** Null for a class without objects. */
  state: z.object({ consistency: z.string() }).nullable(),
  bindings: z.array(
    z.object({ name: z.string(), functionKey: z.string(), access: z.string(), isStateless: z.boolean() }),
  ),
});

const packageSummarySchema = z.object({
  id: z.string(),
  version: z.string(),
  /** All versions of the package, lowest first. */
  versions: z.array(z.string()),
  description: z.string(),
  /** The deployments that use any of its versions. */
  deployments: z.array(z.string()),
  updatedBy: z.string(),
  updatedAt: timestampSchema,
});
export type PackageSummary = z.infer<typeof packageSummarySchema>;

const packageViewSchema = packageSummarySchema.extend({
  author: z.string(),
  tags: z.array(z.string()),
  /** `NAME` or `NAME@VERSION`. */
  dependencies: z.array(z.string()),
  classes: z.array(classViewSchema),
  functions: z.array(functionViewSchema),
});
export type PackageView = z.infer<typeof packageViewSchema>;

export const appliedPackageSchema = z.object({ id: z.string(), version: z.string(), change: changeSchema });
export type AppliedPackage = z.infer<typeof appliedPackageSchema>;

const id = z.string().min(1).max(63).describe("The package's name");
const version = z.string().min(1).max(40).optional();
const path = "/api/v2/packages";

export const packageVersions = defineResource({
  kind: "packages",
  noun: "package",
  limit: 10_000,
  page: "apps",
  // The definition is parsed only when it is used, so that an idle peer does not load its schema.
  spec: z.strictObject({ id, version: version.unwrap(), definition: z.looseObject({}) }),
  key: ["id", "version"],
  rights: { save: { verb: "create", resource: "packages" } },
  verbs: ["history", "undo"],
  file: { madeBy: "pictl apps packages apply" },
});

export const listPackages = procedure({
  name: "packages.list",
  summary: "List packages, each with its highest version",
  input: z.strictObject({}),
  output: z.object({ items: z.array(packageSummarySchema) }),
  right: { verb: "list", resource: "packages" },
  http: { method: "GET", path },
});

export const getPackage = procedure({
  name: "packages.get",
  summary: "Show a package's classes and functions",
  input: z.strictObject({ id, version: version.describe("The highest version by default") }),
  output: packageViewSchema,
  right: { verb: "get", resource: "packages" },
  errors: ["NOT_FOUND"],
  http: { method: "GET", path: `${path}/{id}` },
});

export const applyPackage = procedure({
  name: "packages.apply",
  summary: "Add a version of a package, or replace it",
  description: "It deploys nothing, and running apps do not change.",
  input: z.strictObject({ source: sourceField, dryRun: dryRunField }),
  output: appliedPackageSchema.extend({ warnings: z.array(z.string()) }),
  right: { verb: "create", resource: "packages" },
  changes: "configuration",
  // The file may contain a secret by mistake, and applying it twice changes nothing.
  idempotency: "none",
  errors: ["FAILED_PRECONDITION", "RESOURCE_EXHAUSTED"],
  http: { method: "POST", path, maxBodyBytes: LARGE_BODY_BYTES },
});

export const deletePackage = procedure({
  name: "packages.delete",
  summary: "Delete a package, or one of its versions",
  input: z.strictObject({ id, version: version.describe("All versions by default") }),
  output: z.null(),
  right: { verb: "delete", resource: "packages" },
  changes: "configuration",
  errors: ["NOT_FOUND", "FAILED_PRECONDITION"],
  meanings: { FAILED_PRECONDITION: "An app uses it, or another package depends on it" },
  isRevised: true,
  http: { method: "DELETE", path: `${path}/{id}` },
});
