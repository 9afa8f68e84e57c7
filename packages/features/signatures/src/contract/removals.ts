import { procedure } from "@pi-controller/procedures/contract";
import { roleNameSchema } from "@pi-controller/schema";
import * as z from "zod";

/** Programs for 0.4.0 send these to narrow the plan. */
const NO_EFFECT = "Has no effect";

export const removalSchema = z.strictObject({
  kind: z
    .enum(["user", "user-change", "role", "api-token", "client-certificate", "oidc-provider", "node"])
    .describe("What you want to remove, revoke or change"),
  id: z
    .string()
    .regex(/^[\w.-]{1,70}$/, "must be an id, a fingerprint or the name of a role")
    .describe("Its id, the certificate's fingerprint, or the role's name"),
  stolen: z.boolean().optional().describe("A thief may have used this access"),
  roles: z.array(roleNameSchema).max(32).optional().describe(NO_EFFECT),
  ends: z
    .array(z.enum(["session", "oidc", "api-token", "client-certificate", "roles"]))
    .max(5)
    .optional()
    .describe(NO_EFFECT),
  keeps: z.string().max(200).optional().describe(NO_EFFECT),
  rules: z.string().max(65_536).optional().describe(NO_EFFECT),
});
export type Removal = z.infer<typeof removalSchema>;

const dependentSchema = z.object({
  kind: z.string(),
  description: z.string(),
  stops: z.boolean().describe("Whether it may stop, because a theft puts it up for review"),
  isUnsigned: z.literal(true).optional().describe("Never set"),
  obstacle: z.string().nullable().describe("Always null"),
});

const removalPlanSchema = z.object({
  id: z.string().describe("Changes with the items"),
  items: z.array(dependentSchema),
  unlisted: z.array(z.string()).describe("Always empty"),
});
export type RemovalPlan = z.infer<typeof removalPlanSchema>;

export const planRemoval = procedure({
  name: "signatures.plan-removal",
  summary: "List the records that were signed with access that you want to withdraw",
  description:
    "They stay in force, unless you say that the access was stolen. Lists only those that you have the rights to sign.",
  input: removalSchema,
  output: removalPlanSchema,
  right: "authenticated",
  effect: "read",
  errors: ["NOT_FOUND"],
  http: { method: "GET", path: "/api/v2/removal-plans/{kind}/{id}" },
});
