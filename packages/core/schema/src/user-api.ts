import * as z from "zod";
import { roleNameSchema, ruleSchema, userNameSchema } from "./access.ts";
import {
  newPasswordSchema,
  oneTimeCodeSchema,
  passwordSchema,
  secondFactorRequirementSchema,
} from "./credentials.ts";
import { displayNameSchema, timestampSchema } from "./primitives.ts";

/** A user and their roles. */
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
  /** Set until the user has chosen a password with their link. */
  invitation: z.object({ expiresAt: timestampSchema, isExpired: z.boolean() }).optional(),
  /** Omitted if the user has none. */
  secondFactor: z.object({ enabledAt: timestampSchema, recoveryCodesLeft: z.int() }).optional(),
});
export type UserView = z.infer<typeof userViewSchema>;
export const userListSchema = z.object({ items: z.array(userViewSchema) });
export type UserList = z.infer<typeof userListSchema>;

/** Body of `POST /api/v2/users`. As in all requests, `password` is the caller's own. */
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
 * Body of `PATCH /api/v2/users/{id}`. Omitted fields are unchanged. `newPassword` also ends the user's tokens and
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

/** Body of `PUT /api/v2/session/password`. The change ends the caller's other sessions on all nodes. */
export const passwordChangeSchema = z.strictObject({
  password: passwordSchema,
  newPassword: newPasswordSchema,
});
export type PasswordChange = z.infer<typeof passwordChangeSchema>;

export const secondFactorStatusSchema = z.object({
  /** Null while it is off. */
  enabledAt: timestampSchema.nullable(),
  recoveryCodesLeft: z.int(),
  isRequired: z.boolean(),
});
export type SecondFactorStatus = z.infer<typeof secondFactorStatusSchema>;

const olderNodes = z.array(z.string()).describe("Always empty");

export const secondFactorSetupSchema = z.object({
  secret: z.string().describe("The key to type into an authenticator app, in base32"),
  uri: z.string().describe("The otpauth link to show as a QR code"),
  olderNodes,
});
export type SecondFactorSetup = z.infer<typeof secondFactorSetupSchema>;

/** Confirms a change with your password and a code of your second factor. */
export const codeConfirmationSchema = z.strictObject({ code: oneTimeCodeSchema, password: passwordSchema });
export type CodeConfirmation = z.infer<typeof codeConfirmationSchema>;

export const secondFactorConfirmationSchema = z.strictObject({
  secret: z
    .string()
    .regex(/^[A-Z2-7]{32}$/, "must be a key of 32 base32 digits")
    .describe("The key that the app was given"),
  code: oneTimeCodeSchema.describe("The code that the app shows"),
  password: passwordSchema,
});
export type SecondFactorConfirmation = z.infer<typeof secondFactorConfirmationSchema>;

export const recoveryCodesSchema = z.object({ recoveryCodes: z.array(z.string()) });
export type RecoveryCodes = z.infer<typeof recoveryCodesSchema>;

export const secondFactorPolicySchema = z.object({ requiredOf: secondFactorRequirementSchema, olderNodes });
export type SecondFactorPolicy = z.infer<typeof secondFactorPolicySchema>;
export const secondFactorPolicyChangeSchema = z.strictObject({
  requiredOf: secondFactorRequirementSchema.describe("Who must have a second factor"),
  password: passwordSchema,
});
export type SecondFactorPolicyChange = z.infer<typeof secondFactorPolicyChangeSchema>;

/** A set of rights that users can be given. */
export const roleViewSchema = z.object({
  /** Users have the role by this name. */
  name: roleNameSchema,
  /** What the role is for. */
  description: z.string(),
  /** What it allows. */
  rules: z.array(ruleSchema),
  /** A built-in role cannot be changed or removed. */
  builtIn: z.boolean(),
});
export type RoleView = z.infer<typeof roleViewSchema>;
export const roleListSchema = z.object({ items: z.array(roleViewSchema) });
export type RoleList = z.infer<typeof roleListSchema>;
/** Body of `PATCH /api/v2/roles/{name}`, which creates or replaces the role. */
export const roleChangeSchema = z.strictObject({
  description: z.string().max(200).optional().describe("Free text about the role"),
  rules: z.array(ruleSchema).max(64).describe("What the role allows"),
  password: passwordSchema,
});
export type RoleChange = z.infer<typeof roleChangeSchema>;
