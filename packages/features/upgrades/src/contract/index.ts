import { packageArchitectureSchema, packageVersionSchema } from "@pi-controller/hosts/contract";
import { operationViewSchema } from "@pi-controller/operations/contract";
import { procedure } from "@pi-controller/procedures/contract";
import { defineResource, setting } from "@pi-controller/procedures/resource";
import { uploadProcedure } from "@pi-controller/procedures/upload";
import { nodeIdSchema, passwordSchema, sha256Schema, timestampSchema } from "@pi-controller/schema";
import * as z from "zod";
import { rolloutFields } from "./rollout.ts";

export { comparePackageVersions } from "@pi-controller/hosts/contract";
export * from "./debian.ts";
export type { Rollout } from "./rollout.ts";
export * from "./systems.ts";
export * from "./updates.ts";

/** A Debian package of Pi-Controller, identified by its hash. */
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
  /** The nodes that have the file. */
  holders: z.array(nodeIdSchema),
  /** Whether a user with the right to add packages has signed it. Nodes install only confirmed packages. */
  confirmed: z.boolean(),
});
export type PeerPackageView = z.infer<typeof peerPackageViewSchema>;

/** A node's installed version, as it last reported it. */
export const nodeVersionViewSchema = z.object({
  id: nodeIdSchema,
  name: z.string(),
  isAlive: z.boolean(),
  /** Set if its version cannot talk to this one, so that only a command on the node can upgrade it. */
  needsCommand: z.literal(true).optional(),
  /** Null if unknown. */
  version: packageVersionSchema.nullable(),
  architecture: packageArchitectureSchema.nullable(),
  /** Why the mesh cannot upgrade this node, with advice; null if it can. */
  obstacle: z.string().nullable(),
  /** Whether the node's machine is simulated: an upgrade goes through its steps there, but installs nothing. */
  simulated: z.boolean().default(false),
});
export type NodeVersionView = z.infer<typeof nodeVersionViewSchema>;

const catchUpSchema = z.object({ version: packageVersionSchema });

export const upgradeListSchema = z.object({
  items: z.array(nodeVersionViewSchema),
  /** The newest version first. */
  packages: z.array(peerPackageViewSchema),
  /** The state of a request to share a package, made through this node, while it runs or after it failed. */
  sharing: z.object({ state: z.enum(["running", "failed"]), reason: z.string().nullable() }).nullable(),
  /** Present while older nodes catch up by themselves. */
  catchUp: catchUpSchema.optional(),
});
export type UpgradeList = z.infer<typeof upgradeListSchema>;

/** Says with which version nodes catch up, and whether they can. @returns undefined while that is off */
export function catchUpText({ catchUp, packages }: UpgradeList): string | undefined {
  if (catchUp === undefined) return undefined;
  return packages.some(({ confirmed, version }) => confirmed && version === catchUp.version)
    ? `Nodes that are older than ${catchUp.version} upgrade to it by themselves.`
    : `Older nodes cannot catch up with ${catchUp.version}, because the mesh has no package of it.`;
}

/** The subject of the operations that upgrade the mesh. */
export const UPGRADE_SUBJECT = "pi-controller";

const upgrades = "/api/v2/upgrades";
const wanted = {
  version: packageVersionSchema
    .optional()
    .describe("The version to install (default: the newest package in the mesh)"),
  ...rolloutFields,
};

const mayList = { verb: "list", resource: "upgrades" } as const;
const mayUpgrade = { verb: "create", resource: "upgrades" } as const;

/** Only a transfer saves one, because its version is read from the file. */
export const peerPackages = defineResource({
  kind: "upgrade-packages",
  noun: "package",
  limit: 200,
  key: ["version", "architecture"],
  spec: peerPackageSchema.pick({ version: true, architecture: true, sha256: true, bytes: true }),
  path: `${upgrades}/packages`,
  page: "updates",
  rights: {
    get: mayList,
    save: mayUpgrade,
    delete: { verb: "delete", resource: "upgrades", name: "version" },
  },
  verbs: ["history", "undo"],
  file: { lists: ["sha256", "bytes"], madeBy: "pictl updates offline upload" },
});
export type SignedPackage = z.infer<typeof peerPackages.spec>;

