// Lets API tokens keep their rights to an object that is renamed.
import { MeshError, type Resource, type Rule } from "@pi-controller/schema";
import { newTokenId } from "../crypto/index.ts";
import { coversRules } from "./merge.ts";
import { readEnvelope } from "./signed-statement.ts";
import type { SigningKey, StatementOf } from "./statements.ts";
import { extendedScope, MAX_RULES_OF_SCOPE } from "./token-scope.ts";
import type { Trust } from "./trust.ts";

export type RenamedGrantDraft = Omit<StatementOf<"renamed-grant">, "issuedAt" | "version">;

/** Those of the resources for which a rule lists this name. */
export function coveredBy(
  { names = [], resources: own }: Rule,
  resources: readonly Resource[],
  name: string,
): Resource[] {
  return names.includes(name) ? resources.filter((each) => own.includes(each) || own.includes("*")) : [];
}

/**
 * One grant for each valid token that has rights to the old name, and lacks them for the new one.
 *
 * @param resources those whose names refer to this kind of object
 * @throws MeshError FAILED_PRECONDITION if a token's scope has no room for the new name
 */
export function draftRenamedGrants(
  trust: Pick<Trust, "now" | "view">,
  resources: readonly Resource[],
  { from, to }: { readonly from: string; readonly to: string },
): RenamedGrantDraft[] {
  return [...trust.view.apiTokens.values()].flatMap(({ expiresAt, id, revoked, scope, user }) => {
    if (scope === null || revoked || Date.parse(expiresAt) <= trust.now()) return [];
    const rules = scope.flatMap((rule) => {
      const { names: _, ...rights } = { ...rule, resources: coveredBy(rule, resources, from) };
      return rights.resources.length === 0 ? [] : [rights];
    });
    const grant = { name: to, rules };
    if (coversRules(scope, extendedScope([], [grant]))) return [];
    if (extendedScope(scope, [grant]).length > MAX_RULES_OF_SCOPE)
      throw new MeshError(
        "FAILED_PRECONDITION",
        `The scope of the API token ${id} has no room for the name ${to}. Revoke that token first`,
      );
    return [{ kind: "renamed-grant", id: newTokenId(), token: id, user, expiresAt, ...grant } as const];
  });
}

/**
 * @param key the authority, or the user who owns all the tokens
 * @returns a function that takes the grants back, and works after the key has been wiped
 * @throws as `Trust.sign` and `Trust.publish`
 */
export async function publishRenamedGrants(
  trust: Pick<Trust, "publish" | "sign">,
  drafts: readonly RenamedGrantDraft[],
  key: SigningKey,
): Promise<() => Promise<void>> {
  const signed = drafts.map((draft) => {
    const grant = trust.sign(draft, [key]);
    const version = readEnvelope(grant).statement.version + 1;
    return { grant, withdrawal: trust.sign({ ...draft, rules: [], version }, [key]) };
  });
  await trust.publish(signed.map(({ grant }) => grant));
  return () => trust.publish(signed.map(({ withdrawal }) => withdrawal));
}
