import * as z from "zod";
import { roleNameSchema, ruleSchema, userNameSchema } from "./access.ts";
import { newPasswordSchema, passwordSchema } from "./credentials.ts";
import { displayNameSchema, timestampSchema } from "./primitives.ts";
import { splitRulesShape } from "./released-rules.ts";

export const userViewSchema = z.object({
  id: z.string(),
  name: userNameSchema,
  /** A free-form name such as `Jürgen Groß`. Omitted if it equals `name`. */
  displayName: z.string().optional(),
  roles: z.array(z.string()),
  disabled: z.boolean(),
  oidcSubject: z.string().nullable(),
  createdAt: timestampSchema,
  updatedAt: timestampSchema,
  canUnseal: z.boolean(),
  self: z.boolean(),
});
export type UserView = z.infer<typeof userViewSchema>;
export const userListSchema = z.object({ items: z.array(userViewSchema) });
export type UserList = z.infer<typeof userListSchema>;

/** Body of `POST /api/v1/users`. As in all requests, `password` is the caller's own. */
export const userCreationSchema = z.strictObject({
  name: userNameSchema.describe("Login name"),
  displayName: displayNameSchema.optional().describe("Name to show to people; may have any characters"),
  roles: z.array(roleNameSchema).max(32).describe("The user's roles"),
  newPassword: newPasswordSchema,
  oidcSubject: z
    .string()
    .min(1)
    .max(255)
    .nullable()
    .optional()
    .describe("The user's subject at the OpenID provider"),
  password: passwordSchema,
});
export type UserCreation = z.infer<typeof userCreationSchema>;

/**
 * Body of `PUT /api/v1/users/{id}`. Omitted fields are unchanged. `newPassword` also ends the user's tokens and
 * sessions.
 */
export const userChangeSchema = z.strictObject({
  /** Null removes it. */
  displayName: displayNameSchema
    .nullable()
    .optional()
    .describe("Name to show to people; may have any characters"),
  roles: z.array(roleNameSchema).max(32).optional().describe("The user's roles"),
  disabled: z.boolean().optional().describe("Keep the user from logging in"),
  newPassword: newPasswordSchema.optional(),
  oidcSubject: z
    .string()
    .min(1)
    .max(255)
    .nullable()
    .optional()
    .describe("The user's subject at the OpenID provider"),
  password: passwordSchema,
});
export type UserChange = z.infer<typeof userChangeSchema>;

/** Body of `PUT /api/v1/session/password`. The change ends the caller's other sessions on all nodes. */
export const passwordChangeSchema = z.strictObject({
  password: passwordSchema,
  newPassword: newPasswordSchema,
});
export type PasswordChange = z.infer<typeof passwordChangeSchema>;

export const roleViewSchema = z.object({
  name: roleNameSchema,
  description: z.string(),
  ...splitRulesShape,
  builtIn: z.boolean(),
});
export type RoleView = z.infer<typeof roleViewSchema>;
export const roleListSchema = z.object({ items: z.array(roleViewSchema) });
export type RoleList = z.infer<typeof roleListSchema>;
/** Body of `PUT /api/v1/roles/{name}`, which creates or replaces the role. */
export const roleChangeSchema = z.strictObject({
  description: z.string().max(200).optional().describe("Free text about the role"),
  rules: z.array(ruleSchema).max(64).describe("What the role allows"),
  password: passwordSchema,
});
export type RoleChange = z.infer<typeof roleChangeSchema>;
