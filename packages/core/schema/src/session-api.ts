import * as z from "zod";
import { ruleSchema, userNameSchema } from "./access.ts";
import { newPasswordSchema, oneTimeCodeSchema, passwordSchema, setupCodeSchema } from "./credentials.ts";
import { membershipStateSchema } from "./membership.ts";
import {
  countSchema,
  displayNameSchema,
  nodeIdSchema,
  nodeNameSchema,
  timestampSchema,
  timeZoneSchema,
} from "./primitives.ts";

// Set-up, session status and login.

/** Body of `POST /api/v2/setup`, which creates a mesh on an unclaimed node. */
export const setupRequestSchema = z.strictObject({
  code: setupCodeSchema,
  meshName: nodeNameSchema,
  /** A free-form name such as `Zu Hause`. Defaults to `meshName`. */
  meshDisplayName: displayNameSchema.optional(),
  nodeName: nodeNameSchema.optional(),
  timeZone: timeZoneSchema.optional().describe("The mesh's time zone; by default that of this machine"),
  userName: userNameSchema,
  /** A free-form name such as `Jürgen`. Defaults to `userName`. */
  userDisplayName: displayNameSchema.optional(),
  password: newPasswordSchema,
});
export type SetupRequest = z.infer<typeof setupRequestSchema>;

/** Response of `POST /api/v2/setup`. The node serves the new mesh shortly afterwards, at the same address. */
export const setupResultSchema = z.object({ meshId: z.string(), node: nodeIdSchema });
export type SetupResult = z.infer<typeof setupResultSchema>;

/** Response of `POST /api/v2/setup/code`, which takes the Pi's own login. */
export const revealedCodeSchema = z.object({ code: z.string() });
export type RevealedCode = z.infer<typeof revealedCodeSchema>;

/** Body of `POST /api/v2/recovery`, which resets an admin's password and second factor. */
export const recoveryRequestSchema = z.strictObject({
  resetCode: z
    .string()
    .min(1, "enter the reset code")
    .max(200)
    .describe("From `sudo pi-controller recover` on this node, or from reset-code.txt on its card"),
  kitKey: z.string().min(1, "enter the key of the emergency kit").max(10_000),
  userName: z.string().max(64).optional().describe("Needed only if there are several admins"),
  newPassword: newPasswordSchema,
});
export type RecoveryRequest = z.infer<typeof recoveryRequestSchema>;

export const recoveryResultSchema = z.object({ userName: z.string() });
export type RecoveryResult = z.infer<typeof recoveryResultSchema>;

/** Body of `POST /api/v2/setup/preview-backup`. */
export const backupPreviewRequestSchema = z.strictObject({
  code: setupCodeSchema,
  backup: z.string("choose a backup").min(1, "choose a backup").describe("Contents of the backup file"),
  key: z
    .string("enter the key of the emergency kit")
    .min(1, "enter the key of the emergency kit")
    .max(10_000, "must be the key of an emergency kit")
    .optional()
    .describe("The emergency kit's key. A backup that was made without a kit takes `password` instead"),
  password: passwordSchema.optional().describe("The admin's password at the time of the backup"),
});
export type BackupPreviewRequest = z.infer<typeof backupPreviewRequestSchema>;

export const backupPreviewSchema = z.object({
  meshName: z.string(),
  madeAt: timestampSchema,
  nodes: z.array(
    z.object({ name: z.string(), displayName: z.string().optional(), model: z.string().nullable() }),
  ),
  preparations: z
    .array(z.string())
    .describe("What to do on the new Pi first, so that everything comes back at once"),
});
export type BackupPreview = z.infer<typeof backupPreviewSchema>;

/** Body of `POST /api/v2/setup/restore`, which creates a mesh from a backup on an unclaimed node. */
export const restoreRequestSchema = z
  .strictObject({
    ...backupPreviewRequestSchema.shape,
    /** An admin of the mesh that was backed up. */
    userName: userNameSchema,
    newPassword: newPasswordSchema
      .optional()
      .describe("A new password for the admin, if the old one is lost. It takes the kit's key"),
    replaces: nodeNameSchema
      .nullable()
      .optional()
      .describe(
        "The node that this one replaces. It takes over that node's name, labels and reservations, and drives its " +
          "outputs. Omit it to choose later",
      ),
    stolen: z
      .boolean()
      .optional()
      .describe(
        "True if a card was stolen: the mesh gets a new root certificate, and all API tokens and client certificates end. " +
          "False keeps them all. If omitted, a new password ends the admin's own",
      ),
  })
  .refine(({ newPassword, password }) => (newPassword === undefined) !== (password === undefined), {
    path: ["password"],
    error: "enter the admin's password, or choose a new one",
  });
