// "After a restart" in docs/reference/devices.md, and "Old cards" in docs/guides/cards.md.

import { isDeepStrictEqual } from "node:util";
import { editAlarm, endAlarmProcess } from "./alarms.ts";
import { noteLastTarget, startClimate } from "./climate.ts";
import { endCommands, issue, noteEffects, thermostatOf } from "./commands.ts";
import { readyCovers } from "./covers.ts";
import type { End, NodeEvent, RuleSpec } from "./events.ts";
import { loseFeed } from "./feeds.ts";
import { adoptOutputs, keepOutputs, releaseOutputs } from "./guard.ts";
import { leaveRun } from "./interrupted-runs.ts";
import { limitOf, restoredStartOf } from "./outputs.ts";
import { beginOverride, dropOverride, overrideOf, settleOverride } from "./overrides.ts";
import { leaveRise } from "./rise.ts";
import { reviewRules, runningRules } from "./rules.ts";
import { abortSequence, isUnderWay, timeSequence } from "./sequences.ts";
import { keptValueOf } from "./standing.ts";
import {
  type Command,
  copyOf,
  type Either,
  type LastCommand,
  type NodeState,
  type Output,
  wallTimeOf,
} from "./state.ts";
import { checkTimes } from "./time-rules.ts";

/** Longer than any limit. */
const UNKNOWN_DOWNTIME_MS = 7 * 86_400_000;
const ROUNDING_MS = 2;

export function start(state: NodeState, bootId: string, either: Either): void {
  Object.assign(state, { phase: "starting", bootId, startedAtMs: state.nowMs, isStopped: false });
  for (const output of state.outputs.values()) output.cardSettings = output.settings;
  for (const rule of state.rules.values()) rule.isFromCard = true;
  state.oldClock = undefined;
  // Without a switch, the guard may or may not have anything to hand over.
  state.isHandingOver &&= [...state.outputs.values()].some(({ kept }) => kept !== undefined) || either();
  if (!state.isHandingOver) forgetRules(state);
  // A node looks for changes before it starts rules that have outputs, so they wait as they do for a hand-over.
  state.isHandingOver ||= [...state.rules.values()].some(({ spec }) => namesOutputs(spec));
  startClimate(state);
  reviewRules(state, either);
  checkTimes(state, either);
}

export function end(state: NodeState, ended: End, either: Either): void {
  if (state.phase !== "down") endProcess(state, ended, either);
  releaseOutputs(state, ended.how);
  if (ended.how === "off") state.isHandingOver = false;
}

export function forgetSnapshots({ climate, outputs }: NodeState): void {
  for (const output of outputs.values()) output.override = undefined;
  if (climate !== undefined) climate.earlierRise = undefined;
}

function forgetRules(state: NodeState): void {
  for (const rule of state.rules.values()) rule.before = undefined;
}

function endProcess(state: NodeState, ended: End, either: Either): void {
  for (const rule of runningRules(state)) rule.memory = leaveRun(state, rule, ended.how);
  const waiting = [...state.rules.values()].filter((rule) => isUnderWay(state, rule));
  // A starting node's writes can queue, and a power cut before the write repeats the firing; see "Card writes".
  for (const { memory } of ended.how === "off" && state.phase === "starting" ? waiting : []) {
    if (memory?.condition === "fired" && either())
      Object.assign(memory, { condition: "unmet", wait: undefined });
  }
  // Only a clean stop has the time to end sequences. The next start does so in any case.
  for (const rule of ended.how === "off" && waiting.length > 0 && either() ? waiting : []) {
    abortSequence(state, rule, either);
    rule.unfinished = "certainly";
  }
  if (ended.how !== "off" && state.phase === "ready") handOver(state, ended);
  noteLastTarget(state, either);
  const { climate } = state;
  if (climate !== undefined) {
    const override =
      climate.savedOverride !== undefined && either() ? climate.savedOverride : climate.override;
    Object.assign(climate, { override: override && { ...override, ended: [] }, savedOverride: undefined });
  }
  leaveRise(state, ended.how);
  for (const output of state.outputs.values())
    output.override = state.phase === "ready" ? overrideOf(state, output) : undefined;
  state.demands = [];
  state.alarm = endAlarmProcess(state);
  for (const output of state.outputs.values()) {
    if (state.phase === "ready") output.last = lastCommandOf(state, output, either);
  }
  for (const rule of state.rules.values()) Object.assign(rule, { status: "inactive", run: undefined });
  state.mayRecallStop ||= state.nowMs < state.graceEndsAtMs;
  state.inputs.clear();
  state.pauses.clear();
  state.phase = "down";
}

function handOver(state: NodeState, ended: End): void {
  for (const rule of state.rules.values()) {
    const { run, spec, status } = rule;
    timeSequence(state, rule);
    noteEffects(state);
    rule.before = { run, status, demands: state.demands.filter((each) => each.rule === spec.name) };
  }
  keepOutputs(state, ended);
  if (state.climate !== undefined) state.climate.wasBlind = state.climate.feed.input === "lost";
  state.isHandingOver = true;
}

