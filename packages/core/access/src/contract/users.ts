import { procedure } from "@pi-controller/procedures/contract";
import {
  confirmationSchema,
  roleChangeSchema,
  roleListSchema,
  roleNameSchema,
  roleViewSchema,
  secondFactorPolicyChangeSchema,
  secondFactorPolicySchema,
  type UserView,
  userChangeSchema,
  userCreationSchema,
  userListSchema,
  userViewSchema,
} from "@pi-controller/schema";
import * as z from "zod";
import { confirmedByPassword } from "./confirmation.ts";
import { takeoverFields, theftFields } from "./removal.ts";

const users = "/api/v2/users";
const secondFactorPolicy = "/api/v2/second-factor-policy";
const roles = "/api/v2/roles";
/** Strict, because the audit log stores valid ids from the path, and must not store a token pasted by mistake. */
export const userIdSchema = z.string().regex(/^user-[a-z0-9]{1,64}$/, "must be the id of a user");
const user = { id: userIdSchema };
const change = userChangeSchema.extend(takeoverFields);
const removal = confirmationSchema.extend(takeoverFields);
const roleChange = roleChangeSchema.extend(theftFields);
const role = { name: roleNameSchema.describe("Name of the role") };

export function userStateOf({
  disabled,
  invitation,
}: Pick<UserView, "disabled" | "invitation">): "active" | "disabled" | "invited" | "link expired" {
  if (disabled) return "disabled";
  if (invitation === undefined) return "active";
  return invitation.isExpired ? "link expired" : "invited";
}

export const listUsers = procedure({
  name: "users.list",
  summary: "List the users",
  input: z.strictObject({}),
  output: userListSchema,
  returns: "All users",
  right: { verb: "list", resource: "users" },
  errors: [],
  http: { method: "GET", path: users },
});

export const listUserNames = procedure({
  name: "users.list-names",
  summary: "List the users' display names",
  description:
    "Lets the page say who switched a device. A token that may not list users gets only its own user.",
  input: z.strictObject({}),
  output: z.object({ items: z.array(z.object({ name: z.string(), displayName: z.string() })) }),
  returns: "The users who have a display name",
  right: "authenticated",
  effect: "read",
  errors: [],
  http: { method: "GET", path: "/api/v2/user-names", isInternal: true },
});

export const createUser = procedure({
  ...confirmedByPassword,
  name: "users.create",
  summary: "Add a user",
  announcement: null,
  input: userCreationSchema,
  output: userViewSchema,
  returns: "The user was added",
  right: { verb: "create", resource: "users" },
  errors: ["UNAUTHENTICATED", "ALREADY_EXISTS"],
  http: { method: "POST", path: users, status: 201, isLocated: true },
});

export const getUser = procedure({
  name: "users.get",
  summary: "Show one user",
  input: z.strictObject(user),
  output: userViewSchema,
  returns: "The user",
  right: { verb: "get", resource: "users", name: "id" },
  errors: ["NOT_FOUND"],
  isRevised: true,
  http: { method: "GET", path: `${users}/{id}` },
});

export const updateUser = procedure({
  ...confirmedByPassword,
  name: "users.update",
  summary: "Change a user's roles, disable the user, or reset their password",
  announcement: null,
  description:
    "Fields that are left out are not changed. A new password ends the user's sessions and API tokens, and removes their second factor.",
  input: change.extend(user),
  output: userViewSchema,
  returns: "The changed user",
  right: { verb: "update", resource: "users", name: "id" },
  errors: ["NOT_FOUND", "FAILED_PRECONDITION"],
  isRevised: true,
  http: { method: "PATCH", path: `${users}/{id}`, body: change },
});