export type RestoreRequest = z.infer<typeof restoreRequestSchema>;

export const principalViewSchema = z.object({
  /** Null for a caller who has no account in the mesh. */
  userId: z.string().nullable(),
  userName: z.string(),
  /** Omitted if it equals `userName`. */
  displayName: z.string().optional(),
  roles: z.array(z.string()),
  /** The effective rules: those of all roles, narrowed by the credential's scope. */
  rules: z.array(ruleSchema),
  via: z.enum(["session", "api-token", "jwt", "client-certificate", "oidc", "unix-group", "job", "tablet"]),
  /** When the session expires unless it is used. Null for other credentials. */
  idleExpiresAt: timestampSchema.nullable(),
  expiresAt: timestampSchema.nullable(),
  /** Whether this user can unseal the authority, and so approve, revoke and change users. */
  canUnseal: z.boolean(),
  /** Set while the user lacks a required second factor. The session can only set one up, and stop outputs. */
  mustSetUpSecondFactor: z.boolean().optional(),
});
export type PrincipalView = z.infer<typeof principalViewSchema>;

/** Why a peer currently cannot write to its disk. */
export const storageProblemSchema = z.enum(["full", "read-only", "failing"]);
export type StorageProblem = z.infer<typeof storageProblemSchema>;

/** A node through which a client can reach the mesh. */
const entryNodeSchema = z.object({
  id: nodeIdSchema,
  name: z.string(),
  state: membershipStateSchema,
  apiUrls: z.array(z.string()),
  /** True if it is at another site, in which case the first URL is the one at which the serving node reaches it. */
  remote: z.boolean().optional(),
  /** The public key that signs its TLS certificates, as SPKI in base64. Omitted until an admin has certified the node. */
  issuerKey: z.string().optional(),
});
export type EntryNode = z.infer<typeof entryNodeSchema>;

/** Response of `GET /api/v2/session`, which needs no login. The web UI chooses its first page from it. */
export const sessionStatusSchema = z.object({
  /** An `unclaimed` node belongs to no mesh yet, and shows only its set-up page. */
  state: z.enum(["unclaimed", "member"]),
  node: nodeIdSchema,
  nodeName: nodeNameSchema,
  /** Groups of letters and digits, for people to compare. */
  fingerprint: z.string(),
  /** Null while unclaimed. */
  meshName: z.string().nullable(),
  /** Omitted if it equals `meshName`. */
  meshDisplayName: z.string().optional(),
  principal: principalViewSchema.nullable(),
  /** For the web UI: the user whose session in this browser has ended because they are disabled. */
  disabledUserId: z.string().optional(),
  /** Up to 16 nodes, alive ones first, so that any user can go on if this one goes down. Omitted without a login. */
  nodes: z.array(entryNodeSchema).optional(),
  /** The name of the OpenID provider, if one is configured. */
  oidc: z.object({ label: z.string() }).nullable(),
  /** How many days a login with `remember` lasts. 0 or omitted if this node does not offer that. */
  rememberDays: z.int().optional(),
  /** Set while this machine's clock is wrong; negative if it is ahead. Expiry then uses the mesh time. */
  clock: z.object({ behindByMs: z.number() }).nullable(),
  /** Set while this node cannot write to its disk. */
  storage: storageProblemSchema.nullable().optional(),
  /** Set once the mesh has a new root certificate. Trust it only if a root that you have has signed its `rootEndorsementText`. */
  rootReplacement: z
    .object({
      /** In PEM format. */
      certificate: z.string(),
      /** ECDSA with SHA-256, as DER in base64url. */
      endorsement: z.string(),
      isFinished: z.boolean(),
    })
    .optional(),
  /** When an unclaimed node accepts the next attempt at its set-up code. */
  lockedUntil: timestampSchema.nullable(),
  /** True while an unclaimed node gives its set-up code for the Pi's own user and password. */
  acceptsLogin: z.boolean().optional(),
});
export type SessionStatus = z.infer<typeof sessionStatusSchema>;

