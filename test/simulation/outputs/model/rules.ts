// Triggers, lost inputs and suspensions, as in docs/reference/rules.md.

import { endCommands, fallBack, fallbackFor, forgetLast, noteSpared } from "./commands.ts";
import { conditionInputsOf, firstJudgement, isAwaiting, judge } from "./conditions.ts";
import { moveByRule } from "./covers.ts";
import type { RuleSpec } from "./events.ts";
import { awaitedFeed, feedReading, loseFeed } from "./feeds.ts";
import { extendLateOutputs, inheritRun } from "./interrupted-runs.ts";
import { inheritPause } from "./pauses.ts";
import { keptDevicesOf, recallRun, resumeRun } from "./resuming.ts";
import {
  abortSequence,
  dropUnlessPausing,
  finishSequence,
  restoreStates,
  runFrom,
  startSequence,
} from "./sequences.ts";
import { followWhile, isOwedDelay, keepOffWhileSuspended, withdraw } from "./standing.ts";
import {
  askOnce,
  type Either,
  type Feed,
  type Input,
  type NodeState,
  type Onset,
  type Output,
  type Rule,
  type RuleRun,
  type RunningRule,
  wallTimeOf,
} from "./state.ts";

export function inputOf({ thermostat, when }: RuleSpec): string | undefined {
  return when?.type === "time" ? undefined : (thermostat?.sensor ?? when?.device);
}

/** The input of its trigger or thermostat, and those of its condition. */
export function inputsOf(spec: RuleSpec): string[] {
  return [inputOf(spec) ?? [], conditionInputsOf(spec)].flat();
}

export function runningRules({ rules }: NodeState): RunningRule[] {
  return [...rules.values()].filter((rule): rule is RunningRule => rule.run !== undefined);
}

export function outputsOf(
  { outputs }: NodeState,
  { actions = [], keep = [], thermostat }: RuleSpec,
): Output[] {
  const named = [...actions.filter((action) => action.type === "set"), ...keep].map(({ device }) => device);
  return [...new Set(thermostat === undefined ? named : [thermostat.output])].flatMap(
    (name) => outputs.get(name) ?? [],
  );
}

/** Whether a rule can block a switch that the others set. It is then tried both before and after them. */
export function blocksAnyOf(state: NodeState, { spec: { block } }: Rule, others: readonly Rule[]): boolean {
  return (
    block !== undefined &&
    others.some(({ spec }) => outputsOf(state, spec).some(({ name }) => block.includes(name)))
  );
}

/** Starts the rules that may run, and suspends the others. */
export function reviewRules(state: NodeState, either: Either): void {
  const changing = [...state.rules.values()].filter((rule) => statusOf(state, rule) !== rule.status);
  const thermostats = changing.filter(({ spec }) => spec.thermostat !== undefined);
  const others = changing.filter((each) => !thermostats.includes(each));
  const placeOf = ({ spec }: Rule): number => state.ruleOrder.indexOf(spec.name);
  const ordered = others.toSorted((one, other) => placeOf(one) - placeOf(other));
  for (const rule of [...thermostats, ...ordered]) {
    const status = statusOf(state, rule);
    deactivate(state, rule, either);
    rule.status = status;
    noteSpared(state, rule);
    if (status !== "running") rule.memory = undefined;
    if (keepOffWhileSuspended(state, rule)) continue;
    const overridden = overriddenFallbacksOf(state, rule);
    if (rule.before !== undefined) dropUnrepeated(state, rule);
    for (const output of outputsOf(state, rule.spec)) {
      if (output.kept === undefined || rule.before === undefined) takeControl(state, rule, output);
      else if (rule.before.status === status || (overridden.includes(output) && either())) continue;
      else if (rule.spec.thermostat === undefined) takeControl(state, rule, output);
      else if (rule.before.run !== undefined && rule.before.run.input !== "lost")
        endCommands(output, ({ isOn }) => isOn);
    }
    if (status === "running") start(state, rule, either);
    either.merge();
  }
  for (const rule of state.rules.values()) rule.isJustSaved = false;
  state.answers = undefined;
}

/** A rule that had lost its input, and now cannot use it, may take that as the same gap. @returns the outputs that were set since */
function overriddenFallbacksOf(state: NodeState, { before, spec, status }: Rule): Output[] {
  if (status !== "trigger-unit" || before?.run?.input !== "lost") return [];
  return outputsOf(state, spec).filter(({ fallbacks }) => fallbacks.every(({ rule }) => rule !== spec.name));
}

