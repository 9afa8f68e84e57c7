// "Why an output is on or off" and "Interlocks" in docs/reference/devices.md, and "Thermostats" in docs/reference/rules.md.
import { currentCommand, endCommands, noteEffects, rivalsOf, thermostatOf } from "./commands.ts";
import type { Thermostat } from "./events.ts";
import type { Command, NodeState, Output, RuleRun } from "./state.ts";

const DEFAULT_DEAD_TIME_MS = 500;

export interface Verdict {
  /** Undefined if both values are allowed. */
  readonly isOn: boolean | undefined;
  readonly why: string;
}

export function deadTimeOf(state: NodeState, output: Output): number {
  const group = [output, ...rivalsOf(state, output)];
  return Math.max(...group.map(({ settings }) => settings.deadTimeMs ?? DEFAULT_DEAD_TIME_MS));
}

/** What the pin has to be now. */
export function verdictOf(state: NodeState, output: Output): Verdict {
  if (state.phase !== "ready") return { isOn: false, why: "its node has not checked for stops yet" };
  if (state.isStopped) return { isOn: false, why: "an emergency stop holds it" };
  if (output.isHeld) return { isOn: false, why: "it is held after an old card" };
  if (output.mustGoOff) return { isOn: false, why: "it was rewired, or has reached a time limit" };
  const command = currentCommand(state, output);
  const wish =
    command === undefined
      ? regulated(state, output)
      : { isOn: command.isOn, why: `that is the latest command, by ${command.rule ?? "a user"}` };
  const { interlock } = output.settings;
  if (wish.isOn === false || interlock === undefined) return wish;
  const rivals = rivalsOf(state, output);
  const rival = rivals.find(
    (other) => other.isOn || (command === undefined && currentCommand(state, other)?.isOn),
  );
  if (rival !== undefined) return { isOn: false, why: `its interlock belongs to ${rival.name}` };
  if (output.isOn) return wish;
  const deadMs = deadTimeOf(state, output);
  const isDead = (bound: "earliestMs" | "latestMs"): boolean =>
    rivals.some(({ wentOff }) => state.nowMs < wentOff[bound] + deadMs) ||
    state.nowMs < (state.pauses.get(interlock)?.[bound] ?? 0);
  if (isDead("earliestMs")) return { isOn: false, why: "the dead time has not passed" };
  return isDead("latestMs") ? { isOn: undefined, why: "the dead time may have passed" } : wish;
}

function regulated(state: NodeState, output: Output): Verdict {
  const { isOn, switched } = output;
  const { run, spec } = thermostatOf(state, output) ?? {};
  if (run === undefined || spec?.thermostat === undefined) return { isOn: false, why: "nothing wants it on" };
  const isLost = run.input === "lost";
  if (isLost && spec.onStale === "off") return { isOn: false, why: `${spec.name} has lost its sensor` };
  const wanted = isLost ? spec.onStale === "on" || isOn : (demandOf(spec.thermostat, run) ?? isOn);
  const why = `${spec.name} wants that ${isLost ? "without its sensor" : `at ${run.reading?.value}`}`;
  if (wanted === isOn) return { isOn, why };
  const shortestMs = 1_000 * (isOn ? spec.thermostat.minOnSeconds : spec.thermostat.minOffSeconds);
  if (state.nowMs < switched.earliestMs + shortestMs)
    return { isOn, why: "its shortest time has not passed" };
  return { isOn: state.nowMs < switched.latestMs + shortestMs ? undefined : wanted, why };
}

/** @returns undefined within the band, and before the first reading */
function demandOf({ hysteresis, mode, target }: Thermostat, { reading }: RuleRun): boolean | undefined {
  if (reading === undefined || Math.abs(reading.value - target) < hysteresis / 2) return undefined;
  return reading.value < target === (mode === "heat");
}

export function notePin(state: NodeState, output: Output, isOn: boolean): void {
  const { nowMs } = state;
  output.isOn = isOn;
  output.switched = { earliestMs: nowMs, latestMs: nowMs };
  output.mustGoOff = false;
  output.onSinceMs = isOn ? (currentCommand(state, output)?.onSinceMs ?? nowMs) : undefined;
  output.waitedMs = isOn ? nowMs - (output.command?.givenAtMs ?? nowMs) : undefined;
  if (!isOn) output.wentOff = output.switched;
  noteEffects(state);
}

/** When a timed command or the longest time on runs out. */
export function limitOf(output: Output, command: Partial<Command> | undefined): number {
  const { forMs = Infinity, sinceMs = Infinity } = command ?? {};
  const onSinceMs = output.onSinceMs ?? command?.onSinceMs ?? Infinity;
  return Math.min(sinceMs + forMs, onSinceMs + (output.settings.maxOnSeconds ?? Infinity) * 1_000);
}

export function reachLimit(output: Output): void {
  endCommands(output, ({ isOn }) => isOn);
  output.onSinceMs = undefined;
  output.mustGoOff = output.isOn;
}
