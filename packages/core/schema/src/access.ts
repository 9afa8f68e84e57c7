import * as z from "zod";
import { dnsLabelSchema } from "./primitives.ts";

/** What can be done with a resource, as in Kubernetes' RBAC; `approve` and `revoke` are ours. */
export const verbs = ["get", "list", "watch", "create", "update", "delete", "approve", "revoke"] as const;
export const verbSchema = z.enum(verbs);
export type Verb = z.infer<typeof verbSchema>;

/**
 * Resources that came after the first release. Its programs refuse an answer whose rules name them, so answers have such
 * rules apart: see `partRules`.
 */
const laterResources = [
  "operations",
  "clusters",
  "kubeconfigs",
  "k3s-releases",
  "logs",
  "upgrades",
  "backups",
  "firewall",
  "machines",
] as const;

/** What can be done something with. A resource is added with the feature that brings it. */
export const resources = [
  "nodes",
  "metrics",
  "events",
  "mesh",
  "health",
  "users",
  "roles",
  "sessions",
  "api-tokens",
  "join-tokens",
  "pending-nodes",
  "certificates",
  "client-certificates",
  "audit",
  "inventory",
  "gpio",
  "gpio-stops",
  "gpio-quotas",
  "gpio-policy",
  "jobs",
  ...laterResources,
] as const;
export const resourceSchema = z.enum(resources);
export type Resource = z.infer<typeof resourceSchema>;

/** Things that belong to a tenant are in a namespace (GPIO reservations, jobs); nodes and users are in none. */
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

/**
 * Allows some verbs on some resources (Kubernetes' RBAC: rules only ever add). What is left out of `namespaces`
 * or `names` allows all of them; a rule with namespaces says nothing of what is in none.
 */
export const ruleSchema = z.strictObject({
  verbs: z.array(z.union([z.literal("*"), verbSchema])).min(1),
  resources: z.array(z.union([z.literal("*"), resourceSchema])).min(1),
  namespaces: z.array(namespaceSchema).min(1).max(64).optional(),
  /** Ids of single things, as of one node. */
  names: z.array(z.string().min(1).max(256)).min(1).max(64).optional(),
});
export type Rule = z.infer<typeof ruleSchema>;

/** What somebody wants to do. */
export interface Access {
  readonly verb: Verb;
  readonly resource: Resource;
  /**
   * `{ any: true }` asks whether it is allowed in some namespace at all: before it is known which one it is about.
   * The caller asks again once that is known.
   */
  readonly namespace?: string | { readonly any: true };
  /** Id of the one thing that it is done to. */
  readonly name?: string;
}

const seen = ["nodes", "metrics", "events", "mesh", "health", "gpio-quotas", "gpio-policy"] as const;

/** Roles that every mesh has and nobody can change. */
export const builtInRoles = {
  admin: { description: "Full access", rules: [{ verbs: ["*"], resources: ["*"] }] },
  operator: {
    description: "Controls pins and jobs, and sees what a monitor sees",
    rules: [
      { verbs: ["*"], resources: ["gpio", "gpio-stops", "jobs"] },
      { verbs: ["get", "list", "watch"], resources: seen },
    ],
  },
  monitor: {
    description: "Sees nodes, measurements and events",
    rules: [{ verbs: ["get", "list", "watch"], resources: [...seen, "gpio", "gpio-stops"] }],
  },
} as const satisfies Record<string, { description: string; rules: readonly RuleInput[] }>;

/** What a built-in role allows beyond `builtInRoles`, of later resources: who sees the mesh sees what is done with it. */
export function laterRulesOf(role: keyof typeof builtInRoles): readonly Rule[] {
  return role === "admin"
    ? []
    : [{ verbs: ["get", "list", "watch"], resources: ["operations", "clusters", "upgrades"] }];
}

interface PartedRules {
  readonly rules: readonly Rule[];
  readonly laterRules?: readonly Rule[] | undefined;
}

/** Rules for an answer that programs of the first release read as well. */
export function partRules(rules: readonly Rule[]): { rules: Rule[]; laterRules?: Rule[] } {
  const withResources = (isWanted: (resource: string) => boolean) =>
    rules.flatMap((rule) => {
      const chosen = rule.resources.filter(isWanted);
      return chosen.length === 0 ? [] : [{ ...rule, resources: chosen }];
    });
  const isLater = (resource: string) => (laterResources as readonly string[]).includes(resource);
  const laterRules = withResources(isLater);
  const parted = { rules: withResources((resource) => !isLater(resource)) };
  return laterRules.length === 0 ? parted : { ...parted, laterRules };
}

/** Undoes `partRules`, in an answer. */
export function joinRules<View extends PartedRules>(view: View): View & { rules: Rule[] } {
  const { laterRules = [], ...rest } = view;
  return { ...rest, rules: [...view.rules, ...laterRules] } as View & { rules: Rule[] };
}

interface RuleInput {
  readonly verbs: readonly (Verb | "*")[];
  readonly resources: readonly (Resource | "*")[];
}

/**
 * Whether one of the rules allows something, as in Kubernetes' RBAC: verb, resource, namespace and name must all be
 * in it. Rules only ever add. One with namespaces says nothing of what is in none, and one with names nothing of what
 * has none, such as a list. Peers decide by it, and pages do not offer what would be refused.
 */
export function rulesAllow(rules: readonly Rule[], { verb, resource, namespace, name }: Access): boolean {
  return rules.some(
    (rule) =>
      includes(rule.verbs, verb) &&
      includes(rule.resources, resource) &&
      (typeof namespace === "object" || isAmong(rule.namespaces, namespace)) &&
      isAmong(rule.names, name),
  );
}

function includes(allowed: readonly string[], item: string): boolean {
  return allowed.includes(item) || allowed.includes("*");
}

function isAmong(allowed: readonly string[] | undefined, item: string | undefined): boolean {
  return allowed === undefined || (item !== undefined && allowed.includes(item));
}
