// The value of an output, as a pure function of the current conditions. Times are on the process's monotonic clock.

import {
  type Actor,
  actorName,
  type DeviceCommand,
  type DeviceNames,
  ORIGINAL_NAMES,
  type ReasonSource,
  type ThermostatDemand,
} from "@pi-controller/device-model";
import { describeActor } from "../../contract/index.ts";
import type { Lockout } from "../protection/lockout.ts";
import { isOn, type OutputValue } from "../signals.ts";
import { type Fade, fadedValue, nextStepMs } from "./fade.ts";
import type { Position } from "./position.ts";

/** A timed command that ends this soon after the longest time on was meant to last just that long. */
const LIMIT_TOLERANCE_MS = 100;

/** Time for a step's companions to take effect, which may be on MQTT or on another node, or wait for an interlock. */
const OTHER_STEPS_WITHIN_MS = 10_000;

/** A value with its reason. */
export interface Decision {
  readonly value: OutputValue;
  readonly by: Actor;
  readonly source: ReasonSource;
  /** Completes "On: " or "Off: ". */
  readonly text: string;
  /** When this reason runs out. */
  readonly untilMs?: number | undefined;
  /** The lower-priority decision that this one overrules. */
  readonly overruled?: Decision | undefined;
  /** The command that this carries out. */
  readonly command?: Command;
  /** The fade that this is a step of, unless it is the last. */
  readonly fade?: Fade | undefined;
  /** Whether "on" commands are discarded, so that they do not resume once this reason is gone. */
  readonly endsCommands?: boolean;
}

export interface Command extends Pick<DeviceCommand, "isShared" | "waitsFor"> {
  readonly value: number;
  readonly by: Actor;
  /** When it was given, in ms since 1970. */
  readonly givenAtMs: number;
  /** How long it lasts. Infinite unless it is timed. */
  readonly forMs: number;
  /** Whether it may apply again after an interruption. A pulse, a toggle or a person's command never does. */
  readonly canResume: boolean;
  /** Set for a rule's fallback: why the rule has lost its input. */
  readonly problem?: string | undefined;
  /** Set if it comes from before a restart: the output's position at that time. */
  readonly restores?: Position | undefined;
  /** Set if it comes from before a restart, and its time has been running since `sinceMs` even if it is not applied. */
  isResumed?: boolean | undefined;
  fade?: Fade | undefined;
  /** Whether it has reached the pin. */
  isApplied: boolean;
  /** When it was given or, if it had to wait to switch on, applied. */
  sinceMs: number;
}

export interface Thermostat extends ThermostatDemand {
  readonly rule: string;
}

/** The demand of a standing rule, as a value of the output. */
export interface Standing {
  readonly rule: string;
  readonly value: number;
}

/** The state of the other outputs of an interlock. */
export interface InterlockFacts {
  /** One that has a command to be on. */
  readonly commanded: { readonly name: string; readonly by: Actor } | undefined;
  /** One that is not known to be off. It is stuck if its pin cannot be written. */
  readonly energized: { readonly name: string; readonly isStuck: boolean } | undefined;
  readonly deadUntilMs: number;
  /** There are no others, which is what a mistyped name looks like. */
  readonly isAlone: boolean;
}

export interface Facts {
  /** For the texts of reasons. */
  readonly names?: Pick<DeviceNames, "nameOf">;
  readonly nowMs: number;
  readonly position: Position;
  /** When it last went on or off. */
  readonly switchedMs: number;
  /** How long its compressor has to stay off after that. 0 if it has none. */
  readonly restMs: number;
  /** The length of a pulse, or the maximum on-time. May be infinite. */
  readonly maxOnMs: number;
  /** A servo's range may have been reduced since its command. */
  readonly maxValue: number;
  /** The safe state, while something such as an emergency stop requires it. */
  readonly safety: Decision | undefined;
  readonly lockout: Lockout | undefined;
  readonly interlock: InterlockFacts | undefined;
  /** An "off" for a time, which outranks the other wishes without ending them. */
  readonly pause?: Command | undefined;
  readonly command: Command | undefined;
  readonly standing: Standing | undefined;
  readonly thermostat: Thermostat | undefined;
  /** The output's resting value while nothing controls it. */
  readonly rest: Decision;
}

/**
 * The first source that applies wins: safety, a block or trip, the device's limits, a pause, a command, a standing rule, a thermostat,
 * the resting value.
 */
