import { packageArchitectureSchema, packageVersionSchema } from "@pi-controller/hosts/contract";
import { operationViewSchema } from "@pi-controller/operations/contract";
import { procedure } from "@pi-controller/procedures/contract";
import { uploadProcedure } from "@pi-controller/procedures/upload";
import { nodeIdSchema, passwordSchema, sha256Schema, timestampSchema } from "@pi-controller/schema";
import * as z from "zod";

export { comparePackageVersions } from "@pi-controller/hosts/contract";
export * from "./systems.ts";

/** A Debian package of Pi-Controller that the mesh knows by its hash. */
export const peerPackageSchema = z.object({
  version: packageVersionSchema,
  architecture: packageArchitectureSchema,
  sha256: sha256Schema,
  bytes: z.int().positive(),
  addedBy: z.string(),
  addedAt: timestampSchema,
});
export type PeerPackage = z.infer<typeof peerPackageSchema>;

export const peerPackageViewSchema = peerPackageSchema.extend({
  /** Nodes that have it. */
  holders: z.array(nodeIdSchema),
  /** Whether somebody who may add packages stands behind it; nodes install nothing else. */
  confirmed: z.boolean(),
});
export type PeerPackageView = z.infer<typeof peerPackageViewSchema>;

/** What is installed on a node, as it said itself when it last started. */
export const nodeVersionViewSchema = z.object({
  id: nodeIdSchema,
  name: z.string(),
  isAlive: z.boolean(),
  /** Null where it is not known. */
  version: packageVersionSchema.nullable(),
  architecture: packageArchitectureSchema.nullable(),
  /** Why it cannot be upgraded from here, and what to do; null when it can. */
  obstacle: z.string().nullable(),
  /** Whether the node's machine is simulated: an upgrade goes through its steps there, but installs nothing. */
  simulated: z.boolean().default(false),
});
export type NodeVersionView = z.infer<typeof nodeVersionViewSchema>;

export const upgradeListSchema = z.object({
  items: z.array(nodeVersionViewSchema),
  /** The newest version first. */
  packages: z.array(peerPackageViewSchema),
  /** What somebody had shared by the asked node, while it is being packed, or why it could not be. */
  sharing: z.object({ state: z.enum(["running", "failed"]), reason: z.string().nullable() }).nullable(),
});
export type UpgradeList = z.infer<typeof upgradeListSchema>;

/** What upgrades of the mesh are about, among the subjects of operations. */
export const UPGRADE_SUBJECT = "pi-controller";

const upgrades = "/api/v1/upgrades";
const wanted = {
  version: packageVersionSchema
    .optional()
    .describe("The newest that the mesh has packages of, when left out"),
  healthyWithinMs: z
    .int()
    .min(10_000)
    .max(3_600_000)
    .default(300_000)
    .describe("How long each node may take to be back in the mesh before it returns to its version"),
};

export const listUpgrades = procedure({
  name: "upgrades.list",
  summary: "List which version of Pi-Controller each node has, and the packages that the mesh has",
  input: z.strictObject({}),
  output: upgradeListSchema,
  right: { verb: "list", resource: "upgrades" },
  effect: "read",
  http: { method: "GET", path: upgrades },
});

export const planUpgrade = procedure({
  name: "upgrades.plan",
  summary: "Show what an upgrade would do",
  input: z.strictObject(wanted),
  output: operationViewSchema,
  right: { verb: "list", resource: "upgrades" },
  effect: "read",
  http: { method: "GET", path: `${upgrades}/plan` },
});

export const startUpgrade = procedure({
  name: "upgrades.start",
  summary: "Upgrade Pi-Controller on all nodes, one after the other",
  description:
    "A node whose new version does not work goes back by itself; then the upgrade ends, and all others go back as well.",
  input: z.strictObject({ ...wanted, password: passwordSchema }),
  output: operationViewSchema,
  right: { verb: "create", resource: "upgrades" },
  effect: "write",
  http: { method: "POST", path: upgrades, status: 202 },
});

/** Ours has 80 MB at most. */
export const MAX_PACKAGE_BYTES = 500_000_000;

export const uploadPackage = uploadProcedure({
  name: "upgrades.upload",
  summary: "Upload a Debian package of Pi-Controller",
  description:
    "The body is the file, as `curl -T pi-controller_0.2.0_arm64.deb https://pi-a.local:8080/api/v1/upgrades/packages/` sends it. " +
    "Version and architecture are read from it.",
  input: z.strictObject({
    fileName: z
      .string()
      .regex(/^[^/]{1,200}\.deb$/, "must be a Debian package, such as pi-controller_0.2.0_arm64.deb")
      .describe("The file to upload"),
    sha256: sha256Schema.optional().describe("Expected SHA-256 checksum of the file"),
  }),
  output: peerPackageSchema,
  right: { verb: "create", resource: "upgrades" },
  http: { method: "PUT", path: `${upgrades}/packages/{fileName}`, status: 201 },
  maxBytes: MAX_PACKAGE_BYTES,
});

export const sharePackage = procedure({
  name: "upgrades.share",
  summary: "Have a node share the version that it has with the mesh",
  description:
    "For a version that somebody has installed there by hand. Answers at once; the package is in the list as soon as the node " +
    "has packed it, in a minute or so.",
  input: z.strictObject({ id: nodeIdSchema }),
  output: z.null(),
  right: { verb: "create", resource: "upgrades" },
  effect: "write",
  http: { method: "POST", path: `${upgrades}/packages` },
});

/** Packs what a node has installed; null until that is done. Asked by the node whose user wants it. */
export const packVersion = procedure({
  name: "upgrades.pack",
  summary: "Pack the version of Pi-Controller that this node has installed",
  input: z.strictObject({ node: nodeIdSchema }),
  output: peerPackageSchema.pick({ version: true, architecture: true, sha256: true, bytes: true }).nullable(),
  at: ({ node }) => node,
  right: { verb: "create", resource: "upgrades" },
  effect: "read",
});

export const deletePackages = procedure({
  name: "upgrades.delete",
  summary: "Delete the packages of a version from all nodes",
  description: "Nodes that have it installed keep it.",
  input: z.strictObject({ version: packageVersionSchema }),
  output: z.null(),
  right: { verb: "delete", resource: "upgrades", name: "version" },
  effect: "destructive",
  http: { method: "DELETE", path: `${upgrades}/packages/{version}` },
});
