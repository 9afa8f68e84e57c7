// Triggers, lost inputs and suspensions, as in docs/reference/rules.md.
import { endCommands, fallBack, forgetLast, operate } from "./commands.ts";
import type { RuleSpec } from "./events.ts";
import {
  type Either,
  type Input,
  inAnyOrder,
  type NodeState,
  type Output,
  type Rule,
  type RuleRun,
  wallTimeOf,
} from "./state.ts";

const FIRST_REPORT_MS = 30_000;
const UNKNOWN_FOR_MS = 10_000;

export type RunningRule = Rule & { readonly run: RuleRun };

export function inputOf({ thermostat, when }: RuleSpec): string | undefined {
  return when?.type === "time" ? undefined : (thermostat?.sensor ?? when?.device);
}

export function runningRules({ rules }: NodeState): RunningRule[] {
  return [...rules.values()].filter((rule): rule is RunningRule => rule.run !== undefined);
}

export function outputsOf({ outputs }: NodeState, { actions = [], thermostat }: RuleSpec): Output[] {
  const names = thermostat === undefined ? actions.map(({ device }) => device) : [thermostat.output];
  return names.flatMap((name) => outputs.get(name) ?? []);
}

/** Starts the rules that may run, and suspends the others. */
export function reviewRules(state: NodeState, either: Either): void {
  const changing = [...state.rules.values()].filter((rule) => statusOf(state, rule) !== rule.status);
  // Time rules cannot get in each other's way here, and every order costs a run.
  const timed = changing.filter(({ spec }) => spec.when?.type === "time");
  const thermostats = changing.filter(({ spec }) => spec.thermostat !== undefined);
  const others = changing.filter((each) => !timed.includes(each) && !thermostats.includes(each));
  for (const rule of [...thermostats, ...timed, ...inAnyOrder(others, either)]) {
    const status = statusOf(state, rule);
    deactivate(state, rule);
    rule.status = status;
    for (const output of outputsOf(state, rule.spec)) takeControl(state, rule, output);
    if (status === "running") start(state, rule, either);
  }
}

function statusOf(state: NodeState, { author, isEnabled, isOutdated, spec, unit }: Rule): Rule["status"] {
  if (state.phase === "down" || !isEnabled) return "inactive";
  if (isOutdated) return "old-card";
  if (!state.users.includes(author)) return "no-author";
  const input = state.inputs.get(inputOf(spec) ?? "");
  return input === undefined || input.settings.unit === unit ? "running" : "other-unit";
}

/** What a rule does to an output when it gets its status, or the output is created. */
export function takeControl(state: NodeState, { run, spec, status }: Rule, output: Output): void {
  const { name, onStale, thermostat } = spec;
  if (status === "inactive") return;
  if (thermostat !== undefined) endCommands(output);
  else if (onStale === "keep" && status !== "old-card") return;
  else if (status === "other-unit" || run?.input === "lost") fallBack(state, output, name, onStale === "on");
  else if (status !== "running") {
    endCommands(output, ({ isOn, rule }) => isOn && rule === name);
    forgetLast(output, ({ rule }) => rule === name);
  }
}

/** Withdraws what lasts only while the rule has its status. */
export function deactivate(state: NodeState, rule: Rule): void {
  if (rule.status === "inactive") return;
  rule.status = "inactive";
  rule.run = undefined;
  endFallbacks(state, rule);
  if (rule.spec.thermostat === undefined) return;
  for (const output of outputsOf(state, rule.spec)) {
    endCommands(output);
    output.mayRestore = false;
  }
}

function start(state: NodeState, rule: Rule, either: Either): void {
  const name = inputOf(rule.spec);
  const lostAtMs = name === undefined ? undefined : state.nowMs + FIRST_REPORT_MS;
  const run: RuleRun = { input: "awaited", condition: "unmet", lostAtMs };
  const running = Object.assign(rule, { run });
  const input = state.inputs.get(name ?? "");
  if (input !== undefined && takeReading(state, running, input)) fire(state, running, either);
  // A trigger's input that was deleted before may still get its time to report.
  if (name !== undefined && input === undefined && (rule.spec.thermostat !== undefined || either()))
    loseInput(state, running);
}

