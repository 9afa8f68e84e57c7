// Users, roles and API tokens are statements of the authority or a user. These procedures give them the history and undo of a resource.
import { procedure } from "@pi-controller/procedures/contract";
import { resourceRevisionSchema } from "@pi-controller/procedures/resource";
import { apiTokenViewSchema, confirmationSchema, roleNameSchema } from "@pi-controller/schema";
import * as z from "zod";
import { confirmedByPassword } from "./confirmation.ts";
import { tokenFields } from "./logins.ts";
import { userIdSchema } from "./users.ts";

const user = z.strictObject({ id: userIdSchema });
const role = z.strictObject({ name: roleNameSchema.describe("Name of the role") });
const token = z.strictObject(tokenFields);
const undoBody = confirmationSchema.extend({
  to: z.string().min(1).max(32).optional().describe("The number or id of the revision to go back to"),
});

const history = {
  output: z.object({ items: z.array(resourceRevisionSchema) }),
  effect: "read",
  errors: ["NOT_FOUND"],
} as const;
const undo = {
  ...confirmedByPassword,
  output: resourceRevisionSchema,
  returns: "The new revision",
  errors: ["NOT_FOUND", "FAILED_PRECONDITION"],
  isRevised: true,
} as const;
const AS_SEEN = "Each node lists and numbers the revisions that it has seen.";

export const userHistory = procedure({
  ...history,
  name: "users.history",
  summary: "List the latest revisions of a user, newest first",
  description: AS_SEEN,
  input: user,
  right: { verb: "get", resource: "users", name: "id" },
  http: { method: "GET", path: "/api/v2/users/{id}/history" },
});

export const undoUser = procedure({
  ...undo,
  name: "users.undo",
  summary: "Undo the last change of a user, or go back to an earlier revision",
  description: "It never brings back a removed user, an earlier password, or logins that have ended.",
  announcement: null,
  input: undoBody.extend(user.shape),
  right: { verb: "update", resource: "users", name: "id" },
  http: { method: "POST", path: "/api/v2/users/{id}/undo", body: undoBody },
});

export const roleHistory = procedure({
  ...history,
  name: "roles.history",
  summary: "List the latest revisions of a custom role, newest first",
  description: AS_SEEN,
  input: role,
  right: { verb: "get", resource: "roles", name: "name" },
  http: { method: "GET", path: "/api/v2/roles/{name}/history" },
});

export const undoRole = procedure({
  ...undo,
  name: "roles.undo",
  summary: "Undo the last change of a role, or go back to an earlier revision",
  announcement: "undid a change of a role",
  input: undoBody.extend(role.shape),
  right: { verb: "update", resource: "roles", name: "name" },
  http: { method: "POST", path: "/api/v2/roles/{name}/undo", body: undoBody },
});

export const getApiToken = procedure({
  name: "api-tokens.get",
  summary: "Show an API token: your own, or any user's as an admin",
  input: token,
  output: apiTokenViewSchema,
  returns: "The token, without its secret",
  right: "authenticated",
  effect: "read",
  errors: ["NOT_FOUND"],
  isRevised: true,
  http: { method: "GET", path: "/api/v2/api-tokens/{id}" },
});

export const apiTokenHistory = procedure({
  ...history,
  name: "api-tokens.history",
  summary: "Show who created and revoked an API token, and when",
  input: token,
  right: "authenticated",
  http: { method: "GET", path: "/api/v2/api-tokens/{id}/history" },
});

export const undoApiToken = procedure({
  ...undo,
  name: "api-tokens.undo",
  summary: "Undo the creation of an API token, which revokes it",
  description: "A revocation cannot be undone.",
  announcement: "revoked an API token",
  input: undoBody.extend(token.shape),
  right: "authenticated",
  effect: "destructive",
  http: { method: "POST", path: "/api/v2/api-tokens/{id}/undo", body: undoBody },
});