/** Outputs adopt their state first, and then the rules start. */
function takeOver(state: NodeState, wasStopped: boolean, either: Either): void {
  const { climate, outputs, rules } = state;
  const isKept = (name: string) => outputs.get(name)?.kept !== undefined;
  adoptOutputs(state, wasStopped, either);
  state.demands = [...rules.values()]
    .flatMap(({ before }) => before?.demands ?? [])
    .filter(({ device }) => isKept(device));
  for (const output of outputs.values())
    output.fallbacks = output.fallbacks.filter(({ rule = "" }) => rules.get(rule)?.before !== undefined);
  if (climate?.wasBlind === true && climate.feed.input === "awaited" && isKept(climate.settings.output))
    loseFeed(climate.feed);
  state.isHandingOver = false;
  // An edit during the start takes effect with the rules.
  if ((state.alarm.editedAtMs ?? -Infinity) >= state.startedAtMs) editAlarm(state);
  reviewRules(state, either);
  checkTimes(state, either);
  forgetRules(state);
}

function lastCommandOf(state: NodeState, output: Output, either: Either): LastCommand | undefined {
  const { command, settings } = output;
  // An output that starts off saves no command, and the questions below would multiply the states for nothing.
  if (settings.afterRestart === "off") return undefined;
  if (command?.isOn !== true || thermostatOf(state, output) !== undefined) return undefined;
  // The times of a command that was still waiting count from when it was given.
  const { sinceMs = command.givenAtMs } = command;
  // So may the longest time on of one that had waited, which can only end it sooner.
  const { usedMs, waitedMs = 0, wentOff } = output;
  const earlierMs = waitedMs > ROUNDING_MS && either() ? waitedMs : 0;
  const startMs = output.onSinceMs ?? (usedMs === undefined ? sinceMs : wentOff.latestMs);
  const onSinceMs = restoredStartOf(output, command) ?? startMs - earlierMs - (usedMs ?? 0);
  const { bootId, clock, nowMs } = state;
  // A repeated command is not saved again, so the card may have the clock and the rule of the first one.
  const { onBy = command, onOffsetMs = command.offsetMs } = output;
  const { rule } = onBy.rule !== command.rule && either() ? onBy : command;
  const offsetMs =
    Math.abs(onOffsetMs - command.offsetMs) > ROUNDING_MS && either() ? onOffsetMs : command.offsetMs;
  return {
    command: { ...command, offsetMs, rule, sinceMs, onSinceMs },
    bootId,
    endedAtMs: nowMs,
    offsetMs: clock.offsetMs,
  };
}

/** The node has checked for stops. `becomeReady` follows. */
export function finishHandOver(state: NodeState, hasMissedStop: boolean, either: Either): void {
  // A stop that the node had heard of before the restart is not a missed one.
  if (state.isHandingOver)
    takeOver(state, state.isStopped || (state.mayRecallStop ? either() : hasMissedStop), either);
}

export function becomeReady(state: NodeState, hasMissedStop: boolean, either: Either): void {
  const { isStopped, nowMs, startedAtMs } = state;
  state.phase = "ready";
  const outputs = [...state.outputs.values()].filter(({ kept }) => kept === undefined);
  const wasStopped = hasMissedStop || isStopped || (state.mayRecallStop && either());
  if (wasStopped && state.climate?.earlierRise !== undefined && either())
    state.climate.earlierRise = undefined;
  for (const output of outputs) {
    output.mayRestore &&= !hasMissedStop && !isStopped && !(state.mayRecallStop && either());
    output.expired &&= { ...output.expired, awaited: output.expired.onCard };
    output.switched = { earliestMs: startedAtMs, latestMs: nowMs };
    output.wentOff = { earliestMs: startedAtMs, latestMs: isStopped ? Infinity : nowMs };
  }
  state.mayRecallStop = false;
  readyCovers(state);
  // If two outputs of an interlock are to come back, either one does.
  for (const output of either() ? outputs : outputs.toReversed()) restore(state, output, either);
  for (const output of state.outputs.values()) {
    if (output.kept !== undefined) output.override = undefined;
    beginOverride(state, output, wasStopped);
    settleOverride(state, output, either);
  }
}

/** The commands that have waited for the time come back, unless something else has switched their outputs on. */
export function resume(state: NodeState, either: Either): void {
  if (state.phase !== "ready" || !state.clock.isKnown) return;
  for (const output of state.outputs.values()) settleOverride(state, output, either);
  const waiting = [...state.outputs.values()].filter(({ last }) => last !== undefined);
  for (const output of waiting.length > 1 && either() ? waiting.toReversed() : waiting) {
    // A window that opens in the same moment may reach the pin first.
    const isPreempted =
      output.isOn || ((keptValueOf(state, output) === "on" || state.mayRecallStop) && either());
    if (isPreempted) output.last = undefined;
    else restore(state, output, either);
  }
}

