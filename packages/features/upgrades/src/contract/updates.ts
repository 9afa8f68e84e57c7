import { packageVersionSchema } from "@pi-controller/hosts/contract";
import { operationViewSchema } from "@pi-controller/operations/contract";
import { procedure } from "@pi-controller/procedures/contract";
import { defineResource, setting } from "@pi-controller/procedures/resource";
import { nodeIdSchema, passwordSchema, timestampSchema } from "@pi-controller/schema";
import * as z from "zod";
import { rolloutFields } from "./rollout.ts";

/** How long clients wait for a check, which may try several nodes. */
export const CHECK_TIMEOUT_MS = 90_000;

/** It is stored in the mesh document, so it must not contain a password. */
const releaseAddressSchema = z
  .string()
  .max(500)
  .refine(
    (text) => /^https?:\/\/[^\s/\\@?#]+(?:\/[^\s?#]*)?$/.test(text) && URL.canParse(text),
    "must be the http:// or https:// address of a release folder, without a user, password or query",
  );

const releaseKeySchema = z
  .string()
  .max(8_192)
  .refine(
    (text) => text.includes("-----BEGIN PGP PUBLIC KEY BLOCK-----") && !text.includes("PRIVATE KEY"),
    "must be a public OpenPGP key as text, such as the file pi-controller-root.asc",
  );

/** One version's section of the changelog, as plain text. */
export const releaseChangesSchema = z.object({ version: packageVersionSchema, text: z.string() });
export type ReleaseChanges = z.infer<typeof releaseChangesSchema>;

export const releaseViewSchema = z.object({
  version: packageVersionSchema,
  publishedAt: timestampSchema,
  /** The names of the nodes that have an older version. */
  outdatedNodes: z.array(z.string()),
  /** The changelog's sections after the oldest version in the mesh, newest first. */
  changes: z.array(releaseChangesSchema),
});
export type ReleaseView = z.infer<typeof releaseViewSchema>;

/** Whether there is a new release of Pi-Controller. */
export const updateStatusSchema = z.object({
  enabled: z.boolean(),
  /** While checks are off, the default address. Null if this build has none. */
  address: z.string().nullable(),
  /** Of the key that releases must be signed with. Null while checks are off. */
  keyFingerprint: z.string().nullable(),
  /** The fingerprint of the publisher's offline key, which can replace that key. Absent if none is known. */
  rootFingerprint: z.string().optional(),
  /** The newest release whose signature this node has verified. */
  release: releaseViewSchema.nullable(),
  /** The last successful check, and the name of its node. */
  checkedAt: timestampSchema.nullable(),
  checkedBy: z.string().nullable(),
  /** Why checks have failed since then. */
  problem: z.string().nullable(),
  /** Set if there may be a newer release than the mesh knows of. */
  warning: z.string().nullable(),
});
export type UpdateStatus = z.infer<typeof updateStatusSchema>;

/** One sentence on whether there is an update. */
export function updateSummary({ enabled, release }: Pick<UpdateStatus, "enabled" | "release">): string {
  if (!enabled) return "Checks for new releases are off.";
  if (release === null) return "No check has succeeded yet.";
  if (release.outdatedNodes.length > 0) return `Pi-Controller ${release.version} is available.`;
  return `No node is older than the latest release, ${release.version}.`;
}

const path = "/api/v2/updates";
const mayUpgrade = { verb: "create", resource: "upgrades" } as const;
const wanted = {
  version: packageVersionSchema.optional().describe("Refuse unless this is the latest release"),
  ...rolloutFields,
};

/** Whether and where the mesh checks for new releases. */
export const updateSetting = defineResource({
  ...setting({ verb: "list", resource: "upgrades" }, mayUpgrade),
  kind: "updates",
  noun: "setting for updates",
  spec: z.strictObject({
    address: releaseAddressSchema
      .optional()
      .describe("The address of the release folder (default: that of the installed release)"),
    releaseKey: releaseKeySchema
      .optional()
      .describe("The publisher's public root key or release key (default: that of the installed release)"),
  }),
  shown: updateStatusSchema,
  needsPassword: true,
  verbs: ["get", "set", "delete", "history", "undo"],
  names: { set: "updates.enable", delete: "updates.disable" },
  details: {
    get: { summary: "Show whether there is a new release of Pi-Controller, and what is new" },
    set: {
      summary: "Check for a new release every day",
      description: "Nothing is installed without a confirmation. Replaces the earlier address and key.",
    },
    delete: { summary: "Stop checking for new releases" },
  },
});
export type ChosenSource = z.infer<typeof updateSetting.spec>;
export const { get: getUpdates, set: enableUpdates, delete: disableUpdates } = updateSetting.procedures;

export const checkUpdates = procedure({
  name: "updates.check",
  summary: "Check for a new release now",
  description: "If the check fails on this node, up to two others try. A failure is reported in `problem`.",
  input: z.strictObject({}),
  output: updateStatusSchema,
  right: mayUpgrade,
  changes: "state",
  effect: "write",
  isUntimed: true,
  errors: ["FAILED_PRECONDITION"],
  http: { method: "POST", path: `${path}/check` },
});

/** Checks from one node. The node that received the user's request calls it. */
export const checkFromNode = procedure({
  name: "updates.check-from",
  summary: "Check for a new release from this node",
  input: z.strictObject({ node: nodeIdSchema, setting: z.int() }),
  output: z.object({ version: packageVersionSchema, keyListCount: z.int() }),
  at: ({ node }) => node,
  right: mayUpgrade,
  effect: "write",
  isPart: true,
  isUntimed: true,
  idempotency: "none",
});

export const planUpdate = procedure({
  name: "updates.plan",
  summary: "Show what an upgrade to the latest release would do",
  input: z.strictObject(wanted),
  output: operationViewSchema,
  right: { verb: "list", resource: "upgrades" },
  effect: "read",
  errors: ["FAILED_PRECONDITION"],
  http: { method: "GET", path: `${path}/plan` },
});

export const startUpdate = procedure({
  name: "updates.start",
  summary: "Download the latest release, and upgrade all nodes to it",
  description:
    "One node downloads the packages and verifies them. By default, the nodes are then upgraded one at a time, and all roll back if one fails.",
  input: z.strictObject({ ...wanted, password: passwordSchema }),
  output: operationViewSchema,
  right: mayUpgrade,
  changes: "configuration",
  effect: "write",
  isUntimed: true,
  errors: ["FAILED_PRECONDITION"],
  http: { method: "POST", path, status: 202 },
});