export function decide(facts: Facts): Decision {
  const wish = byWishes(facts);
  const locked = byLockout(facts, wish);
  return bySafety(facts, locked ?? wish) ?? locked ?? byTimeLimit(facts) ?? byInterlock(facts, wish) ?? wish;
}

/**
 * How much of the longest time on was used before a pause, once this decision is carried out. Otherwise a sensor that keeps
 * dropping out would renew the limit each time.
 */
export function usedBeforePause(
  usedMs: number,
  { lockout, nowMs, position }: Facts,
  decision: Decision,
): number {
  if (isOn(decision)) return usedMs;
  // A pause lasts through the shortest time off or the dead time that follows it.
  const isWaiting =
    !isOn(position) && (decision.source === "shortest-time" || decision.source === "interlock");
  const isUnchecked = decision.source === "block" && lockout?.state !== "holds";
  const isPaused = (isUnchecked || isWaiting) && decision.overruled !== undefined;
  if (!isPaused) return 0;
  return isOn(position) ? usedMs + nowMs - position.onSinceMs : usedMs;
}

/** Whether only its longest time on, or the end of its pulse, switches the output off now. */
export function isCutOff(facts: Facts): boolean {
  const { command, maxOnMs, nowMs, position } = facts;
  const limitMs = position.onSinceMs + maxOnMs;
  if (!isOn(position) || limitMs > nowMs) return false;
  const endsAnyway = timedEndOf(command) <= limitMs + LIMIT_TOLERANCE_MS;
  return isOn(byWishes(endsAnyway ? { ...facts, command: undefined, thermostat: undefined } : facts));
}

/**
 * When the output has to turn itself off; infinite if never. Repeating a command does not extend a pulse or the maximum
 * on-time.
 */
export function deadlineOf({ command, maxOnMs, position }: Facts): number {
  return isOn(position) ? Math.min(position.onSinceMs + maxOnMs, timedEndOf(command)) : Infinity;
}

/** A timed command runs from when it takes effect, so a dead time does not shorten it. */
export function timedEndOf(command: Command | undefined): number {
  return command !== undefined && hasBegun(command) ? command.sinceMs + command.forMs : Infinity;
}

/** When a command that waits for a block counts as refused. */
export function waitEndOf(command: Command | undefined): number {
  return command?.waitsFor === undefined ? -Infinity : command.sinceMs + OTHER_STEPS_WITHIN_MS;
}

/** When a thermostat takes over from a command. A command always reaches the pin first. */
export function overrideEndOf(command: Command, thermostat: Thermostat | undefined): number {
  if (thermostat === undefined || !hasBegun(command)) return Infinity;
  return command.sinceMs + thermostat.overrideSeconds * 1_000;
}

function hasBegun({ isApplied, isResumed = false }: Command): boolean {
  return isApplied || isResumed;
}

/** Whether a pause or an overriding "off" keeps it off, or would do so without its blocks and trips. */
export function keepsOff(facts: Facts): boolean {
  if (byPause(facts) !== undefined) return true;
  const { overruled, value } = byCommand(facts) ?? {};
  return value === 0 && overruled !== undefined && isOn(overruled);
}

export function hasWish({ command, pause, standing, thermostat }: Facts): boolean {
  return (command ?? pause ?? standing ?? thermostat) !== undefined;
}

function byWishes(facts: Facts): Decision {
  const wish =
    byPause(facts) ??
    byResumedOverride(facts) ??
    byEndedPause(facts) ??
    byCommand(facts) ??
    byStanding(facts) ??
    byThermostat(facts) ??
    facts.rest;
  return byCompressor(facts, wish) ?? wish;
}

/** Only a person's new command starts a compressor early. One that comes back after an outage or a pause has to wait. */
function byCompressor({ nowMs, position, restMs, switchedMs }: Facts, wish: Decision): Decision | undefined {
  const untilMs = switchedMs + restMs;
  if (restMs === 0 || untilMs <= nowMs || isOn(position) || !isOn(wish)) return undefined;
  const { by, command } = wish;
  const isNew = command !== undefined && !hasBegun(command) && command.restores === undefined;
  if (isNew && (command.by.type === "user" || command.by.type === "mqtt")) return undefined;
  const text = "its minimum off time";
  return { value: position.value, by, source: "shortest-time", text, untilMs, overruled: asOverruled(wish) };
}