export const removeUser = procedure({
  ...confirmedByPassword,
  name: "users.remove",
  summary: "Remove a user permanently",
  announcement: null,
  description:
    "Removing an admin needs more than half of the nodes. Without them, the request fails after it has disabled the user and " +
    "removed their admin role; repeat it later. With `stolen`, it also accepts the id of a user who has been removed.",
  input: removal.extend(user),
  output: z.null(),
  returns: "The user is removed",
  right: { verb: "delete", resource: "users", name: "id" },
  errors: ["NOT_FOUND", "FAILED_PRECONDITION"],
  meanings: {
    FAILED_PRECONDITION: "The user is the last admin, or could only be demoted and disabled",
  },
  isRevised: true,
  http: { method: "POST", path: `${users}/{id}/remove`, body: removal },
});

export const resetSecondFactor = procedure({
  ...confirmedByPassword,
  name: "users.reset-second-factor",
  summary: "Remove the second factor of a user who has lost it",
  announcement: null,
  description: "Ends the user's sessions. Their password and API tokens stay valid.",
  input: confirmationSchema.extend(user),
  output: z.null(),
  returns: "The second factor is removed",
  right: { verb: "update", resource: "users", name: "id" },
  errors: ["NOT_FOUND", "FAILED_PRECONDITION"],
  http: { method: "POST", path: `${users}/{id}/reset-second-factor`, body: confirmationSchema },
});

export const getSecondFactorPolicy = procedure({
  name: "second-factor.get-policy",
  summary: "Show who must have a second factor",
  input: z.strictObject({}),
  output: secondFactorPolicySchema,
  right: { verb: "list", resource: "users" },
  isUntimed: true,
  http: { method: "GET", path: secondFactorPolicy, revisedPart: ({ requiredOf }) => requiredOf },
});

export const requireSecondFactor = procedure({
  ...confirmedByPassword,
  name: "second-factor.require",
  summary: "Require a second factor of everybody, of admins, or of nobody",
  announcement: null,
  description:
    "Users who lack one can still log in with their password, but only to set one up or to stop outputs.",
  input: secondFactorPolicyChangeSchema,
  output: secondFactorPolicySchema,
  right: { verb: "update", resource: "users" },
  errors: ["FAILED_PRECONDITION"],
  meanings: { FAILED_PRECONDITION: "You have no second factor yourself" },
  http: { method: "PUT", path: secondFactorPolicy, revisedPart: ({ requiredOf }) => requiredOf },
});

export const listRoles = procedure({
  name: "roles.list",
  summary: "List all roles, built-in and custom",
  input: z.strictObject({}),
  output: roleListSchema,
  returns: "All roles",
  right: { verb: "list", resource: "roles" },
  errors: [],
  http: { method: "GET", path: roles },
});

export const getRole = procedure({
  name: "roles.get",
  summary: "Show one role",
  input: z.strictObject(role),
  output: roleViewSchema,
  returns: "The role",
  right: { verb: "get", resource: "roles", name: "name" },
  errors: ["NOT_FOUND"],
  isRevised: true,
  http: { method: "GET", path: `${roles}/{name}` },
});

export const putRole = procedure({
  ...confirmedByPassword,
  name: "roles.put",
  summary: "Create or replace a role",
  announcement: "saved a role",
  input: roleChange.extend(role),
  output: roleViewSchema,
  returns: "The saved role",
  right: { verb: "update", resource: "roles", name: "name" },
  errors: ["FAILED_PRECONDITION"],
  isRevised: true,
  http: { method: "PATCH", path: `${roles}/{name}`, body: roleChange },
});

export const removeRole = procedure({
  ...confirmedByPassword,
  name: "roles.remove",
  summary: "Remove a role that no user has",
  announcement: "removed a role",
  input: confirmationSchema.extend(role),
  output: z.null(),
  returns: "The role is removed",
  right: { verb: "delete", resource: "roles", name: "name" },
  errors: ["NOT_FOUND", "FAILED_PRECONDITION"],
  isRevised: true,
  http: { method: "POST", path: `${roles}/{name}/remove`, body: confirmationSchema },
});
