// Warnings about an `onStale` that does more, or less, than its author is likely to expect.
import {
  type DeviceLookup,
  onlyPauses,
  outputsOf,
  type RuleSpec,
  type RuleWarning,
  watchedBy,
} from "../contract/index.ts";
import { fallbackValueOf, fallsBackToValue, takesFallback } from "../fallback.ts";

export function fallbackWarnings(rule: RuleSpec, deviceOf: DeviceLookup): RuleWarning[] {
  const hasTriggerInput = watchedBy(rule).length > 0;
  const outputs = outputsOf({ ...rule, block: undefined }).flatMap((name) => deviceOf(name) ?? []);
  return outputs.flatMap((output) => {
    const { displayName, kind, name } = output;
    const isIgnored = hasTriggerInput
      ? !takesFallback(output) && fallbackValueOf(rule, name, deviceOf) === undefined
      : kind === "cover" && !fallsBackToValue(rule, name, deviceOf);
    if (rule.onStale === "on" && isIgnored)
      return { kind: "unused-part", text: `onStale: on does not set ${displayName}, which is a ${kind}.` };
    if (rule.onStale !== "off" || !hasTriggerInput || isIgnored || !onlyPauses(rule, name)) return [];
    const text = `This rule only pauses ${displayName}, but onStale: off leaves it off for good if the input fails. Remove onStale unless you want that.`;
    return { kind: "stays-off", text };
  });
}