/** Ends what a rule had asked of the previous process's outputs, and does not ask again. */
function dropUnrepeated(state: NodeState, rule: Rule): void {
  const isSame = rule.before?.status === rule.status;
  if (!isSame) withdraw(state, rule.spec.name);
  if (!isSame || (rule.status === "running" && keptDevicesOf(state, rule).includes(false)))
    endFallbacks(state, rule);
}

function hasOtherUnit({ inputs }: NodeState, { units }: Rule, name = ""): boolean {
  return inputs.has(name) && inputs.get(name)?.settings.unit !== units[name];
}

function statusOf(state: NodeState, rule: Rule): Rule["status"] {
  const { author, isEnabled, isOutdated, units } = rule;
  if (state.phase === "down" || state.isHandingOver || !isEnabled) return "inactive";
  if (isOutdated) return "old-card";
  if (!state.users.includes(author)) return "no-author";
  if (hasOtherUnit(state, rule, inputOf(rule.spec))) return "trigger-unit";
  return Object.keys(units).some((name) => hasOtherUnit(state, rule, name)) ? "other-unit" : "running";
}

/** What a rule does to an output when it gets its status, or the output is created. */
export function takeControl(state: NodeState, rule: Rule, output: Output): void {
  const { run, spec, status } = rule;
  const { name, thermostat } = spec;
  if (status === "inactive") return;
  if (thermostat !== undefined) endCommands(output);
  else if (fallbackFor(rule, output.name) === "keep" && status !== "old-card") return;
  else if (status === "trigger-unit" || run?.input === "lost") fallBack(state, output, rule);
  else if (status !== "running") {
    endCommands(output, (command) => command.isOn && command.rule === name);
    forgetLast(output, (command) => command.rule === name);
  }
}

/** Withdraws what lasts only while the rule has its status. */
export function deactivate(state: NodeState, rule: Rule, either: Either): void {
  if (rule.status === "inactive") return;
  abortSequence(state, rule, either);
  withdraw(state, rule.spec.name);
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
  const feed: Feed = name === undefined ? { input: "awaited" } : awaitedFeed(state);
  const onset: Onset = rule.isJustSaved ? "late" : "resumed";
  const run: RuleRun = {
    ...feed,
    condition: "unmet",
    isDeferred: false,
    wasSkipped: false,
    phase: "idle",
    waitingSinceMs: state.nowMs,
    onset,
  };
  const running = Object.assign(rule, { run });
  const kept = keptDevicesOf(state, rule);
  const old = kept.includes(true) ? rule.before?.run : undefined;
  const { memory } = rule;
  rule.memory = undefined;
  const parts =
    old === undefined ? memory && recallRun(state, running, memory, either) : resumeRun(state, running, old);
  finishSequence(state, rule, memory, either);
  if (memory !== undefined && run.wait === undefined) inheritPause(state, running, memory);
  if (memory !== undefined && (run.wait ?? run.effects) === undefined)
    inheritRun(state, running, memory, either);
  if (old === undefined && isOwedDelay(state, rule, memory) && either()) run.owedDelay = memory;
  run.judgement = firstJudgement(state, rule, parts);
  if (run.wait !== undefined && run.wait.endsAtMs <= state.nowMs) {
    extendLateOutputs(state, running, either);
    runFrom(state, running, run.wait.next, either);
  }
  if (rule.spec.while !== undefined) followWhile(state, running, either);
  const input = state.inputs.get(name ?? "");
  if (input !== undefined && takeReading(state, running, input)) fire(state, running, either);
  // A first reading that is already too old counts before the next rule starts, whose command may then end the fallback.
  if ((run.lostAtMs ?? Infinity) <= state.nowMs) loseInput(state, running, either);
  if (run.isDeferred) rejudge(state, running, either);
  // A trigger's input that was deleted before may still get its time to report.
  if (name === undefined || input !== undefined) return;
  if (rule.spec.thermostat !== undefined || askOnce(state, `is ${name} lost`, either))
    loseInput(state, running, either);
}

function endFallbacks(state: NodeState, { spec }: Rule): void {
  for (const output of outputsOf(state, spec))
    output.fallbacks = output.fallbacks.filter(({ rule }) => rule !== spec.name);
}

