// Two releases validate rules against a fixed list of resources, and reject a whole response or signed statement that
// names any other. They ignore unknown fields, so rules for newer resources travel in separate fields.
// Both lists are frozen: a new resource needs no entry here.
import * as z from "zod";
import { type Resource, type Rule, ruleSchema, ruleSchemaWith } from "../access.ts";

/** The resources of the first release. */
const firstResources = [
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
  "gpio-quotas",
  "gpio-policy",
  "gpio",
  "gpio-stops",
  "jobs",
] as const;

/** The resources that the second release added. It is the last one with a fixed list. */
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

/** The resources of both releases, in the order in which their built-in roles list them. */
export const releasedResources: readonly Resource[] = [...firstResources, ...laterResources];

/** A rule in the response fields that those releases read. */
export const releasedRuleSchema = ruleSchemaWith(z.enum([...firstResources, ...laterResources]));

/** The fields that hold rules in a response of /api/v1. */
export const splitRulesShape = {
  rules: z.array(releasedRuleSchema),
  laterRules: z
    .array(releasedRuleSchema)
    .optional()
    .describe("More rules, for resources that clients of the first release do not know"),
  extraRules: z
    .array(ruleSchema)
    .optional()
    .describe("More rules, for all newer resources. Clients must accept unknown resource names here"),
};

const later: ReadonlySet<Resource> = new Set(laterResources);
const released: ReadonlySet<Resource> = new Set(["*", ...releasedResources]);

/** Rules in a response, split by the release that introduced their resources. */
export interface SplitRules {
  rules: Rule[];
  laterRules?: Rule[];
  extraRules?: Rule[];
}

/** Separates the rules for resources that neither release knows. A rule that names both kinds becomes two rules. */
export function splitExtraRules(rules: readonly Rule[]): Omit<SplitRules, "laterRules"> {
  const [extraRules, rest] = partition(rules, (resource) => !released.has(resource));
  return { rules: rest, ...(extraRules.length > 0 && { extraRules }) };
}

/** Splits rules for a response, so that the clients of every release can read it. */
export function splitRules(rules: readonly Rule[]): SplitRules {
  const split = splitExtraRules(rules);
  const [laterRules, rest] = partition(split.rules, (resource) => later.has(resource));
  return { ...split, rules: rest, ...(laterRules.length > 0 && { laterRules }) };
}

function partition(rules: readonly Rule[], matches: (resource: Resource) => boolean): [Rule[], Rule[]] {
  const narrowTo = (isWanted: (resource: Resource) => boolean) =>
    rules
      .map((rule) => ({ ...rule, resources: rule.resources.filter(isWanted) }))
      .filter(({ resources }) => resources.length > 0);
  return [narrowTo(matches), narrowTo((resource) => !matches(resource))];
}