/** Body of `POST /api/v2/session`. */
export const loginRequestSchema = z.strictObject({
  userName: z.string("enter your user name").min(1, "enter your user name").max(64),
  password: passwordSchema,
  /** Without it, the right password of a user with a second factor gives UNAUTHENTICATED with the field `code`. */
  code: oneTimeCodeSchema.optional(),
  remember: z
    .boolean()
    .optional()
    .describe("Stay logged in, even after the browser closes (by default for 30 days)"),
});
export type LoginRequest = z.infer<typeof loginRequestSchema>;

/** Body of requests that only need the caller's password as confirmation. */
export const confirmationSchema = z.strictObject({ password: passwordSchema });
export type Confirmation = z.infer<typeof confirmationSchema>;

// Sessions and tokens.

export const sessionViewSchema = z.object({
  id: z.string(),
  node: nodeIdSchema,
  userId: z.string().nullable(),
  userName: z.string(),
  via: z.enum(["password", "oidc"]),
  current: z.boolean(),
  address: z.string(),
  userAgent: z.string(),
  createdAt: timestampSchema,
  lastUsedAt: timestampSchema,
  idleExpiresAt: timestampSchema,
  expiresAt: timestampSchema,
});
export type SessionView = z.infer<typeof sessionViewSchema>;

export const unansweredNodeSchema = z.object({
  node: nodeIdSchema,
  name: z.string(),
  reason: z.enum(["unreachable", "refused"]).describe("`refused`: it does not accept your login"),
});
export type UnansweredNode = z.infer<typeof unansweredNodeSchema>;

export const sessionListSchema = z.object({
  items: z.array(sessionViewSchema),
  unanswered: z
    .array(unansweredNodeSchema)
    .optional()
    .describe("Nodes whose sessions may be missing or out of date. Omitted if there are none"),
});
export type SessionList = z.infer<typeof sessionListSchema>;

/** Request and response of `POST /api/v2/session/link`. */
export const pageLinkSchema = z.object({
  path: z.string().max(4_096).startsWith("/api/"),
});

/** Response of `POST /api/v2/session/jwt`: a token that every node of the mesh accepts for a few minutes. */
export const jwtSchema = z.object({ token: z.string(), expiresAt: timestampSchema });
export type Jwt = z.infer<typeof jwtSchema>;

export const apiTokenRequestSchema = z.strictObject({
  name: z.string("must not be empty").min(1, "must not be empty").max(100).describe("Name of the token"),
  scope: z
    .array(ruleSchema)
    .min(1)
    .max(64)
    .optional()
    .describe("Limit the token to these rights (default: all rights of its user)"),
  expiresInDays: countSchema(3_650, " of days").describe("How long it stays valid"),
  password: passwordSchema,
});
export type ApiTokenRequest = z.infer<typeof apiTokenRequestSchema>;
/** An API token, without its secret. */
export const apiTokenViewSchema = z.object({
  /** Identifies the token, and is no secret. */
  id: z.string(),
  /** What its user called it. */
  name: z.string(),
  /** The user in whose name it acts. */
  userId: z.string(),
  /** That user's name. */
  userName: z.string(),
  /** Null if the token has all rights of its user. */
  scope: z.array(ruleSchema).nullable(),
  /** When it was issued. */
  createdAt: timestampSchema,
  /** When it stops working. */
  expiresAt: timestampSchema,
  /** The node that issued it. All nodes accept it. */
  node: nodeIdSchema,
  /** Only a valid token is accepted. */
  state: z.enum(["valid", "expired", "revoked"]),
});
export type ApiTokenView = z.infer<typeof apiTokenViewSchema>;
export const apiTokenListSchema = z.object({ items: z.array(apiTokenViewSchema) });
/** The only response that contains the token itself. */
export const newApiTokenSchema = apiTokenViewSchema.extend({ token: z.string() });
export type NewApiToken = z.infer<typeof newApiTokenSchema>;

/** The largest backup that can be restored. A backup is ASCII text. */
export const MAX_BACKUP_FILE_BYTES = 24 * 1024 ** 2;
