// The devices that a rule uses, and the rights that follow from them.

import {
  type CommandWord,
  commandWords,
  type DeviceUse,
  devicesInFormula,
} from "@pi-controller/device-model";
import type { Access } from "@pi-controller/schema";
import { type ConditionPart, partsOf } from "./conditions.ts";
import { formulasAmong, formulasOf } from "./formulas.ts";
import {
  type Action,
  type ActionOf,
  type BlockEntry,
  type PowerAction,
  type RuleSpec,
  type Value,
} from "./schemas.ts";
import { triggersOf } from "./triggers.ts";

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

/** How long an action lasts, in seconds or as a formula. Undefined if it takes no time. */
export function lengthOf(action: Action): ActionOf<"set">["forSeconds"] {
  if (action.type === "set") return action.forSeconds ?? action.overSeconds;
  return action.type === "wait" ? action.forSeconds : undefined;
}

/** The actions with a wait after each that has `wait: true`. */
export function withWaits(actions: readonly Action[]): Action[] {
  return actions.flatMap((action): Action[] => {
    const forSeconds = action.type === "set" && action.wait === true ? lengthOf(action) : undefined;
    return forSeconds === undefined ? [action] : [action, { type: "wait", forSeconds }];
  });
}

/** Its `set` actions, or the entries of its `keep`. */
export function settingsOf({ actions = [], keep = [] }: RuleSpec): Omit<ActionOf<"set">, "type">[] {
  return [...actions.filter((action) => action.type === "set"), ...keep];
}

export function isPowerAction(action: Action): action is PowerAction {
  return action.type === "restart" || action.type === "shutdown";
}

/** Its restarts and shutdowns. */
export function powerActionsOf({ actions = [] }: Pick<RuleSpec, "actions">): PowerAction[] {
  return actions.filter(isPowerAction);
}

/** Whether saving the rule takes the user's password, as restarting a node by hand does. */
export function needsPassword(spec: Pick<RuleSpec, "actions" | "enabled">): boolean {
  return spec.enabled && powerActionsOf(spec).length > 0;
}

/** Whether the rule switches an output off only for a while: for a given time, or until a later action. */
export function onlyPauses(spec: RuleSpec, output: string): boolean {
  const settings = settingsOf(spec).filter(({ device }) => device === output);
  const [first, last] = [settings.at(0), settings.at(-1)];
  if (first === undefined || last === undefined || !isOff(first.value)) return false;
  if (!isOff(last.value)) return last.forSeconds === undefined;
  return settings.every(({ forSeconds, value }) => isOff(value) && forSeconds !== undefined);
}

/** Leaves out an `onStale: off` where the rule does the same without it, whatever its devices are. */
export function withoutNeedlessOnStale(spec: RuleSpec): RuleSpec {
  const { onStale, ...others } = spec;
  const { actions = [], keep = [] } = spec;
  const keepsOff = keep.some(({ value }) => isOff(value));
  const hasRunToEnd =
    watchedBy(spec).length > 0 && actions.some(({ type }) => type === "set" || type === "wait");
  return onStale === "off" && !keepsOff && !hasRunToEnd ? others : spec;
}

/** The entries of its `block`, in their long form. */
export function blocksOf({ block = [] }: Pick<RuleSpec, "block">): BlockEntry[] {
  return block.map((entry) => (typeof entry === "string" ? { device: entry } : entry));
}

/** The devices of its triggers, or a thermostat's sensor. */
export function watchedBy(spec: RuleSpec): string[] {
  if (spec.thermostat !== undefined) return [spec.thermostat.sensor];
  return [...new Set(triggersOf(spec).flatMap((when) => ("device" in when ? when.device : [])))];
}

/** The names of the devices in its `if` or `while`, each once. */
export function conditionDevicesOf(spec: RuleSpec): string[] {
  const names = partsOf(conditionOf(spec)).flatMap(({ condition }) => [
    condition.device,
    ...formulasAmong(condition, "", "condition").flatMap(({ formula }) => devicesInFormula(formula)),
  ]);
  return [...new Set(names)].filter((name) => name !== undefined);
}

