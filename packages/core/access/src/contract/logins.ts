import { procedure } from "@pi-controller/procedures/contract";
import {
  apiTokenListSchema,
  apiTokenRequestSchema,
  codeConfirmationSchema,
  confirmationSchema,
  jwtSchema,
  newApiTokenSchema,
  passwordChangeSchema,
  recoveryCodesSchema,
  secondFactorConfirmationSchema,
  secondFactorSetupSchema,
  secondFactorStatusSchema,
  sessionListSchema,
  terminalLoginApprovalSchema,
  terminalLoginCodeSchema,
  terminalLoginViewSchema,
} from "@pi-controller/schema";
import * as z from "zod";
import { confirmedByPassword } from "./confirmation.ts";
import { takeoverFields } from "./removal.ts";

const session = "/api/v2/session";
const secondFactor = `${session}/second-factor`;
const sessions = "/api/v2/sessions";
const apiTokens = "/api/v2/api-tokens";
/** The id of an API token or a join token. */
export const tokenFields = { id: z.string().regex(/^[a-z0-9]{1,32}$/, "must be the id of a token") };
/** The query for a list of the caller's own objects. `all=true` lists those of all users, and needs a right. */
export const ownOrAllSchema = z.strictObject({
  all: z.enum(["true", "false"]).optional().describe("Include those of other users"),
});

export const changePassword = procedure({
  ...confirmedByPassword,
  name: "session.change-password",
  summary: "Change your password",
  announcement: "changed their password",
  description: "Ends your other sessions on all nodes.",
  input: passwordChangeSchema,
  output: z.null(),
  returns: "The password is changed",
  right: "authenticated",
  errors: ["FAILED_PRECONDITION"],
  http: { method: "PUT", path: `${session}/password` },
});

export const getSecondFactor = procedure({
  name: "second-factor.get",
  summary: "Show whether you have a second factor, and how many recovery codes are left",
  input: z.strictObject({}),
  output: secondFactorStatusSchema,
  right: "authenticated",
  effect: "read",
  isOpenBeforeSecondFactor: true,
  http: { method: "GET", path: secondFactor },
});

export const beginSecondFactor = procedure({
  name: "second-factor.begin",
  summary: "Generate a key for an authenticator app",
  description: "Changes nothing until you confirm the key. `pictl account second-factor enable` does both.",
  input: z.strictObject({}),
  output: secondFactorSetupSchema,
  right: "authenticated",
  changes: "state",
  idempotency: "none",
  isUntimed: true,
  isSampled: true,
  isOpenBeforeSecondFactor: true,
  errors: ["ALREADY_EXISTS"],
  http: { method: "POST", path: `${secondFactor}/begin` },
});

export const confirmSecondFactor = procedure({
  ...confirmedByPassword,
  name: "second-factor.confirm",
  summary: "Turn your second factor on, with a new key and its first code",
  announcement: null,
  description: "Ends your other sessions on all nodes. API tokens and client certificates keep working.",
  input: secondFactorConfirmationSchema,
  output: recoveryCodesSchema,
  returns: "The recovery codes: they are only shown once",
  right: "authenticated",
  isOpenBeforeSecondFactor: true,
  errors: ["ALREADY_EXISTS", "FAILED_PRECONDITION"],
  http: { method: "POST", path: `${secondFactor}/confirm` },
});

export const verifySecondFactor = procedure({
  ...confirmedByPassword,
  name: "second-factor.verify",
  summary: "Enter a code, to make sensitive changes for ten minutes",
  description: "It counts for the session or token that sends it, on this node.",
  input: codeConfirmationSchema,
  output: z.null(),
  returns: "The code is right",
  right: "authenticated",
  changes: "state",
  errors: ["FAILED_PRECONDITION"],
  http: { method: "POST", path: `${secondFactor}/verify` },
});

export const disableSecondFactor = procedure({
  ...confirmedByPassword,
  name: "second-factor.disable",
  summary: "Turn your second factor off",
  announcement: null,
  description: "If one is required of you, your sessions can then do nothing but set up another.",
  input: codeConfirmationSchema,
  output: z.null(),
  returns: "The second factor is off",
  right: "authenticated",
  takesCode: true,
  errors: ["FAILED_PRECONDITION", "ABORTED"],
  http: { method: "POST", path: `${secondFactor}/disable` },
});

export const renewRecoveryCodes = procedure({
  ...confirmedByPassword,
  name: "second-factor.renew-codes",
  summary: "Replace your recovery codes",
  announcement: null,
  input: codeConfirmationSchema,
  output: recoveryCodesSchema,
  returns: "The new recovery codes: they are only shown once",
  right: "authenticated",
  takesCode: true,
  errors: ["FAILED_PRECONDITION", "ABORTED"],
  http: { method: "POST", path: `${secondFactor}/recovery-codes` },
});

export const createJwt = procedure({
  name: "session.create-jwt",
  summary: "Get a short-lived token that works on all nodes of the mesh",
  input: z.strictObject({}),
  output: jwtSchema,
  returns: "The token",
  right: "authenticated",
  changes: "state",
  isSampled: true,
  idempotency: "none",
  errors: [],
  http: { method: "POST", path: `${session}/jwt` },
});

export const createStopPass = procedure({
  name: "session.create-stop-pass",
  summary: "Get a token that only allows emergency stops, on all nodes",
  description: "For pages whose node may go down. Valid for 15 minutes.",
  input: z.strictObject({}),
  output: jwtSchema,
  returns: "The token",
  right: "authenticated",
  changes: "state",
  isFrequent: true,
  idempotency: "none",
  errors: [],
  http: { method: "POST", path: `${session}/stop-pass`, isInternal: true },
});

