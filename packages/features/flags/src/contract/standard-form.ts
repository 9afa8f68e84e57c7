// The form in which nodes store a flag. `pictl apply` needs it too, to tell whether a file differs.
import type { FlagType, FlagValue, Override } from "./schemas.ts";

export function typeOfFlagValue(value: FlagValue): FlagType {
  const type = typeof value;
  return type === "boolean" || type === "number" || type === "string" ? type : "json";
}

/** Sorts the terms of a selector, so that each set of labels has one spelling. */
export function withSortedTerms(selector: string): string {
  return [...new Set(selector.split(","))].toSorted().join(",");
}

/** Nodes first, then selectors with more terms. The sort is stable, so ties keep their order. */
export function byPrecedence(overrides: readonly Override[]): Override[] {
  const specificity = ({ labels }: Override) => labels?.split(",").length ?? Number.MAX_SAFE_INTEGER;
  return overrides.toSorted((one, other) => specificity(other) - specificity(one));
}
