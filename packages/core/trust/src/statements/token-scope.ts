// How the rights that have followed renamed objects extend the signed scope of an API token.
import { isDeepStrictEqual } from "node:util";
import { MAX_NAMES_PER_RULE, type Rule } from "@pi-controller/schema";
import type { StatementOf } from "./statements.ts";

export const MAX_RULES_OF_SCOPE = 64;

type RenamedGrant = StatementOf<"renamed-grant">;

/** The entry of `ended-grants` that ends a renamed grant. It is listed under the token. */
export function endingOf({ id }: RenamedGrant): string {
  return `renamed-grant/${id}`;
}

/** Adds each grant's name to a rule that allows the same, or else as a new rule. The result can exceed `MAX_RULES_OF_SCOPE`. */
export function extendedScope(
  scope: readonly Rule[],
  grants: readonly Pick<RenamedGrant, "name" | "rules">[],
): Rule[] {
  const extended = [...scope];
  for (const { name, rules } of grants) {
    for (const rule of rules) {
      const index = extended.findIndex(
        ({ names, ...rights }) =>
          names !== undefined && names.length < MAX_NAMES_PER_RULE && isDeepStrictEqual(rights, rule),
      );
      const names = [...new Set([...(extended[index]?.names ?? []), name])];
      extended[index === -1 ? extended.length : index] = { ...rule, names };
    }
  }
  return extended;
}