export const catchUpVersion = defineResource({
  kind: "mesh-version",
  noun: "version for catching up",
  ...setting(mayList, mayUpgrade),
  spec: catchUpSchema,
  path: `${upgrades}/catch-up`,
  page: "updates",
  needsPassword: true,
  file: { madeBy: "pictl updates catch-up enable" },
  verbs: ["history", "undo"],
});

export const listUpgrades = procedure({
  name: "upgrades.list",
  summary: "List each node's version of Pi-Controller, and the available packages",
  input: z.strictObject({}),
  output: upgradeListSchema,
  right: { verb: "list", resource: "upgrades" },
  effect: "read",
  http: { method: "GET", path: upgrades, revisedPart: ({ catchUp }) => catchUp?.version ?? null },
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
  summary: "Install an uploaded or shared version of Pi-Controller on all nodes, one at a time or in batches",
  description:
    "If the new version fails on a node, that node rolls back by itself. The upgrade then stops, and all other nodes roll back " +
    "too, unless `maxFailures` is given.",
  input: z.strictObject({ ...wanted, password: passwordSchema }),
  output: operationViewSchema,
  right: { verb: "create", resource: "upgrades" },
  changes: "configuration",
  effect: "write",
  isUntimed: true,
  http: { method: "POST", path: upgrades, status: 202 },
});

export const enableCatchUp = procedure({
  name: "upgrades.enable-catch-up",
  summary: "Let nodes that are new, or were off, upgrade to the mesh's version by themselves",
  description: "Each later upgrade without `labels` raises that version once it has reached its end.",
  input: z.strictObject({
    version: packageVersionSchema
      .optional()
      .describe("The mesh's version (default: the one with a package that most nodes run)"),
    password: passwordSchema,
  }),
  output: catchUpSchema,
  right: { verb: "create", resource: "upgrades" },
  changes: "configuration",
  effect: "write",
  isUntimed: true,
  errors: ["FAILED_PRECONDITION"],
  http: { method: "PUT", path: `${upgrades}/catch-up`, revisedPart: ({ version }) => version },
});

export const disableCatchUp = procedure({
  name: "upgrades.disable-catch-up",
  summary: "Stop older nodes from upgrading by themselves",
  description: "Nodes that are already installing finish.",
  input: z.strictObject({}),
  output: z.null(),
  right: { verb: "create", resource: "upgrades" },
  changes: "configuration",
  effect: "write",
  http: { method: "DELETE", path: `${upgrades}/catch-up` },
});

/** Our package is at most 80 MB. */
export const MAX_PACKAGE_BYTES = 500_000_000;

export const uploadPackage = uploadProcedure({
  name: "upgrades.upload",
  summary: "Upload a Debian package of Pi-Controller",
  description:
    "The body is the file, for example from `curl -T pi-controller_0.4.0_arm64.deb " +
    "https://pi-a.local:8080/api/v2/upgrades/packages/`. The version and architecture are read from it.",
  input: z.strictObject({
    fileName: z
      .string()
      .regex(/^[^/]{1,200}\.deb$/, "must be a Debian package, such as pi-controller_0.4.0_arm64.deb")
      .describe("The file to upload"),
    sha256: sha256Schema.optional().describe("Expected SHA-256 checksum of the file"),
  }),
  output: peerPackageSchema,
  right: { verb: "create", resource: "upgrades" },
  changes: "configuration",
  http: { method: "PUT", path: `${upgrades}/packages/{fileName}`, status: 201 },
  maxBytes: MAX_PACKAGE_BYTES,
});

export const sharePackage = procedure({
  name: "upgrades.share",
  summary: "Share a node's installed version with the mesh",
  description:
    "For a version that you installed on that node by hand. Returns at once; the package is listed after about a minute, when " +
    "the node has built it.",
  input: z.strictObject({ id: nodeIdSchema }),
  output: z.null(),
  right: { verb: "create", resource: "upgrades" },
  changes: "configuration",
  effect: "write",
  http: { method: "POST", path: `${upgrades}/packages` },
});

/** Packages a node's installed version, and returns null until that is done. The node that received the user's request calls it. */
export const packVersion = procedure({
  name: "upgrades.pack",
  summary: "Package this node's installed version of Pi-Controller",
  input: z.strictObject({ node: nodeIdSchema }),
  output: peerPackages.spec.nullable(),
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
  changes: "configuration",
  effect: "destructive",
  isRevised: true,
  http: { method: "DELETE", path: `${upgrades}/packages/{version}` },
});