function endFallbacks(state: NodeState, { spec }: Rule): void {
  for (const output of outputsOf(state, spec))
    output.fallbacks = output.fallbacks.filter(({ rule }) => rule !== spec.name);
}

/** Tells a rule the current value of its input. @returns whether it has to fire */
export function takeReading(state: NodeState, rule: RunningRule, { reading, settings }: Input): boolean {
  const { run, spec } = rule;
  const before = run.reading;
  // A number in another unit means nothing to the rule.
  if (reading === undefined || reading.unit !== rule.unit) return false;
  run.lostAtMs = settings.intervalSeconds === undefined ? undefined : run.lostAtMs;
  if (settings.intervalSeconds !== undefined) {
    if (reading.wallMs === before?.wallMs) return false;
    // Only the first reading can be old when the rule gets it.
    const ageMs = before === undefined ? Math.max(0, wallTimeOf(state) - (reading.wallMs ?? 0)) : 0;
    const freshMs = 1_000 * (spec.staleAfterSeconds ?? 3 * settings.intervalSeconds + 10) - ageMs;
    run.reading = reading;
    run.lostAtMs = state.nowMs + freshMs;
    if (freshMs <= 0) return false;
  }
  run.reading = reading;
  run.input = "present";
  endFallbacks(state, rule);
  return followCondition(state, rule, before?.value);
}

function followCondition(
  { nowMs }: NodeState,
  { run, spec: { when } }: RunningRule,
  before: number | undefined,
): boolean {
  const value = run.reading?.value ?? 0;
  if (when === undefined || when.type === "time") return false;
  if (when.type === "change" && when.to === undefined) return before !== undefined && before !== value;
  const margin = when.type === "reading" && run.condition === "fired" ? when.hysteresis : 0;
  const holds =
    when.type === "change"
      ? (value === 1) === (when.to === "on")
      : value > (when.above ?? Infinity) - margin || value < (when.below ?? -Infinity) + margin;
  if (!holds) Object.assign(run, { condition: "unmet", firesAtMs: undefined });
  if (!holds || run.condition !== "unmet") return false;
  run.condition = "met";
  if (when.forSeconds === undefined) return when.type === "reading" || before !== undefined;
  run.firesAtMs = nowMs + when.forSeconds * 1_000;
  return false;
}

export function fire(state: NodeState, { run, spec }: RunningRule, either: Either): void {
  run.firesAtMs = undefined;
  if (run.condition === "met") run.condition = "fired";
  for (const action of spec.actions ?? []) operate(state, { ...action, rule: spec.name }, either);
}

/** A contact is lost if it stays unknown. A sensor's last reading simply grows old. */
export function missReading({ nowMs }: NodeState, { run, spec }: RunningRule): void {
  if (run.input !== "present") return;
  run.lostAtMs ??= nowMs + Math.min(UNKNOWN_FOR_MS, (spec.staleAfterSeconds ?? Infinity) * 1_000);
}

export function loseInput(state: NodeState, { run, spec }: RunningRule): void {
  run.lostAtMs = undefined;
  if (run.input === "lost") return;
  run.input = "lost";
  if (run.firesAtMs !== undefined) Object.assign(run, { condition: "unmet", firesAtMs: undefined });
  if (spec.onStale === "keep") return;
  const isOn = spec.onStale === "on";
  for (const output of outputsOf(state, spec)) {
    if (spec.thermostat === undefined) fallBack(state, output, spec.name, isOn);
    else endCommands(output, (each) => each.isOn !== isOn && (each.isOn || !output.fallbacks.includes(each)));
  }
}