/** Whether a command from before a boot has to wait for the time. */
function awaitsTime(state: NodeState, { last, settings }: Output, either: Either): boolean {
  if (last === undefined || last.bootId === state.bootId || state.clock.isKnown) return false;
  if (settings.maxOnSeconds !== undefined) return true;
  if (settings.afterRestart !== "last") return false;
  // What counts is whether a rule switched the output on, and the model knows only the latest command.
  return last.command.forMs !== undefined || either();
}

function restore(state: NodeState, output: Output, either: Either): void {
  const { last, mayRestore, settings } = output;
  const { nowMs } = state;
  if (awaitsTime(state, output, either)) return;
  output.last = undefined;
  const isWanted = settings.afterRestart === "on" || (settings.afterRestart === "last" && last !== undefined);
  if (
    !mayRestore ||
    !isWanted ||
    thermostatOf(state, output) !== undefined ||
    keptValueOf(state, output) === "off"
  )
    return;
  const errorMs = last === undefined ? 0 : downtimeErrorOf(state, last, either);
  const { forMs, onSinceMs = nowMs, rule, sinceMs = nowMs, wallMs = 0 } = last?.command ?? {};
  // What is left of a timed command counts from when the output is on again.
  const rest: Partial<Command> = { rule, wallMs, forMs: forMs && sinceMs + forMs - nowMs - errorMs };
  const command = {
    ...(settings.afterRestart === "last" && rest),
    isOn: true,
    onSinceMs: onSinceMs - errorMs,
  };
  if (limitOf(output, { ...command, sinceMs: nowMs }) <= nowMs) return;
  output.command = issue(state, output, command);
  output.fallbacks = [];
}

/** Across a reboot, only the wall clock can tell how long the node was down. @returns how much longer than the truth that seems */
function downtimeErrorOf(state: NodeState, last: LastCommand, either: Either): number {
  if (last.bootId === state.bootId) return 0;
  // The command was saved at some moment between these two.
  const { command, endedAtMs } = last;
  const offsetMs = command.offsetMs === last.offsetMs || either() ? last.offsetMs : command.offsetMs;
  const errorMs = state.clock.offsetMs - offsetMs;
  if (Math.abs(errorMs) <= ROUNDING_MS) return 0;
  const hasGoneBack = (savedAtMs: number): boolean => wallTimeOf(state) < savedAtMs + offsetMs;
  return hasGoneBack(command.givenAtMs) || (hasGoneBack(endedAtMs) && either())
    ? UNKNOWN_DOWNTIME_MS
    : errorMs;
}

export function copyCard(state: NodeState, either: Either): void {
  state.image = copyOf(state);
  end(state.image, { how: "off", stopped: [] }, either);
}

export function restoreCard(state: NodeState): void {
  const { climate, covers, mayRecallStop, outputs, rules } = copyOf(state.image ?? state);
  Object.assign(state, { climate, covers, mayRecallStop, outputs, rules, image: undefined });
  state.alarm = { ...state.alarm, isRaised: undefined };
}

/** From now on, only what the card and the newer copy agree on may switch on. */
export function distrustCard(
  state: NodeState,
  newer: NodeEvent & { readonly type: "newer-copy" },
  either: Either,
): void {
  // The model is not told the run-time values of the newer copy, so it allows both outcomes.
  if (state.climate !== undefined) state.climate.isHeld ||= either();
  for (const cover of state.covers.values()) cover.mayBeHeld = true;
  for (const rule of state.rules.values()) {
    // Nothing resumes from an old card, so a rule that has yet to start judges its trigger and its hysteresis afresh.
    if (rule.run === undefined) rule.onCard &&= [];
    rule.isOutdated ||=
      rule.isFromCard && rule.isEnabled && !newer.rules.some((spec) => isSame(spec, rule.spec));
  }
  for (const output of state.outputs.values()) {
    const { cardSettings, name, settings } = output;
    dropOverride(output);
    if (cardSettings === undefined) continue;
    output.isHeld ||= isSame(settings, cardSettings) && !isSame(settings, newer.switches[name] ?? {});
    if (state.phase === "ready") output.last = undefined;
    if (settings.afterRestart !== "last") continue;
    output.last = undefined;
    endCommands(output, ({ onSinceMs }) => onSinceMs !== undefined);
  }
}

/** A field that is undefined counts as left out. */
function isSame(one: object, other: object): boolean {
  return isDeepStrictEqual(JSON.parse(JSON.stringify(one)), JSON.parse(JSON.stringify(other)));
}

function namesOutputs({ actions = [], block = [], keep = [], thermostat }: RuleSpec): boolean {
  return (
    thermostat !== undefined || block.length + keep.length > 0 || actions.some(({ type }) => type === "set")
  );
}
