// A person's command that overrules a thermostat or a standing rule: "What resumes" in docs/reference/devices.md.
import { endCommands, takeInterlock, thermostatOf } from "./commands.ts";
import { limitOf } from "./outputs.ts";
import { keptValueOf } from "./standing.ts";
import type { Command, Either, NodeState, Output, Override } from "./state.ts";

const SHORT_OUTAGE_MS = 600_000;
const HOUR_MS = 3_600_000;
const FIRST_READINGS_MS = 120_000;

/** The override that is in force when a process ends. */
export function overrideOf(state: NodeState, output: Output): Override | undefined {
  const { command, isOn, name, onSinceMs = state.nowMs, settings, usedMs = 0 } = output;
  if (command === undefined || command.rule !== undefined) return undefined;
  const isRegulated = thermostatOf(state, output) !== undefined;
  const rules = state.demands.flatMap(({ device, rule, value }) =>
    device === name && value === "on" ? rule : [],
  );
  const counts = command.isOn
    ? isRegulated && isOn && settings.afterRestart !== "off"
    : isRegulated || rules.length > 0;
  if (!counts) return undefined;
  const { bootId, clock, nowMs } = state;
  const resumed = { ...command, isResumed: true, onSinceMs: command.isOn ? onSinceMs - usedMs : undefined };
  return { command: resumed, bootId, clock, endedAtMs: nowMs, isRegulated, rules };
}

/** An "off" applies as soon as the node is ready, as if there had been no outage. */
export function beginOverride(state: NodeState, output: Output, wasStopped: boolean): void {
  const { command, fallbacks, mayRestore, override } = output;
  if (override === undefined) return;
  if (wasStopped && (override.command.isOn || !override.isRegulated)) output.override = undefined;
  else if (!override.command.isOn && (mayRestore || wasStopped) && (command ?? fallbacks[0]) === undefined) {
    output.command = delayed(override.command, state.startedAtMs - override.endedAtMs);
    output.overruled = { rules: override.rules, untilMs: state.nowMs + FIRST_READINGS_MS };
  }
}

/** Continues or ends an override, once the length of the outage is known. */
export function settleOverride(state: NodeState, output: Output, either: Either): void {
  const { override } = output;
  if (override === undefined || (override.bootId !== state.bootId && !state.clock.isKnown)) return;
  output.override = undefined;
  const outageMs = outageOf(state, override);
  const command = delayed(override.command, state.nowMs - override.endedAtMs - outageMs);
  if (command.isOn) {
    if (outageMs <= SHORT_OUTAGE_MS && !(state.mayRecallStop && either())) switchOn(state, output, command);
  } else if (output.command?.isResumed === true) {
    const goesOn = override.isRegulated ? outageMs < Infinity : outageMs <= HOUR_MS;
    output.command = goesOn ? command : undefined;
  }
}

export function dropOverride(output: Output): void {
  output.override = undefined;
  endCommands(output, ({ isResumed }) => isResumed === true);
}

function switchOn(state: NodeState, output: Output, command: Command): void {
  const { run, spec } = thermostatOf(state, output) ?? {};
  if (run === undefined || run.input === "lost" || !output.mayRestore) return;
  const endMs = (command.sinceMs ?? 0) + 1_000 * (spec?.thermostat?.overrideSeconds ?? 0);
  if (Math.min(endMs, limitOf(output, command)) <= state.nowMs || keptValueOf(state, output) === "off")
    return;
  takeInterlock(state, output);
  Object.assign(output, { command, fallbacks: [] });
}

/** As the node measures it. Infinite if its clocks cannot tell. */
function outageOf(state: NodeState, { bootId, clock, endedAtMs }: Override): number {
  if (bootId === state.bootId) return state.nowMs - endedAtMs;
  const outageMs = state.nowMs - endedAtMs + state.clock.offsetMs - clock.offsetMs;
  return clock.isKnown && outageMs >= 0 ? outageMs : Infinity;
}

function delayed(command: Command, byMs: number): Command {
  const { onSinceMs, sinceMs } = command;
  return { ...command, sinceMs: sinceMs && sinceMs + byMs, onSinceMs: onSinceMs && onSinceMs + byMs };
}
