import { defineResource } from "@pi-controller/procedures/resource";
import { nodeIdSchema, timestampSchema, ulidSchema } from "@pi-controller/schema";
import * as z from "zod";

/** Storage outside the mesh to which one node copies backups. */
export const targetViewSchema = z.object({
  id: ulidSchema,
  /** The node that makes the copies. */
  node: nodeIdSchema,
  nodeName: z.string(),
  /** The names of the other nodes that have the credentials, and take over in this order. */
  standbyNames: z.array(z.string()),
  kind: z.enum(["folder", "s3", "ssh"]),
  place: z.string(),
  /** The number of mesh backups that the target held when it was last checked. */
  copies: z.int().nonnegative(),
  copiedAt: timestampSchema.nullable(),
  /** Why the target gets no copies: the last attempt failed, or its node is offline. */
  problem: z.string().nullable(),
  /** A removal that its node has yet to carry out. */
  pending: z.object({ change: z.literal("delete"), since: timestampSchema }).optional(),
});
export type TargetView = z.infer<typeof targetViewSchema>;

const line = (what: string) =>
  z
    .string()
    .min(1, `must be ${what}`)
    .max(1_024, `must be ${what} of at most 1024 characters`)
    .regex(/^[^\r\n\0]*$/, `must be ${what} on one line`);

export const targetAdditionSchema = z.strictObject({
  node: nodeIdSchema.describe("The node that makes the copies while it is up"),
  kind: z.enum(["folder", "s3", "ssh"], "must be folder, s3 or ssh").describe("Type of the backup target"),
  place: line("a folder or an address").describe(
    "The target's location: /mnt/usb/backups, https://s3.example.org/BUCKET, or for SSH nas.local/backups, with :PORT after the " +
      "host if it is not 22",
  ),
  userName: line("a user name").optional().describe("SSH user, or S3 access key id"),
  targetPassword: line("a password").optional().describe("SSH password, or S3 secret access key"),
  privateKey: z
    .string()
    .max(32_768, "must be a private key of at most 32768 characters")
    .optional()
    .describe("SSH private key in OpenSSH, PEM, PKCS#8 or PuTTY format"),
  passphrase: line("a passphrase").optional().describe("Passphrase of the SSH private key"),
  region: line("a region").optional().describe("S3 region; by default, the one that the server asks for"),
  hostKey: z
    .string()
    .regex(
      /^SHA256:[A-Za-z0-9+/]{43}$/,
      "must be a fingerprint such as SHA256:…, as shown by `ssh-keygen -l`",
    )
    .optional()
    .describe(
      "Fingerprint of the SSH server's host key; if omitted, the answer reports it for you to verify",
    ),
});
export type TargetAddition = z.infer<typeof targetAdditionSchema>;

export const targetSettingsSchema = targetAdditionSchema.omit({ node: true });

export const MAX_STANDBYS = 2;

export const backupTargets = defineResource({
  kind: "backup-targets",
  noun: "backup target",
  key: ["id"],
  limit: 256,
  spec: z.strictObject({
    ...targetViewSchema.pick({ id: true, node: true, place: true }).shape,
    /** Absent if an earlier release has stored the settings on the target's nodes. The record then only approves it. */
    kind: targetViewSchema.shape.kind.optional(),
    /** Where a folder's drive was mounted when it was added. */
    mountPoint: z.string().max(4_096).optional(),
    /** The other nodes that get a server's login. */
    standbys: z.array(nodeIdSchema).max(MAX_STANDBYS).default([]),
    /** Whether a user has added it, and not only restored or kept it. Apps and volumes use only such targets. */
    isApproved: z.boolean().default(true),
    /** Set by an earlier release, for a removal while its node was down. */
    isRemoved: z.literal(true).optional(),
    /** A server's address together with its credentials, so that nobody can pair those with another address. */
    login: targetSettingsSchema.nullish(),
  }),
  secret: "login",
  page: "backups",
  rights: {
    list: { verb: "list", resource: "backups" },
    get: { verb: "list", resource: "backups" },
    save: { verb: "update", resource: "backups" },
    delete: { verb: "delete", resource: "backups" },
  },
  verbs: ["history", "undo"],
  names: { history: "backups.target-history", undo: "backups.undo-target" },
  file: { lists: ["node", "place", "kind", "standbys"], madeBy: "pictl backups create-target" },
  mapNodes: (target, replace) => ({
    ...target,
    node: replace(target.node),
    standbys: target.standbys.map(replace),
  }),
});
export type TargetSpec = z.infer<typeof backupTargets.spec>;

/** Exactly one of the two fields is set. */
export const targetAdditionResultSchema = z.object({
  hostKey: z.string().nullable(),
  target: targetViewSchema.nullable(),
});

export const targetRemovalSchema = z.strictObject({
  node: nodeIdSchema,
  id: ulidSchema,
  allowPending: z
    .boolean()
    .optional()
    .describe("Removes it even if its node is down, which may copy to it until it is back"),
});
