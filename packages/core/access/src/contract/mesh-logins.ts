import { procedure } from "@pi-controller/procedures/contract";
import {
  confirmationSchema,
  nodeIdSchema,
  sessionListSchema,
  timestampSchema,
  type UnansweredNode,
  unansweredNodeSchema,
} from "@pi-controller/schema";
import * as z from "zod";
import { confirmedByPassword } from "./confirmation.ts";
import { ownOrAllSchema } from "./logins.ts";
import { theftFields } from "./removal.ts";
import { userIdSchema } from "./users.ts";

const loginViewSchema = z.object({
  kind: z.enum(["session", "api-token", "client-certificate"]),
  id: z.string().describe("For a certificate, its fingerprint"),
  name: z.string().describe("For a session, the browser's user agent"),
  userId: z.string().nullable(),
  userName: z.string(),
  current: z.boolean().describe("Whether this request was made with it"),
  createdAt: timestampSchema,
  expiresAt: timestampSchema.describe("For a session, unless it is used again"),
  node: nodeIdSchema.optional().describe("A session's node"),
  nodeName: z.string().optional(),
  via: z.enum(["password", "oidc"]).optional().describe("How a session logged in"),
  address: z.string().optional().describe("Where a session logged in from"),
  lastUsedAt: timestampSchema.optional().describe("Known for a session whose node has answered"),
  dependentRecords: z.int().describe("How many signed jobs, rules and settings were made with it"),
});
export type LoginView = z.infer<typeof loginViewSchema>;

const loginListSchema = z.object({
  items: z.array(loginViewSchema),
  unanswered: z.array(unansweredNodeSchema).describe("Nodes whose sessions may be missing"),
});
export type LoginList = z.infer<typeof loginListSchema>;

export const listLogins = procedure({
  name: "logins.list",
  summary: "List your sessions on all nodes, with your valid API tokens and client certificates",
  description: "Other users' tokens and certificates are included only if you have the right to list them.",
  input: ownOrAllSchema,
  output: loginListSchema,
  right: "authenticated",
  allUsersRight: { verb: "list", resource: "sessions" },
  effect: "read",
  errors: [],
  http: { method: "GET", path: "/api/v2/logins" },
});

export const listNodeSessions = procedure({
  name: "sessions.list-on-node",
  summary: "List the sessions of one node",
  input: z.object({ node: nodeIdSchema, all: z.boolean(), id: z.string().max(40).optional() }),
  output: sessionListSchema,
  right: "authenticated",
  effect: "read",
  at: ({ node }) => node,
});

const logoutRequestSchema = confirmationSchema.extend({
  revokeTokens: z.boolean().optional().describe("Also revoke API tokens and client certificates"),
  keepCurrent: z
    .boolean()
    .optional()
    .describe("Keep the session, token or certificate that makes this request"),
  ...theftFields,
});
export type LogoutRequest = z.infer<typeof logoutRequestSchema>;

const logoutResultSchema = z.object({
  revoked: z.array(z.string()).describe("The names of the revoked tokens and certificates"),
  remaining: z.array(z.string()).describe("The names of those that still work"),
  lapsedRecords: z
    .int()
    .describe("How many signed jobs, rules and settings are up for review, because the access was stolen"),
  unanswered: z.array(unansweredNodeSchema).describe("Nodes that have not confirmed the logout"),
});
export type LogoutResult = z.infer<typeof logoutResultSchema>;

export const logOutEverywhere = procedure({
  ...confirmedByPassword,
  name: "logins.revoke-all",
  summary: "Log out everywhere: end your sessions on all nodes, even those that are off",
  announcement: null,
  description:
    "What the sessions have signed stays valid. Client certificates are revoked only if you are an admin.",
  input: logoutRequestSchema,
  output: logoutResultSchema,
  right: "authenticated",
  effect: "destructive",
  errors: ["FAILED_PRECONDITION"],
  http: { method: "POST", path: "/api/v2/logins/revoke-all" },
});

export const logOutToken = procedure({
  name: "api-tokens.log-out",
  summary: "Let the API token of this request expire now",
  description: "Unlike a revocation, it needs no password, and what the token has signed keeps running.",
  input: z.strictObject({}),
  output: z.null(),
  returns: "The token has expired",
  right: "authenticated",
  changes: "state",
  effect: "destructive",
  idempotency: "none",
  isUntimed: true,
  errors: ["FAILED_PRECONDITION"],
  http: { method: "POST", path: "/api/v2/api-tokens/log-out" },
});

export const logOutUser = procedure({
  ...confirmedByPassword,
  name: "users.log-out",
  summary: "Log a user out everywhere, as an admin",
  announcement: null,
  description: "What their sessions have signed stays valid, and so does their password.",
  input: logoutRequestSchema.extend({ id: userIdSchema }),
  output: logoutResultSchema,
  right: { verb: "update", resource: "users", name: "id" },
  effect: "destructive",
  errors: ["NOT_FOUND", "FAILED_PRECONDITION"],
  http: { method: "POST", path: "/api/v2/users/{id}/log-out", body: logoutRequestSchema },
});

/** Explains why a list lacks a node's sessions. */
export function unlistedText({ name, reason }: UnansweredNode): string {
  const cause = {
    unreachable: "did not answer",
    refused: "does not accept this login",
  };
  return `${name} ${cause[reason]}, so some of its sessions may be missing.`;
}

/** The outcome of logging out everywhere, as sentences. */
export function logoutTexts({ lapsedRecords, remaining, revoked, unanswered }: LogoutResult): string[] {
  const records = lapsedRecords === 1 ? "job, rule or setting is" : "jobs, rules or settings are";
  return [
    `The sessions have ended on all nodes${unanswered.length > 0 ? " that confirmed the logout" : ""}.`,
    ...unanswered.map(
      ({ name }) => `${name} has not confirmed. It ends its sessions as soon as it hears from another node.`,
    ),
    revoked.length > 0 && `Revoked: ${revoked.join(", ")}.`,
    remaining.length > 0 && `Tokens and certificates that still work: ${remaining.join(", ")}.`,
    lapsedRecords > 0 && `${lapsedRecords} signed ${records} up for review.`,
  ].filter((text) => text !== false);
}