/** The names of all devices that a rule reads, each once. */
export function inputsOf(spec: RuleSpec): string[] {
  const inFormulas = formulasOf(spec).flatMap(({ formula }) => devicesInFormula(formula));
  return [...new Set([...neededInputsOf(spec), ...inFormulas])];
}

/** Leaves out the devices that only appear in an alert's title or text. */
export function neededInputsOf(spec: RuleSpec): string[] {
  const inFormulas = formulasOf(spec).flatMap(({ formula, role }) =>
    role === "text" ? [] : devicesInFormula(formula),
  );
  return [...new Set([...watchedBy(spec), ...conditionDevicesOf(spec), ...inFormulas])];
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

/** The rights that a user would need to do the same by hand. */
export interface RuleRights {
  seeing(device: string): Access;
  operating(device: string): Access;
  lifting(device: string): Access;
  readonly runningJobs: Access;
  readonly sendingAlerts: Access;
}

const READING_EVENTS: Access = { verb: "list", resource: "events" };
const TAKING_NODES_DOWN: Access = { verb: "create", resource: "power" };

/** Every right that a rule's author must have when saving it. */
export function rightsOf(spec: RuleSpec, rights: RuleRights): Access[] {
  const needed = neededInputsOf(spec);
  const quoted = inputsOf(spec).filter((input) => !needed.includes(input));
  return [...rightsToRun(spec, rights), ...quoted.map((input) => rights.seeing(input))];
}

/** The rights that its author must keep. A value in an alert is checked when that is sent, and never suspends the rule. */
export function rightsToRun(spec: RuleSpec, rights: RuleRights): Access[] {
  const types = new Set(spec.actions?.map(({ type }) => type));
  return [
    ...neededInputsOf(spec).map((input) => rights.seeing(input)),
    ...(triggersOf(spec).some(({ type }) => type === "event") ? [READING_EVENTS] : []),
    ...outputsOf(spec).map((output) => rights.operating(output)),
    ...(types.has("job") ? [rights.runningJobs] : []),
    ...(powerActionsOf(spec).length > 0 ? [TAKING_NODES_DOWN] : []),
    ...(types.has("alert") || spec.alert !== undefined ? [rights.sendingAlerts] : []),
  ];
}

/** The rights needed to replace, disable or delete a rule: its author's, and the right to lift the blocks that would end. */
export function rightsToChange(spec: RuleSpec, rights: RuleRights): Access[] {
  const blocks = spec.enabled ? blocksOf(spec) : [];
  return [...rightsToRun(spec, rights), ...blocks.map(({ device }) => rights.lifting(device))];
}

/** Leaves out disabled rules, because whoever enables one has to have its rights then. */
export function usesOf(specs: readonly RuleSpec[], rights: RuleRights): DeviceUse[] {
  return specs
    .filter(({ enabled }) => enabled)
    .map((spec) => ({
      label: `the rule ${spec.name}`,
      rule: {
        name: spec.name,
        displayName: spec.displayName,
        runs: timedOutputsOf(spec),
        switchesOff: outputsLeftOff(spec),
      },
      inputs: neededInputsOf(spec),
      outputs: outputsOf(spec),
      rights: rightsToChange(spec, rights),
    }));
}

function outputsLeftOff(spec: RuleSpec): string[] {
  const lastSettings = new Map(settingsOf(spec).map((setting) => [setting.device, setting]));
  return [...lastSettings.values()].flatMap(({ device, forSeconds, value }) =>
    isOff(value) && forSeconds === undefined ? device : [],
  );
}

function timedOutputsOf(spec: RuleSpec): string[] {
  if (spec.kind !== "sequence") return [];
  return settingsOf(spec).flatMap(({ device, forSeconds, value }) =>
    forSeconds === undefined || isOff(value) ? [] : device,
  );
}
