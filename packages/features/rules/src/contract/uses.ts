// What a rule refers to.
import { type CommandWord, commandWords } from "@pi-controller/device-model";
import { type ConditionPart, followsSun, partsOf, thresholdDevicesOf } from "./conditions.ts";
import type { ActionOf, BlockEntry, Rule, RuleSpec, Value } from "./schemas.ts";

/** A rule's `if` or `while`. */
export function conditionOf(spec: RuleSpec): ConditionPart | undefined {
  if (spec.while !== undefined) return { condition: spec.while, field: "while" };
  return spec.if && { condition: spec.if, field: "if" };
}

export function isCommandWord(value: Value): value is CommandWord {
  return commandWords.some((word) => word === value);
}

export function isOff(value: Value): boolean {
  return value === "off" || value === 0;
}

/** Its `set` actions, or the entries of its `keep`. */
export function settingsOf({ actions = [], keep = [] }: RuleSpec): Omit<ActionOf<"set">, "type">[] {
  return [...actions.filter((action) => action.type === "set"), ...keep];
}

/** The entries of its `block`, in their long form. */
export function blocksOf({ block = [] }: Pick<RuleSpec, "block">): BlockEntry[] {
  return block.map((entry) => (typeof entry === "string" ? { device: entry } : entry));
}

/** The number devices that stand for the values that it sets, each once. */
export function valueDevicesOf(spec: RuleSpec): string[] {
  return [
    ...new Set(
      settingsOf(spec).flatMap(({ value }) =>
        typeof value === "number" || isCommandWord(value) ? [] : value,
      ),
    ),
  ];
}

/** The device of its trigger, or a thermostat's sensor. */
export function inputOf({ thermostat, when }: RuleSpec): string | undefined {
  return thermostat?.sensor ?? (when !== undefined && "device" in when ? when.device : undefined);
}

/** The names of the devices in its `if` or `while`, each once. */
export function conditionDevicesOf(spec: RuleSpec): string[] {
  const names = partsOf(conditionOf(spec)).flatMap(({ condition }) => [
    condition.device,
    ...thresholdDevicesOf(condition),
  ]);
  return [...new Set(names)].filter((name) => name !== undefined);
}

/** The names of all devices that a rule reads, each once. */
export function inputsOf(spec: RuleSpec): string[] {
  return [...new Set([inputOf(spec), ...conditionDevicesOf(spec), ...valueDevicesOf(spec)])].filter(
    (name) => name !== undefined,
  );
}

/** The names of the devices that a rule sets or blocks, each once. */
export function outputsOf(spec: RuleSpec): string[] {
  if (spec.thermostat !== undefined) return [spec.thermostat.output];
  return [...new Set([...settingsOf(spec), ...blocksOf(spec)].map(({ device }) => device))];
}

/** The names of all devices that a rule sets or reads, each once. */
export function devicesOf(spec: RuleSpec): string[] {
  return [...new Set([...outputsOf(spec), ...inputsOf(spec)])];
}

/** Whether it uses only what the releases without conditions can run. */
export function isBasicRule(spec: Pick<Rule, "nodes"> & RuleSpec): boolean {
  const { actions = [], when } = spec;
  return (
    spec.nodes === undefined &&
    conditionOf(spec) === undefined &&
    !(when?.type === "time" && followsSun(when.at)) &&
    !(when?.type === "change" && ![undefined, "on", "off"].includes(when.to)) &&
    actions.every(({ type }) => type !== "wait") &&
    settingsOf(spec).every(
      ({ value }) => typeof value === "number" || ["on", "off", "toggle"].includes(value),
    )
  );
}
