import type { NodeId, Resource } from "@pi-controller/schema";
import type { SigningKey, StatementOf } from "./statements.ts";
import { endingOf } from "./token-scope.ts";
import type { Trust } from "./trust.ts";
import { type Grant, grantKeyOf, type TrustView } from "./view.ts";

export interface EndedGrantsComponents {
  readonly trust: Pick<Trust, "publish" | "sign" | "statement" | "view">;
  readonly nodeKey: SigningKey & { readonly node: NodeId };
}

/**
 * Takes a deleted object's name out of all roles, token scopes and kept rights, so that a later object of that name inherits nothing.
 * It writes nothing if none of them has the name.
 *
 * @param resources those whose names refer to this kind of object
 * @param exceptUser the id of a user whose roles and tokens keep the name
 * @throws as `Trust.sign` and `Trust.publish`
 */
export async function endGrants(
  { nodeKey, trust }: EndedGrantsComponents,
  resources: readonly Resource[],
  name: string,
  exceptUser?: string,
): Promise<void> {
  const { apiTokens, contested = [], keptSignatures = [], renamedGrants, users } = trust.view;
  const keptRoles = exceptUser === undefined ? [] : (users.get(exceptUser)?.roles ?? []);
  const isKept = (grant: Grant): boolean =>
    grant.kind === "role"
      ? keptRoles.includes(grant.name)
      : (grant.kind === "api-token" ? grant.user : grant.author) === exceptUser;
  const current = [
    ...rolesWithLostRules(trust.view),
    ...[...apiTokens.values()].filter(({ revoked }) => !revoked),
    ...keptSignatures,
  ];
  if (current.every((grant) => isKept(grant) || entriesOf(grant, resources, name).length === 0)) return;
  const own = trust.statement(`ended-grants/${nodeKey.node}`)?.statement;
  const earlier = own?.kind === "ended-grants" ? own.grants : {};
  // Entries for superseded roles and revoked tokens are dropped, which bounds the statement.
  const grants: Record<string, string[]> = {};
  const rivals = contested.flatMap(({ sources }) => sources.slice(1)).filter((each) => each.kind === "role");
  for (const grant of [...current, ...rivals]) {
    const renamed = grant.kind === "api-token" ? renamedGrants?.get(grant.id) : undefined;
    const ending = isKept(grant)
      ? []
      : [...entriesOf(grant, resources, name), ...endingsOf(renamed ?? [], resources, name)];
    const entries = [...(earlier[grantKeyOf(grant)] ?? []), ...ending];
    if (entries.length > 0) grants[grantKeyOf(grant)] = [...new Set(entries)];
  }
  await trust.publish([trust.sign({ kind: "ended-grants", node: nodeKey.node, grants }, [nodeKey])]);
}

/** The rules of lost edits count too, because an admin can restore them, even for a deleted role. */
function rolesWithLostRules({ contested = [], roles }: TrustView): StatementOf<"role">[] {
  const all = new Map(roles);
  for (const { lost, statement } of contested) {
    if (statement.kind !== "role") continue;
    const lostRules = lost.flatMap(({ value }) => ("rules" in value ? value.rules : []));
    all.set(statement.name, { ...statement, rules: [...statement.rules, ...lostRules] });
  }
  return [...all.values()];
}

function entriesOf(grant: Grant, resources: readonly Resource[], name: string): string[] {
  const rules = grant.kind === "api-token" ? null : grant.rules;
  const scope = grant.kind === "role" ? null : grant.scope;
  return [...(rules ?? []), ...(scope ?? [])]
    .filter(({ names }) => names?.includes(name) === true)
    .flatMap((rule) => rule.resources.filter((each) => each === "*" || resources.includes(each)))
    .map((resource) => `${resource}/${name}`);
}

function endingsOf(
  renamed: readonly StatementOf<"renamed-grant">[],
  resources: readonly Resource[],
  name: string,
): string[] {
  return renamed
    .filter((grant) => grant.name === name)
    .filter(({ rules }) => rules.some((rule) => rule.resources.some((each) => resources.includes(each))))
    .map(endingOf);
}
