import { canonicalJson } from "@pi-controller/document";
import { withOnStale } from "../contract/index.ts";
import type { StoredRule } from "./rule-file.ts";

/** A thermostat that starts or stops ends the commands for its output. That must not include those of rules that start with it. */
export function thermostatsFirst(one: StoredRule, other: StoredRule): number {
  return Number(one.spec.thermostat === undefined) - Number(other.spec.thermostat === undefined);
}

/** Whether the display name, and nothing else, has changed. */
export function isRenaming(before: StoredRule["spec"], after: StoredRule["spec"]): boolean {
  const behaviourOf = ({ displayName: _displayName, placement, ...spec }: StoredRule["spec"]) =>
    canonicalJson({ ...spec, shares: placement?.shares ?? [] });
  return before.displayName !== after.displayName && behaviourOf(before) === behaviourOf(after);
}

/** Whether two nodes mean the same rule, even if one of them runs release 0.3.0. */
export function isSameRule(one: StoredRule["spec"], other: StoredRule["spec"]): boolean {
  return canonicalJson(withOnStale(one)) === canonicalJson(withOnStale(other));
}