/** Tells a rule the current value of its input. @returns whether it has to fire */
export function takeReading(state: NodeState, rule: RunningRule, input: Input): boolean {
  const { run, spec, units } = rule;
  const before = run.reading;
  const expected = { unit: units[inputOf(spec) ?? ""], staleAfterSeconds: spec.staleAfterSeconds };
  if (!feedReading(state, run, input, expected)) return false;
  endFallbacks(state, rule);
  const fires = followCondition(state, rule, (run.resumed ?? before)?.value);
  run.resumed = undefined;
  return fires;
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
  if (!holds) Object.assign(run, { condition: "unmet", firesAtMs: undefined, onset: "live" });
  if (run.restores === "awaited") {
    run.restores = holds && !run.wasSkipped ? "due" : undefined;
    return run.restores === "due";
  }
  if (!holds || run.condition !== "unmet") return false;
  run.restores = undefined;
  run.condition = "met";
  if (when.forSeconds === undefined) return when.type === "reading" || before !== undefined;
  run.firesAtMs = run.resumed?.firesAtMs ?? nowMs + when.forSeconds * 1_000;
  return run.firesAtMs <= nowMs;
}

export function fire(state: NodeState, rule: RunningRule, either: Either): void {
  const { run } = rule;
  run.firesAtMs = undefined;
  if (run.condition === "met") run.condition = "fired";
  actIfAllowed(state, rule, either);
}

/** An `if` that is false or unknown skips the actions, unless it still waits for its first readings. */
function actIfAllowed(state: NodeState, rule: RunningRule, either: Either): void {
  const { run, spec } = rule;
  run.judgement &&= judge(state, spec, run.judgement);
  const { judgement } = run;
  run.wasSkipped = judgement !== undefined && judgement.truth !== true;
  run.isDeferred = judgement !== undefined && judgement.truth === undefined && isAwaiting(judgement);
  if (!run.isDeferred && spec.when?.type === "time")
    rule[run.wasSkipped ? "skippedAtWallMs" : "firedAtWallMs"] = Math.round(wallTimeOf(state));
  const isRestoring = run.restores === "due";
  if (isRestoring && !run.isDeferred) run.restores = undefined;
  if (!run.wasSkipped) (isRestoring ? restoreStates : startSequence)(state, rule, either);
}

/** Judges a rule's condition again, and acts on the result. */
export function rejudge(state: NodeState, rule: RunningRule, either: Either): void {
  const { run, spec } = rule;
  run.judgement &&= judge(state, spec, run.judgement);
  if (spec.while !== undefined) followWhile(state, rule, either);
  const canEnd =
    spec.when?.type === "reading" || (spec.when?.type === "change" && spec.when.to !== undefined);
  if (canEnd && run.condition !== "fired") run.isDeferred = false;
  if (run.isDeferred) actIfAllowed(state, rule, either);
}

/** Changes one input of a rule's condition. @returns what `change` returns, or false if the condition has no such input */
export function changeFeed({ run }: RunningRule, name: string, change: (feed: Feed) => boolean): boolean {
  const { judgement } = run;
  if (judgement?.feeds[name] === undefined) return false;
  const feed = { ...judgement.feeds[name] };
  const isNews = change(feed);
  run.judgement = { ...judgement, feeds: { ...judgement.feeds, [name]: feed } };
  return isNews;
}

export function loseInput(state: NodeState, rule: RunningRule, either: Either): void {
  const { run, spec } = rule;
  if (!loseFeed(run)) return;
  noteSpared(state, rule);
  run.resumed &&= { ...run.resumed, firesAtMs: undefined };
  if (run.restores === "due") run.restores = undefined;
  run.isDeferred = false;
  if (run.onset === "live") run.onset = "late";
  if (spec.onStale === "off") abortSequence(state, rule, either);
  if (spec.onStale === undefined) dropUnlessPausing(state, rule, either);
  if (run.firesAtMs !== undefined) Object.assign(run, { condition: "unmet", firesAtMs: undefined });
  if (spec.onStale === "keep") return;
  const isOn = spec.onStale === "on";
  for (const action of spec.actions ?? [])
    if (isOn && action.type === "set") moveByRule(state, action, "late");
  for (const output of outputsOf(state, spec)) {
    if (spec.thermostat === undefined) fallBack(state, output, rule);
    else endCommands(output, (each) => each.isOn !== isOn && (each.isOn || !output.fallbacks.includes(each)));
  }
}
