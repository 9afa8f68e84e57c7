// "Why an output is on or off", "Interlocks" and "Thermostats" in docs/reference/devices.md.
import { isLockedOut, lockoutOf } from "./blocks.ts";
import { isSuspended, targetOf } from "./climate.ts";
import {
  currentCommand,
  endCommands,
  leaveToOthers,
  noteEffects,
  rivalsOf,
  thermostatOf,
} from "./commands.ts";
import type { RuleSpec, Thermostat } from "./events.ts";
import { followRise } from "./rise.ts";
import { keptValueOf, setExpired } from "./standing.ts";
import type { Climate, Command, Feed, NodeState, Output } from "./state.ts";

const DEFAULT_DEAD_TIME_MS = 500;
const SAME_END_MS = 100;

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
  if (state.phase !== "ready" && output.kept !== undefined)
    return { isOn: output.isOn, why: "the guard keeps it as it is" };
  if (state.phase !== "ready") return { isOn: false, why: "its node has not checked for stops yet" };
  if (state.isStopped) return { isOn: false, why: "an emergency stop holds it" };
  if (output.isHeld) return { isOn: false, why: "it is held after an old card" };
  const lockout = lockoutOf(state, output);
  if (lockout !== undefined) return { isOn: false, why: lockout.why };
  if (output.mustGoOff) return { isOn: false, why: "it was rewired, or has reached a time limit" };
  const command = currentCommand(state, output);
  const wish = command === undefined ? withoutCommand(state, output) : byCommand(state, output, command);
  const { interlock } = output.settings;
  if (wish.isOn === false || interlock === undefined) return wish;
  const rivals = rivalsOf(state, output);
  const rival = rivals.find(
    (other) =>
      other.isOn ||
      (command === undefined && currentCommand(state, other)?.isOn && !isLockedOut(state, other)),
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

/** An override from before a reboot waits for the shortest time off that began with the start. */
function byCommand(state: NodeState, output: Output, { isOn, isResumed, rule = "a user" }: Command): Verdict {
  const wish = { isOn, why: `that is the latest command, by ${rule}` };
  const thermostat = thermostatOf(state, output)?.spec.thermostat;
  const mustWait = isOn && isResumed === true && output.switched.earliestMs <= state.startedAtMs;
  return mustWait && thermostat !== undefined ? afterShortestTime(state, output, thermostat, wish) : wish;
}

/** A thermostat that runs, as a rule or as a device. */
interface Regulator extends Pick<RuleSpec, "name" | "onStale"> {
  readonly thermostat: Thermostat;
  readonly feed: Feed;
}

/** Standing rules come before a thermostat, but do not switch on for one that has no sensor. */
function withoutCommand(state: NodeState, output: Output): Verdict {
  const { climate } = state;
  if (climate?.settings.output === output.name) return byClimate(state, climate, output);
  const kept = keptValueOf(state, output);
  const byRule = {
    isOn: kept === "on",
    why: kept === undefined ? "nothing wants it on" : `a rule keeps it ${kept}`,
  };
  const { run, spec } = thermostatOf(state, output) ?? {};
  if (kept === "off" || spec?.thermostat === undefined) return byRule;
  if (run === undefined) return { isOn: false, why: `${spec.name} is suspended` };
  if (kept === "on" && run.input !== "lost") return afterShortestTime(state, output, spec.thermostat, byRule);
  return regulated(state, output, { ...spec, thermostat: spec.thermostat, feed: run });
}

function byClimate(state: NodeState, climate: Climate, output: Output): Verdict {
  const { feed, name, settings } = climate;
  const { nowMs, oldClock } = state;
  if (isSuspended(state, climate)) return { isOn: false, why: `${name} is suspended` };
  const target = targetOf(state, climate);
  if (oldClock !== undefined && nowMs < oldClock.untilMs && targetOf(state, climate, oldClock) !== target)
    return { isOn: undefined, why: "it may not have noticed a jump of the clock yet" };
  if (target === "off") return { isOn: false, why: `${name} is off` };
  return regulated(state, output, {
    name,
    onStale: settings.onStale,
    thermostat: { ...settings, target },
    feed,
  });
}

function regulated(
  state: NodeState,
  output: Output,
  { feed, name, onStale, thermostat }: Regulator,
): Verdict {
  const isLost = feed.input === "lost";
  if (isLost && onStale === "off") return { isOn: false, why: `${name} has lost its sensor` };
  const isOn = isLost ? onStale === "on" || output.isOn : (demandOf(thermostat, feed) ?? output.isOn);
  const facts = isLost
    ? "without its sensor"
    : `at ${feed.reading?.value}, for a target of ${thermostat.target}`;
  return afterShortestTime(state, output, thermostat, { isOn, why: `${name} wants that ${facts}` });
}

function afterShortestTime(
  { nowMs }: NodeState,
  { isOn, switched }: Output,
  thermostat: Thermostat,
  wish: Verdict,
): Verdict {
  if (wish.isOn === isOn) return wish;
  const shortestMs = 1_000 * (isOn ? thermostat.minOnSeconds : thermostat.minOffSeconds);
  if (nowMs < switched.earliestMs + shortestMs) return { isOn, why: "its shortest time has not passed" };
  return nowMs < switched.latestMs + shortestMs ? { ...wish, isOn: undefined } : wish;
}

/** @returns undefined within the band, and without a reading */
function demandOf({ hysteresis, mode, target }: Thermostat, { input, reading }: Feed): boolean | undefined {
  if (input !== "present" || reading === undefined || Math.abs(reading.value - target) < hysteresis / 2)
    return undefined;
  return reading.value < target === (mode === "heat");
}

/** Whether it is still wanted on, and only waits for a block that cannot be checked, its interlock or its shortest time off. */
export function isPaused(state: NodeState, output: Output): boolean {
  const { status } = lockoutOf(state, output) ?? {};
  if (state.phase !== "ready" || state.isStopped || status === "holds" || status === "tripped") return false;
  const rested = { ...output, switched: { earliestMs: -Infinity, latestMs: -Infinity } };
  return (currentCommand(state, output) ?? withoutCommand(state, rested)).isOn !== false;
}

export function notePin(state: NodeState, output: Output, isOn: boolean): void {
  if (isOn) output.onOffsetMs = state.clock.offsetMs;
  const { nowMs } = state;
  if (!isOn) {
    const goesOn = lockoutOf(state, output) !== undefined && !output.mustGoOff && isPaused(state, output);
    output.usedMs = goesOn ? (output.usedMs ?? 0) + nowMs - (output.onSinceMs ?? nowMs) : undefined;
  }
  output.isOn = isOn;
  output.switched = { earliestMs: nowMs, latestMs: nowMs };
  output.mustGoOff = false;
  output.onSinceMs = isOn ? (restoredStartOf(output, currentCommand(state, output)) ?? nowMs) : undefined;
  const command = isOn ? currentCommand(state, output) : undefined;
  output.onBy = command && { rule: command.rule };
  const waitBeganMs = output.usedMs === undefined ? output.command?.givenAtMs : output.wentOff.latestMs;
  output.waitedMs = isOn ? nowMs - (waitBeganMs ?? nowMs) : undefined;
  if (!isOn) output.wentOff = output.switched;
  noteEffects(state);
  followRise(state);
}

/** When a restored command's run began. Once a block has paused that run, `usedMs` includes the time since then. */
export function restoredStartOf(
  { usedMs }: Output,
  command: Partial<Command> | undefined,
): number | undefined {
  return usedMs === undefined ? command?.onSinceMs : undefined;
}

/** When a timed command or the longest time on runs out. */
export function limitOf(output: Output, command: Partial<Command> | undefined): number {
  const { forMs = Infinity, sinceMs = Infinity } = command ?? {};
  const onSinceMs = output.onSinceMs ?? restoredStartOf(output, command) ?? Infinity;
  return Math.min(
    sinceMs + forMs,
    onSinceMs - (output.usedMs ?? 0) + (output.settings.maxOnSeconds ?? Infinity) * 1_000,
  );
}

/** A timed command that ends with the longest time on was not cut off by it. */
function tripsAtLimit(state: NodeState, output: Output): boolean {
  const { afterMaxOn = output.settings.class === undefined ? "off" : "trip" } = output.settings;
  if (afterMaxOn !== "trip") return false;
  const command = currentCommand(state, output);
  const { forMs = Infinity, sinceMs = Infinity } = command ?? {};
  if (sinceMs + forMs <= limitOf(output, undefined) + SAME_END_MS) return keptValueOf(state, output) === "on";
  return (command ?? withoutCommand(state, output)).isOn !== false;
}

export function reachLimit(state: NodeState, output: Output): void {
  const isLongestTime = limitOf(output, undefined) <= state.nowMs;
  const { command } = output;
  if (!isLongestTime && command?.isShared === true && leaveToOthers(state, output, command.rule)) return;
  // A timed command hands over to a standing rule without a gap.
  if (!isLongestTime && output.isOn && keptValueOf(state, output) === "on") {
    endCommands(output, ({ forMs }) => forMs !== undefined);
    return;
  }
  if (isLongestTime && tripsAtLimit(state, output)) output.trip ??= { cause: "limit" };
  else if (isLongestTime) setExpired(state, output, true);
  endCommands(output, ({ isOn }) => isOn);
  output.onSinceMs = undefined;
  output.mustGoOff = output.isOn;
}
