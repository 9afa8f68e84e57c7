import type { Access, Rule } from "./access.ts";

/**
 * Whether a single rule matches the verb, resource, namespace and name. Peers authorize requests with this, and the
 * web UI uses it to hide actions that would be refused.
 */
export function rulesAllow(rules: readonly Rule[], access: Access): boolean {
  const { verb, resource, namespace, name, anyName } = access;
  return rules.some(
    (rule) =>
      includes(rule.verbs, verb) &&
      includes(rule.resources, resource) &&
      (typeof namespace === "object" || isAmong(rule.namespaces, namespace)) &&
      (anyName === true || isAmong(rule.names, name)),
  );
}

function includes(allowed: readonly string[], item: string): boolean {
  return allowed.includes(item) || allowed.includes("*");
}

function isAmong(allowed: readonly string[] | undefined, item: string | undefined): boolean {
  return allowed === undefined || (item !== undefined && allowed.includes(item));
}