/** Carries the secret to which the web UI binds its sessions. A refusal for lack of it names this as its field. */
export const PAGE_KEY_HEADER = "x-page-key";

/** The `typ` of the JWT with which a page proves that it has the key of its failover pass. */
export const FAILOVER_PROOF_TYPE = "pi-failover-proof+jwt";
/** Joins a failover pass and its proof into one bearer token. No other token contains it. */
export const FAILOVER_SEPARATOR = "~";

export const TABLET_TOKEN_PREFIX = "pictab_";
/** A wall tablet gets its code as a terminal does, under this name and with the hash of its key. */
export const TABLET_LOGIN_NAME = "wall tablet";
export type TabletPurpose = "forward" | "login";

/** The text that a wall tablet signs to log in at a node, or to let that node forward its calls. */
export function tabletProofText(purpose: TabletPurpose, node: string): string {
  return `pi-controller tablet ${purpose} ${node}`;
}
/** The field that a refusal of a failover pass names if its session has ended. Any other refusal may be temporary. */
export const FAILOVER_ENDED_FIELD = "session";

const failoverPassSchema = jwtSchema.extend({
  remembered: z
    .boolean()
    .describe("Whether the session outlives the browser, so that the page may store the pass"),
});
export type FailoverPass = z.infer<typeof failoverPassSchema>;

export const createFailoverPass = procedure({
  name: "session.create-failover-pass",
  summary: "Get a pass with which a page operates devices through other nodes",
  description:
    "For pages whose node may go down. It works only with the page's key, and ends with the session.",
  input: z.strictObject({
    publicKey: z.base64url().max(128).describe("The page's key: an uncompressed P-256 point, in base64url"),
  }),
  output: failoverPassSchema,
  returns: "The pass",
  right: "authenticated",
  changes: "state",
  isFrequent: true,
  idempotency: "none",
  errors: [],
  http: { method: "POST", path: `${session}/failover-pass`, isInternal: true },
});

export const listSessions = procedure({
  name: "sessions.list",
  summary: "List your sessions on all nodes",
  input: ownOrAllSchema,
  output: sessionListSchema,
  returns: "The sessions",
  right: "authenticated",
  allUsersRight: { verb: "list", resource: "sessions" },
  effect: "read",
  errors: [],
  http: { method: "GET", path: sessions },
});

export const endSession = procedure({
  name: "sessions.end",
  summary: "End a session: your own, or any user's with the right to delete sessions",
  description:
    "Works on any node. If the session's node is off, it ends the session as soon as it is back in the mesh.",
  input: z.strictObject({
    id: z.string().regex(/^[A-Za-z0-9-]{1,40}$/, "must be the id of a session"),
  }),
  output: z.null(),
  returns: "The session has ended",
  right: "authenticated",
  changes: "state",
  allUsersRight: { verb: "delete", resource: "sessions" },
  isUntimed: true,
  errors: ["NOT_FOUND"],
  http: { method: "DELETE", path: `${sessions}/{id}` },
});

export const listApiTokens = procedure({
  name: "api-tokens.list",
  summary: "List your API tokens",
  input: ownOrAllSchema,
  output: apiTokenListSchema,
  returns: "The tokens, without their secrets",
  right: "authenticated",
  allUsersRight: { verb: "list", resource: "api-tokens" },
  effect: "read",
  errors: [],
  http: { method: "GET", path: apiTokens },
});

export const createApiToken = procedure({
  ...confirmedByPassword,
  name: "api-tokens.create",
  summary: "Create an API token for yourself",
  announcement: "created an API token",
  input: apiTokenRequestSchema,
  output: newApiTokenSchema,
  returns: "The token: it is only shown once",
  right: "authenticated",
  errors: ["FAILED_PRECONDITION"],
  http: { method: "POST", path: apiTokens, status: 201 },
});

const tokenRevocation = confirmationSchema.extend(takeoverFields);

export const revokeApiToken = procedure({
  ...confirmedByPassword,
  name: "api-tokens.revoke",
  summary: "Revoke an API token: your own, or any user's as an admin",
  announcement: "revoked an API token",
  input: tokenRevocation.extend(tokenFields),
  output: z.null(),
  returns: "The token is revoked",
  right: "authenticated",
  effect: "destructive",
  errors: ["NOT_FOUND", "FAILED_PRECONDITION"],
  http: { method: "POST", path: `${apiTokens}/{id}/revoke`, body: tokenRevocation },
});

export const findTerminalLogin = procedure({
  name: "terminal-logins.find",
  summary: "Look up a program's pending login by its code",
  input: terminalLoginCodeSchema,
  output: terminalLoginViewSchema,
  right: "authenticated",
  effect: "read",
  // The code is a secret, so the audit log shows who tried one.
  isSecret: true,
  http: { method: "POST", path: "/api/v2/terminal-logins/find", isInternal: true },
});

export const approveTerminalLogin = procedure({
  name: "terminal-logins.approve",
  summary: "Approve a program's login by its code",
  description:
    "The program gets an API token in your name. Only approve a code that is shown in your own terminal.",
  input: terminalLoginApprovalSchema,
  output: z.null(),
  right: "authenticated",
  changes: "credentials",
  announcement: "gave a program an API token",
  isUntimed: true,
  http: { method: "POST", path: "/api/v2/terminal-logins/approve", isInternal: true },
});
