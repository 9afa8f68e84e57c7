import * as z from "zod";
import { dnsLabelSchema } from "./primitives.ts";

/** The verbs of Kubernetes RBAC, plus `approve` and `revoke`. */
export const verbs = ["get", "list", "watch", "create", "update", "delete", "approve", "revoke"] as const;
export const verbSchema = z.enum(verbs);
export type Verb = z.infer<typeof verbSchema>;

/** The name of a resource, as declared in a manifest. */
export type Resource = string;

/**
 * Accepts any resource name, because a newer peer may have resources that this one lacks. A rule for such a resource
 * matches no request here. `requireKnownResources` checks the input of users.
 */
export const resourceSchema = z
  .string()
  .regex(/^[a-z][a-z0-9-]{0,62}$/, "must be a resource such as nodes, or * for all");

/** A tenant's objects, such as pin reservations, are in a namespace. Nodes and users are not. */
export const namespaceSchema = dnsLabelSchema;

export const roleNameSchema = z
  .string()
  .regex(
    /^[a-z]([a-z0-9-]{0,61}[a-z0-9])?$/,
    "must be 1 to 63 lower-case letters, digits and hyphens, without a hyphen at the start or end",
  );

export const userNameSchema = z
  .string()
  .regex(
    /^[a-z]([a-z0-9._-]{0,30}[a-z0-9])?$/,
    "must be 1 to 32 lower-case letters, digits, dots, underscores and hyphens, starting with a letter",
  );

export const MAX_NAMES_PER_RULE = 64;

/** The schema of a rule whose resources must match `resource`. */
export function ruleSchemaWith(resource: z.ZodType<Resource, Resource>) {
  return z.strictObject({
    /** What may be done; `*` stands for all verbs. */
    verbs: z.array(z.union([z.literal("*"), verbSchema])).min(1),
    /** The kinds of object, such as `devices`; `*` stands for all. */
    resources: z.array(z.union([z.literal("*"), resource])).min(1),
    /** Limits the rule to these namespaces. It then does not apply to objects outside any namespace. */
    namespaces: z.array(namespaceSchema).min(1).max(64).optional(),
    /**
     * Limits the rule to the objects with these ids. It then applies only to lists that filter out other objects, such as
     * the device list.
     */
    names: z.array(z.string().min(1).max(256)).min(1).max(MAX_NAMES_PER_RULE).optional(),
  });
}

/** Allows some verbs on some resources. As in Kubernetes RBAC, rules are additive: there are no deny rules. */
export const ruleSchema = ruleSchemaWith(resourceSchema);
export type Rule = z.infer<typeof ruleSchema>;

/** An action to authorize. */
export interface Access {
  readonly verb: Verb;
  readonly resource: Resource;
  /** `{ any: true }` asks whether any namespace allows it. The caller checks again once it knows the namespace. */
  readonly namespace?: string | { readonly any: true };
  /** The id of the target object. */
  readonly name?: string;
  /** Asks whether it is allowed for at least one object. The caller then checks each object by name. */
  readonly anyName?: true;
}