function byPause({ nowMs, pause }: Facts): Decision | undefined {
  if (pause === undefined) return undefined;
  const { by, forMs, sinceMs } = pause;
  const untilMs = sinceMs + forMs;
  if (pause.isApplied && untilMs <= nowMs) return undefined;
  return { value: 0, by, command: pause, source: "command", text: `paused by ${describeActor(by)}`, untilMs };
}

/** The command from before a pause applies again, but "by MQTT" would suggest that a message has ended the pause. */
function byEndedPause(facts: Facts): Decision | undefined {
  const { command, pause } = facts;
  if (pause === undefined || command?.by.type !== "mqtt" || !isOn(command)) return undefined;
  const wish = byCommand(facts);
  return wish && { ...wish, by: pause.by, text: "its pause has ended" };
}

function byLockout({ lockout, position }: Facts, wish: Decision): Decision | undefined {
  if (lockout === undefined) return undefined;
  const { by, source, state, text } = lockout;
  // A servo goes to 0°, but not merely because its node has restarted.
  const value = state === "starting" && position.value === null ? null : 0;
  const next = wish.source === "shortest-time" ? wish.overruled : wish;
  if (next !== undefined && isOn(next)) return { value, by, source, text, overruled: asOverruled(next) };
  return { value, by, source, text, ...(wish.command && { command: wish.command }) };
}

function bySafety({ safety }: Facts, wish: Decision): Decision | undefined {
  if (safety === undefined) return undefined;
  if (safety.source === "old-card") return safety;
  const next = wish.source === "shortest-time" ? wish.overruled : wish;
  return { ...safety, overruled: next !== undefined && isOn(next) ? asOverruled(next) : undefined };
}

export const AT_TIME_LIMIT: Decision = {
  value: 0,
  by: { type: "timer" },
  source: "time-limit",
  text: "it reached its time limit",
};

function byTimeLimit(facts: Facts): Decision | undefined {
  // The maximum on-time keeps counting while an output waits out a dead time after a restart.
  const { isApplied, restores } = facts.command ?? {};
  const position = isApplied === false ? (restores ?? facts.position) : facts.position;
  if (deadlineOf({ ...facts, position }) > facts.nowMs) return undefined;
  const text = timedEndOf(facts.command) <= facts.nowMs ? "its time ran out" : AT_TIME_LIMIT.text;
  // A servo returns to 0° instead of going limp.
  return { ...AT_TIME_LIMIT, text, endsCommands: true };
}

function byInterlock(
  { command, interlock, names = ORIGINAL_NAMES, nowMs, position }: Facts,
  wish: Decision,
): Decision | undefined {
  if (interlock === undefined || !isOn(wish)) return undefined;
  const { commanded, deadUntilMs, energized } = interlock;
  const held = { value: 0, by: wish.by, source: "interlock", overruled: asOverruled(wish) } as const;
  if (commanded !== undefined && command === undefined)
    return {
      ...held,
      by: commanded.by,
      text: `interlocked with ${names.nameOf(commanded.name)}, which is on`,
    };
  if (isOn(position)) return undefined;
  if (energized?.isStuck === true)
    return {
      ...held,
      text: `interlocked with ${names.nameOf(energized.name)}, which did not switch off`,
      endsCommands: true,
    };
  if (energized !== undefined)
    return { ...held, text: `interlocked with ${names.nameOf(energized.name)}, which is on` };
  return deadUntilMs > nowMs
    ? { ...held, text: "its interlock's dead time", untilMs: deadUntilMs }
    : undefined;
}

/** Unlike a person, a reboot does not restart a thermostat's compressor early. */
function byResumedOverride(facts: Facts): Decision | undefined {
  const { command, thermostat } = facts;
  if (command?.isResumed !== true || command.isApplied || thermostat === undefined) return undefined;
  const wish = byCommand(facts);
  return wish && afterShortestTime(facts, thermostat, wish);
}

function byCommand(facts: Facts): Decision | undefined {
  const { command, maxValue, nowMs, thermostat } = facts;
  if (command === undefined) return undefined;
  const { by, problem, value } = command;
  const fade = nextStepMs(command.fade, nowMs) < Infinity ? command.fade : undefined;
  const regulated = thermostat?.value === "keep" ? undefined : thermostat && wishOf(thermostat, facts);
  const demanded = standingWishOf(facts) ?? regulated;
  return {
    value: Math.min(fade === undefined ? value : fadedValue(fade, nowMs), maxValue),
    ...(fade && { fade }),
    by,
    command,
    ...(problem === undefined
      ? describeCommand(by)
      : { source: "fallback", text: `${describeActor(by)} has lost its input (${problem})` }),
    untilMs: Math.min(overrideEndOf(command, thermostat), timedEndOf(command)),
    overruled: demanded?.value === value ? undefined : demanded,
  };
}

