// How a node's state follows time and events.
import { currentCommand, endCommands, interrupt, noteEffects, operate, thermostatOf } from "./commands.ts";
import { deleteSwitch, replaceRule, saveSwitch } from "./edits.ts";
import type { NodeEvent } from "./events.ts";
import { limitOf, reachLimit } from "./outputs.ts";
import { becomeReady, copyCard, distrustCard, end, restoreCard, start } from "./restarts.ts";
import { fire, inputOf, loseInput, missReading, reviewRules, runningRules, takeReading } from "./rules.ts";
import { type Either, inAnyOrder, type NodeState, type Output } from "./state.ts";
import { checkTimes, nextTimeCheck } from "./time-rules.ts";

/** "Within a second after the stop is cleared". */
const GRACE_MS = 1_000;
const NOTICE_JUMP_MS = 30_000;

interface Deadline {
  readonly atMs: number;
  happen(): void;
}

/**
 * Lets time pass, with all that falls due on the way.
 *
 * @param mayPause whether it may return between two things that are due; only for a step of a few milliseconds
 */
export function advance(state: NodeState, toMs: number, either: Either, mayPause = false): void {
  while (state.phase !== "down") {
    const due = deadlinesOf(state, either).filter(({ atMs }) => atMs <= toMs);
    const nextMs = Math.min(...due.map(({ atMs }) => atMs));
    const next = due
      .filter(({ atMs }) => atMs < nextMs + 1)
      .find((_each, index, tied) => index === tied.length - 1 || either());
    if (next === undefined) break;
    state.nowMs = Math.max(state.nowMs, next.atMs);
    next.happen();
    noteEffects(state);
    if (mayPause && either()) break;
  }
  state.nowMs = Math.max(state.nowMs, toMs);
}

function deadlinesOf(state: NodeState, either: Either): Deadline[] {
  return [
    { atMs: nextTimeCheck(state), happen: () => checkTimes(state, either) },
    ...(state.phase === "ready" ? [...state.outputs.values()] : []).flatMap((output) => [
      { atMs: limitOf(output, currentCommand(state, output)), happen: () => reachLimit(output) },
      ...overrideEndsOf(state, output),
    ]),
    ...runningRules(state).flatMap((rule) => [
      { atMs: rule.run.lostAtMs ?? Infinity, happen: () => loseInput(state, rule) },
      { atMs: rule.run.firesAtMs ?? Infinity, happen: () => fire(state, rule, either) },
    ]),
  ];
}

/** When a running thermostat takes over from each command. */
function overrideEndsOf(state: NodeState, output: Output): Deadline[] {
  const { run, spec } = thermostatOf(state, output) ?? {};
  if (run === undefined || spec?.thermostat === undefined) return [];
  const overrideMs = spec.thermostat.overrideSeconds * 1_000;
  return [output.command, ...output.fallbacks].map((command) => ({
    atMs: (command?.sinceMs ?? Infinity) + overrideMs,
    happen() {
      if (command === output.command) output.claims = [];
      endCommands(output, (each) => each === command);
    },
  }));
}

export function apply(state: NodeState, event: NodeEvent, either: Either): void {
  switch (event.type) {
    case "started":
      start(state, event.bootId, either);
      break;
    case "ended":
      end(state, either);
      break;
    case "ready":
      becomeReady(state, event.hasMissedStop, either);
      break;
    case "card-copied":
      copyCard(state, either);
      break;
    case "card-restored":
      restoreCard(state);
      break;
    case "newer-copy":
      distrustCard(state, event);
      break;
    case "past-stop":
      state.mayRecallStop = true;
      break;
    case "stop":
      setStop(state, event.isStopped, either);
      break;
    case "clock":
      state.clock = event;
      state.clockCheckAtMs = state.nowMs + NOTICE_JUMP_MS;
      break;
    case "clock-read":
      if (state.clockCheckAtMs !== undefined && either()) checkTimes(state, either);
      break;
    case "users":
      state.users = event.names;
      break;
    case "command":
      operate(state, event.action, either);
      break;
    case "switch-saved":
      saveSwitch(state, event.name, event.settings, either);
      break;
    case "switch-deleted":
      deleteSwitch(state, event.name);
      break;
    case "rule-saved":
      replaceRule(state, event.spec.name, { ...event, isEnabled: true });
      break;
    case "rule-enabled":
    case "rule-disabled": {
      const rule = state.rules.get(event.name);
      replaceRule(state, event.name, rule && { ...rule, ...event, isEnabled: event.type === "rule-enabled" });
      break;
    }
    case "rule-deleted":
      replaceRule(state, event.name, undefined);
      break;
    case "input-saved":
    case "input-unknown":
    case "input-value":
      applyToInput(state, event, either);
  }
  reviewRules(state, either);
  noteEffects(state);
}

function applyToInput(
  state: NodeState,
  event: NodeEvent & { type: `input-${string}` },
  either: Either,
): void {
  const { inputs } = state;
  const rules = runningRules(state).filter(({ spec }) => inputOf(spec) === event.name);
  const known = inputs.get(event.name);
  if (event.type === "input-saved") {
    if (event.settings !== undefined) inputs.set(event.name, { ...known, settings: event.settings });
    else if (inputs.delete(event.name)) {
      // Rules that its unit had suspended start first.
      reviewRules(state, either);
      const affected = rules.filter(({ run }) => run.input !== "awaited" || either());
      for (const rule of inAnyOrder(affected, either)) loseInput(state, rule);
    }
  } else if (known !== undefined && event.type === "input-value") {
    const input = { ...known, reading: event.reading };
    inputs.set(event.name, input);
    const firing = rules.filter((rule) => takeReading(state, rule, input));
    for (const rule of inAnyOrder(firing, either)) fire(state, rule, either);
  } else if (known !== undefined) {
    inputs.set(event.name, { settings: known.settings });
    for (const rule of rules) missReading(state, rule);
  }
}

function setStop(state: NodeState, isStopped: boolean, either: Either): void {
  if (isStopped === state.isStopped) return;
  state.isStopped = isStopped;
  state.graceEndsAtMs = state.nowMs + GRACE_MS;
  for (const output of state.outputs.values()) {
    // A stop that is cleared in the moment in which a start ends may never reach the commands that rules gave during the start.
    const { beforeStop } = output;
    const isAtStart = beforeStop?.atMs === state.nowMs;
    if (!isStopped && isAtStart && beforeStop.command !== undefined && either())
      output.command = beforeStop.command;
    output.beforeStop =
      state.phase === "starting" ? { atMs: state.nowMs, command: output.command } : undefined;
    if (isStopped) interrupt(output);
    else
      output.wentOff = {
        ...output.wentOff,
        latestMs: Math.min(output.wentOff.latestMs, state.graceEndsAtMs),
      };
  }
}
