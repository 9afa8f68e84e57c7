// Every place in a rule that can hold a formula. Rights, checks and the engine all work from this list.
import { commandWords, type FormulaUse, formulasInText, isDeviceName } from "@pi-controller/device-model";
import { type Condition, partsOf } from "./conditions.ts";
import type { Action, Keep, RuleAlert, RuleSpec } from "./schemas.ts";
import { triggerField, triggersOf } from "./triggers.ts";

export interface RuleFormula extends FormulaUse {
  /** Such as `while.all[0].above`. */
  readonly field: string;
  /** A rule cannot act without the values and durations of its actions, but it can without an off delay or a text. */
  readonly role: "trigger" | "condition" | "action" | "off-delay" | "text";
  /** The channel that the result is compared with or copied to. */
  readonly quantity?: Pick<Condition, "channel" | "device">;
}

export function formulasOf(spec: RuleSpec): RuleFormula[] {
  const { actions = [], alert, keep = [], offDelaySeconds } = spec;
  const parts = (["if", "while"] as const).flatMap((field) =>
    partsOf(spec[field] && { condition: spec[field], field }),
  );
  return [
    ...triggersOf(spec).flatMap((when, index) => formulasAmong(when, triggerField(index), "trigger")),
    ...parts.flatMap(({ condition, field }) => formulasAmong(condition, field, "condition")),
    ...actions.flatMap((action, index) => ofAction(action, `actions[${index}]`)),
    ...keep.flatMap((entry, index) => ofAction(entry, `keep[${index}]`)),
    ...formulasAmong({ offDelaySeconds }, "", "off-delay"),
    ...(alert === undefined ? [] : ofAlert(alert, "alert")),
  ];
}

/** The formulas in the fields of one trigger, condition or action, without those of the conditions inside it. */
export function formulasAmong(part: object, path: string, role: RuleFormula["role"]): RuleFormula[] {
  return Object.entries(part).flatMap(([name, formula]: [string, unknown]): RuleFormula[] => {
    if (typeof formula !== "string") return [];
    const use = { formula, role, field: path === "" ? name : `${path}.${name}` };
    if (name.endsWith("Seconds")) return [{ ...use, as: "duration" }];
    const isValue = name === "value" && !commandWords.some((word) => word === formula);
    return isValue || ["above", "below", "hysteresis"].includes(name) ? [{ ...use, quantity: part }] : [];
  });
}

/** A device that stands for a condition's threshold or for a value. `checkRule` checks those. */
export function isNumberDevice({ field, formula, role }: RuleFormula): boolean {
  return role !== "trigger" && /\.(above|below|value)$/.test(field) && isDeviceName(formula);
}

function ofAction(action: Action | Keep, path: string): RuleFormula[] {
  return "title" in action ? ofAlert(action, path) : formulasAmong(action, path, "action");
}

function ofAlert(alert: RuleAlert, path: string): RuleFormula[] {
  return (["title", "text"] as const).flatMap((name) =>
    formulasInText(alert[name]).map(
      (formula): RuleFormula => ({ formula, role: "text", field: `${path}.${name}` }),
    ),
  );
}