/** A standing rule switches off at once, but does not restart a thermostat's compressor early. */
function byStanding(facts: Facts): Decision | undefined {
  const wish = standingWishOf(facts);
  const { thermostat } = facts;
  if (wish === undefined || !isOn(wish) || thermostat === undefined) return wish;
  return afterShortestTime(facts, thermostat, higherOf(wish, thermostat, facts));
}

/** A standing rule's level is a minimum, such as a fan's lowest speed. */
function higherOf(standing: Decision, thermostat: Thermostat, facts: Facts): Decision {
  // Within its band, a thermostat holds only a level that it has set itself.
  if (thermostat.value === "keep" && facts.position.changedBy?.isThermostat !== true) return standing;
  const regulated = wishOf(thermostat, facts);
  return (regulated.value ?? 0) > (standing.value ?? 0) ? regulated : standing;
}

function standingWishOf({ maxValue, standing, thermostat }: Facts): Decision | undefined {
  if (standing === undefined) return undefined;
  // Without its sensor, only the thermostat's own `onStale` may switch the output on.
  if (isOn(standing) && thermostat?.problem !== undefined && thermostat.value !== "on") return undefined;
  const by = { type: "rule", name: standing.rule } as const;
  const text = `${describeActor(by)} keeps it ${isOn(standing) ? "on" : "off"}`;
  return { value: Math.min(standing.value, maxValue), by, source: "standing", text };
}

function byThermostat(facts: Facts): Decision | undefined {
  const { thermostat } = facts;
  return thermostat && afterShortestTime(facts, thermostat, wishOf(thermostat, facts));
}

function afterShortestTime(
  { nowMs, position, switchedMs }: Facts,
  thermostat: Thermostat,
  wish: Decision,
): Decision {
  const wasOn = isOn(position);
  // Without a sensor it switches off at once, but still protects a compressor from restarting too early.
  if (isOn(wish) === wasOn || (wasOn && thermostat.problem !== undefined)) return wish;
  const untilMs = switchedMs + (wasOn ? thermostat.minOnSeconds : thermostat.minOffSeconds) * 1_000;
  if (untilMs <= nowMs) return wish;
  const text = `its minimum ${wasOn ? "on" : "off"} time`;
  return { value: position.value, by: wish.by, source: "shortest-time", text, untilMs, overruled: wish };
}

export function actorOf({ device, rule }: Thermostat): Actor {
  return device === undefined
    ? { type: "rule", name: rule }
    : { type: "rule", name: device, isThermostat: true };
}

function wishOf(thermostat: Thermostat, { maxValue, names, position }: Facts): Decision {
  const { level = maxValue, problem, value } = thermostat;
  const by = actorOf(thermostat);
  const wantsOn = value === "keep" ? isOn(position) : value === "on";
  const wants = `thermostat ${actorName(by, names)} wants it ${wantsOn ? "on" : "off"}`;
  const text = problem === undefined ? wants : `${wants} (${problem})`;
  const onValue = Math.min(maxValue, value === "keep" ? (position.value ?? 0) : level);
  return { value: wantsOn ? onValue : 0, by, source: "thermostat", text };
}

/** "Set by ann" would be wrong for a command that has not switched anything on. */
function asOverruled(wish: Decision): Decision {
  return wish.command === undefined
    ? wish
    : { ...wish, text: `${describeActor(wish.command.by)} wants it on` };
}

/** The reason for a value that an actor has set. */
export function describeCommand(by: Actor): Pick<Decision, "source" | "text"> {
  if (by.type === "restart") return { source: "restart", text: "its node restarted" };
  if (by.type === "stop") return { source: "stop", text: "it went off when outputs were stopped" };
  if (by.type === "timer") return { source: "time-limit", text: "its time ran out" };
  return { source: "command", text: `set by ${describeActor(by)}` };
}

/** When time alone may next change a decision, by the monotonic clock. Infinity if it never does. */
export function nextDecisionMs(facts: Facts, { fade, untilMs = Infinity }: Decision): number {
  const waitEndMs = waitEndOf(facts.command) > facts.nowMs ? waitEndOf(facts.command) : Infinity;
  return Math.min(untilMs, deadlineOf(facts), waitEndMs, nextStepMs(fade, facts.nowMs));
}
