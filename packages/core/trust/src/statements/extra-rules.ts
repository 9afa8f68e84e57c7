// Older peers reject a role or API token that names a resource they do not know. They would go on using the role's
// previous version, which may allow more. So the signed text has such rules in a field that they ignore.
import { splitExtraRules } from "@pi-controller/schema";
import type { Statement } from "./statements.ts";

/** Converts a statement to the form that is signed, with the rules for new resources in `extraRules`. */
export function separateExtraRules(statement: Statement): Statement {
  if (statement.kind === "role") return { ...statement, ...splitExtraRules(statement.rules) };
  if (statement.kind !== "api-token" || statement.scope === null) return statement;
  // The scope may become empty, which allows nothing. It must never become null, which allows everything.
  const { rules: scope, ...extra } = splitExtraRules(statement.scope);
  return { ...statement, scope, ...extra };
}

/** Undoes `separateExtraRules`. */
export function mergeExtraRules(statement: Statement): Statement {
  if (statement.kind === "role") {
    const { extraRules = [], ...role } = statement;
    return { ...role, rules: [...role.rules, ...extraRules] };
  }
  if (statement.kind !== "api-token") return statement;
  const { extraRules = [], ...token } = statement;
  return { ...token, scope: token.scope && [...token.scope, ...extraRules] };
}
