import type { Rule } from "../contract/index.ts";

/** One line for each warning of a saved rule. */
export function warningLines({ name, warnings = [] }: Pick<Rule, "name" | "warnings">): string[] {
  return warnings.map(
    ({ kind, text }) =>
      `Warning: rule ${name}: ${text}${kind === "could-block" ? ` Run: pictl rules to-block ${name}` : ""}`,
  );
}
