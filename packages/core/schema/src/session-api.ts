import * as z from "zod";
import { ruleSchema, userNameSchema } from "./access.ts";
import { newPasswordSchema, passwordSchema, setupCodeSchema } from "./credentials.ts";
import {
  countSchema,
  displayNameSchema,
  nodeIdSchema,
  nodeNameSchema,
  timestampSchema,
} from "./primitives.ts";
import { releasedRuleSchema, splitRulesShape } from "./released-rules.ts";

// This node, before and after it belongs to a mesh.

/** Body of `POST /api/v1/setup`, on a node that belongs to no mesh: makes a mesh with this node in it. */
export const setupRequestSchema = z.strictObject({
  code: setupCodeSchema,
  meshName: nodeNameSchema,
  /** What people call the mesh, as `Zu Hause`; `meshName` when left out. */
  meshDisplayName: displayNameSchema.optional(),
  nodeName: nodeNameSchema.optional(),
  userName: userNameSchema,
  password: newPasswordSchema,
});
export type SetupRequest = z.infer<typeof setupRequestSchema>;

/** Answer of `POST /api/v1/setup`: the mesh is made; this node serves it in a moment, at the same address. */
export const setupResultSchema = z.object({ meshId: z.string(), node: nodeIdSchema });
export type SetupResult = z.infer<typeof setupResultSchema>;

/**
 * Body of `POST /api/v1/setup/restore`, on a node that belongs to no mesh: makes a mesh with the users, quotas, clusters and
 * nodes that a backup has.
 */
export const restoreRequestSchema = z
  .strictObject({
    code: setupCodeSchema,
    backup: z.string("choose a backup").min(1, "choose a backup").describe("The file, as text"),
    key: z
      .string("enter the key of the emergency kit")
      .min(1, "enter the key of the emergency kit")
      .max(10_000, "must be the key of an emergency kit"),
    /** An admin of the mesh that was backed up. */
    userName: userNameSchema,
    password: passwordSchema.optional().describe("The admin's, as it was when the backup was made"),
    newPassword: newPasswordSchema.optional().describe("Instead, where the admin's is forgotten"),
    replaces: nodeNameSchema
      .nullable()
      .optional()
      .describe(
        "Name of the node whose place this one takes, with its name, labels and reservations; its outputs are then " +
          "driven here. Left out or null: none, and you choose later",
      ),
  })
  .refine(({ newPassword, password }) => (newPassword === undefined) !== (password === undefined), {
    path: ["password"],
    error: "enter the admin's password, or choose a new one",
  });
export type RestoreRequest = z.infer<typeof restoreRequestSchema>;

export const principalViewSchema = z.object({
  /** Null for somebody who is known by an OpenID provider alone. */
  userId: z.string().nullable(),
  userName: z.string(),
  /** What people call the user; left out where that is `userName`. */
  displayName: z.string().optional(),
  roles: z.array(z.string()),
  /** What may be done, all roles and the scope of the credential taken together. */
  ...splitRulesShape,
  via: z.enum(["session", "api-token", "jwt", "client-certificate", "oidc"]),
  /** Of a session: when it ends unless it is used, and in any case. */
  idleExpiresAt: timestampSchema.nullable(),
  expiresAt: timestampSchema.nullable(),
  /** Whether this user can unseal the authority, and so approve, revoke and change users. */
  canUnseal: z.boolean(),
});
export type PrincipalView = z.infer<typeof principalViewSchema>;

/** Why a peer stores nothing at the moment. */
export const storageProblemSchema = z.enum(["full", "read-only", "failing"]);
export type StorageProblem = z.infer<typeof storageProblemSchema>;
/** What each of them is, after "The disk of NODE", and what people can do. */
export const storageAdvice: Readonly<
  Record<StorageProblem, { readonly is: string; readonly remedy: string }>
> = {
  full: {
    is: "is full",
    remedy: "Free some space, for example by deleting old logs: sudo journalctl --vacuum-size=50M",
  },
  "read-only": {
    is: "is read-only",
    remedy:
      "Linux does this when a card starts to fail: restart the machine, and replace the card if it happens again",
  },
  failing: {
    is: "cannot be written to",
    remedy: "Look for disk errors in the output of dmesg, and replace the card if there are any",
  },
};

/** Answer of `GET /api/v1/session`, which anybody may ask: what the UI has to show first. */
export const sessionStatusSchema = z.object({
  /** `unclaimed`: belongs to no mesh yet, and shows its set-up page alone. */
  state: z.enum(["unclaimed", "member"]),
  node: nodeIdSchema,
  nodeName: nodeNameSchema,
  /** For people to compare: groups of letters and digits. */
  fingerprint: z.string(),
  /** Null while unclaimed. */
  meshName: z.string().nullable(),
  /** What people call the mesh; left out where that is `meshName`. */
  meshDisplayName: z.string().optional(),
  principal: principalViewSchema.nullable(),
  /** Whether a login through an OpenID provider is set up here, and what it is called. */
  oidc: z.object({ label: z.string() }).nullable(),
  /** Set while this machine's own clock is wrong: what expires is judged by a better one. Negative when it is ahead. */
  clock: z.object({ behindByMs: z.number() }).nullable(),
  /** Set while this node refuses whatever would have to last. */
  storage: storageProblemSchema.nullable().optional(),
  /** Of an unclaimed node: when its set-up code may be tried again. */
  lockedUntil: timestampSchema.nullable(),
});
export type SessionStatus = z.infer<typeof sessionStatusSchema>;

/** Body of `POST /api/v1/session`. */
export const loginRequestSchema = z.strictObject({
  userName: z.string("enter your user name").min(1, "enter your user name").max(64),
  password: passwordSchema,
});
export type LoginRequest = z.infer<typeof loginRequestSchema>;

/** Body of whatever asks for the acting user's password again, and of nothing else. */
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
export const sessionListSchema = z.object({ items: z.array(sessionViewSchema) });
export type SessionList = z.infer<typeof sessionListSchema>;

/** Answer of `POST /api/v1/session/jwt`: proves to any node of the mesh, for minutes, who asked for it. */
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
export const apiTokenViewSchema = z.object({
  id: z.string(),
  name: z.string(),
  userId: z.string(),
  userName: z.string(),
  /** Null if the token has all rights of its user. Split like `splitRulesShape`; `joinScope` reassembles it. */
  scope: z.array(releasedRuleSchema).nullable(),
  laterScope: splitRulesShape.laterRules,
  extraScope: splitRulesShape.extraRules,
  createdAt: timestampSchema,
  expiresAt: timestampSchema,
  node: nodeIdSchema,
  state: z.enum(["valid", "expired", "revoked"]),
});
export type ApiTokenView = z.infer<typeof apiTokenViewSchema>;
export const apiTokenListSchema = z.object({ items: z.array(apiTokenViewSchema) });
/** The one time that the token itself is shown. */
export const newApiTokenSchema = apiTokenViewSchema.extend({ token: z.string() });
export type NewApiToken = z.infer<typeof newApiTokenSchema>;

/** Returns an API token with its whole scope in `scope`. */
export function joinScope<View extends ApiTokenView>({ laterScope = [], extraScope = [], ...view }: View) {
  return { ...view, scope: view.scope && [...view.scope, ...laterScope, ...extraScope] };
}
