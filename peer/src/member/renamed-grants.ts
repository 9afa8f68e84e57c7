// Carries the rights to a device over to its new name.
import { putRole } from "@pi-controller/access/contract";
import type { Renaming } from "@pi-controller/device-model";
import type { MeshContext } from "@pi-controller/feature";
import type { CallContext } from "@pi-controller/procedures";
import { fieldError, type Resource, type Rule } from "@pi-controller/schema";
import type { TrustView } from "@pi-controller/trust";

const MAX_NAMES_PER_RULE = 64;

export interface GrantsComponents extends Pick<MeshContext, "calls"> {
  readonly view: Pick<TrustView, "apiTokens" | "roles">;
  /** Those whose names refer to devices. */
  readonly resources: readonly Resource[];
}

/**
 * Adds the new name to each role that has the old one, as the caller. A token's scope is signed for good, so it cannot follow.
 *
 * @returns a warning for each such token
 * @throws MeshError INVALID_ARGUMENT if a role has to be saved, and there is no password; as `roles.put`
 */
export async function renameGrants(
  { calls, resources, view }: GrantsComponents,
  renaming: Renaming,
  password: string | undefined,
  call: CallContext,
): Promise<string[]> {
  const { from } = renaming;
  const covered = ({ names = [], resources: own }: Rule): Resource[] =>
    names.includes(from) ? resources.filter((each) => own.includes(each) || own.includes("*")) : [];
  const grantsIt = (rules: readonly Rule[]) => rules.some((rule) => covered(rule).length > 0);
  for (const role of [...view.roles.values()].filter(({ rules }) => grantsIt(rules))) {
    if (password === undefined)
      throw fieldError(
        "Cannot rename the device",
        "password",
        `is required, because the role ${role.name} names it`,
      );
    const rules = role.rules.flatMap((rule) => withNewName(rule, covered(rule), renaming));
    await calls.call(putRole, { name: role.name, rules, password }, call);
  }
  return [...view.apiTokens.values()]
    .filter(({ revoked, scope }) => !revoked && grantsIt(scope ?? []))
    .map(
      ({ name }) =>
        `The API token ${name} was limited to ${from}, and has lost that right. Create a new token`,
    );
}

/** A rule that covers other resources too gets a companion, so that their objects of the new name gain nothing. */
function withNewName(rule: Rule, covered: Resource[], { to }: Renaming): Rule[] {
  const { names = [], resources } = rule;
  if (covered.length === 0 || names.includes(to)) return [rule];
  const fits = names.length < MAX_NAMES_PER_RULE && resources.every((each) => covered.includes(each));
  return fits ? [{ ...rule, names: [...names, to] }] : [rule, { ...rule, resources: covered, names: [to] }];
}
