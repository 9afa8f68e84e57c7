// Finds the rules that want different things of one output. It does not work out whether their conditions can hold together.
import type { RuleSpec, RuleWarning } from "../contract/index.ts";
import { type Claim, undoes } from "./claims.ts";

/**
 * Both rules get a warning, since either may be the one that is being saved.
 *
 * @param others the claims of all rules on the same output
 */
export function sharedOutputWarnings(claim: Claim, others: readonly Claim[]): RuleWarning[] {
  return others
    .filter((other) => other.rule.name !== claim.rule.name && compete(claim, other))
    .map(({ device, form, rule }) => ({
      kind: "overruled",
      text:
        form === "set"
          ? `The rule ${rule.name} also sets ${device.displayName} on the same trigger, so one overrules the other.`
          : `The rule ${rule.name} also controls ${device.displayName}. If both apply at once, one overrules the other.`,
    }));
}

/** A block is meant to overrule other rules, and a command to follow earlier ones, so neither competes with another form. */
function compete(one: Claim, other: Claim): boolean {
  const forms = [one.form, other.form];
  if (forms.includes("set"))
    return one.form === other.form && undoes(one, other) && fireTogether(one.rule, other.rule);
  if (forms.includes("block")) return one.form === other.form && one.value !== other.value;
  return forms.includes("thermostat") || one.value !== other.value;
}

/** Two rules with different conditions are the usual way to write "if, else". */
function fireTogether(one: RuleSpec, other: RuleSpec): boolean {
  const isSame = (field: "if" | "when") => JSON.stringify(one[field]) === JSON.stringify(other[field]);
  return isSame("when") && (one.if === undefined || other.if === undefined || isSame("if"));
}
