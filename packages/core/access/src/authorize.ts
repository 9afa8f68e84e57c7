import { type Access, type AccessModel, isBuiltInRole, type Rule, rulesAllow } from "@pi-controller/schema";

/**
 * The one decision of who may do what: pure, and called for every request, stream and message.
 *
 * @param principal who asks, with all that their roles and the scope of their credential allow
 * @param nameOf what people call something that the access names by an id
 * @returns undefined when it is allowed, else why not, for people
 */
export function authorize(
  principal: { readonly userName: string; readonly rules: readonly Rule[] },
  access: Access,
  nameOf: (id: string) => string | undefined = () => undefined,
): string | undefined {
  return rulesAllow(principal.rules, access)
    ? undefined
    : `${principal.userName} has no permission to ${describeAccess(access, nameOf)}`;
}

/** As `delete nodes pi-3 in namespace plant`. */
function describeAccess(
  { verb, resource, name, namespace }: Access,
  nameOf: (id: string) => string | undefined,
): string {
  const shownName = name === undefined ? undefined : (nameOf(name) ?? name);
  return [verb, resource, shownName, typeof namespace === "string" ? `in namespace ${namespace}` : undefined]
    .filter((part) => part !== undefined)
    .join(" ");
}

/**
 * Bounds what one request costs to decide. Only absurd roles and scopes get there; what goes beyond is not allowed,
 * which is the safe side.
 */
const MAX_RULES = 1_024;

/** The built-in and custom roles of a mesh. */
export interface RoleDefinitions {
  readonly accessModel: AccessModel;
  readonly roles: ReadonlyMap<string, { readonly rules: readonly Rule[] }>;
}

/**
 * What somebody may do: all that their roles allow, and of that only what the scope of their credential allows, too.
 *
 * @param roles names; one that does not exist (any more) gives nothing
 * @param scope null when the credential narrows nothing
 */
export function effectiveRules(
  roles: readonly string[],
  definitions: RoleDefinitions,
  scope: readonly Rule[] | null,
): readonly Rule[] {
  const granted = roles.flatMap((role) => rulesOfRole(role, definitions) ?? []);
  return scope === null ? granted.slice(0, MAX_RULES) : intersectRules(granted, scope);
}

/** @returns undefined if the role does not exist. A custom role cannot shadow a built-in one. */
function rulesOfRole(role: string, { accessModel, roles }: RoleDefinitions): readonly Rule[] | undefined {
  return isBuiltInRole(role) ? accessModel.builtInRoles[role].rules : roles.get(role)?.rules;
}

/** Rules that allow exactly what both lists allow: each pair of rules, taken together. */
export function intersectRules(some: readonly Rule[], others: readonly Rule[]): Rule[] {
  const both: Rule[] = [];
  for (const one of some) {
    for (const other of others) {
      const rule = intersection(one, other);
      if (rule !== undefined) both.push(rule);
      if (both.length >= MAX_RULES) return both;
    }
  }
  return both;
}

function intersection(one: Rule, other: Rule): Rule | undefined {
  const verbs = common(one.verbs, other.verbs);
  const resources = common(one.resources, other.resources);
  const namespaces = commonOptional(one.namespaces, other.namespaces);
  const names = commonOptional(one.names, other.names);
  if ([verbs, resources, namespaces, names].some((list) => list?.length === 0)) return undefined;
  return {
    verbs,
    resources,
    ...(namespaces === undefined ? {} : { namespaces }),
    ...(names === undefined ? {} : { names }),
  };
}

function common<Item extends string>(
  some: readonly (Item | "*")[],
  others: readonly (Item | "*")[],
): (Item | "*")[] {
  if (some.includes("*")) return [...others];
  if (others.includes("*")) return [...some];
  return some.filter((item) => others.includes(item));
}

/** As `common`; a list that was left out has everything in it. */
function commonOptional(
  some: readonly string[] | undefined,
  others: readonly string[] | undefined,
): string[] | undefined {
  if (some === undefined || others === undefined) return (some ?? others)?.slice();
  return some.filter((item) => others.includes(item));
}
