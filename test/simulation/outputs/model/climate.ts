// A thermostat device: its modes, schedule, overrides and standing rules, as in docs/reference/devices.md.
import { dueTimes } from "./berlin-time.ts";
import type { ClimateCommand, ClimateSettings, Keep } from "./events.ts";
import { awaitedFeed, feedReading, loseFeed } from "./feeds.ts";
import { type Climate, type Either, type NodeClock, type NodeState, wallTimeOf } from "./state.ts";

const UNIT = "°C";
/** How long an override lasts that no switch point ends. */
const OVERRIDE_MS = 2 * 3_600_000;
/** A clock that goes back by more than this ends an override. */
const CORRECTION_MS = 3_600_000;

/** Every save has new targets, and so drops what people have set. Off stays off. */
export function saveClimate(state: NodeState, name: string, settings: ClimateSettings): void {
  const { isOff = false, lastTarget } = state.climate ?? {};
  state.climate = {
    name,
    settings,
    isOff,
    lastTarget,
    isManual: false,
    isHeld: false,
    feed: awaitedFeed(state),
  };
  startClimate(state);
}

export function startClimate(state: NodeState): void {
  if (state.climate === undefined) return;
  const feed = awaitedFeed(state);
  if (!state.inputs.has(state.climate.settings.sensor)) loseFeed(feed);
  state.climate.feed = feed;
  feedClimate(state);
}

/** Passes on the current value of its sensor. */
export function feedClimate(state: NodeState): void {
  const { climate, inputs } = state;
  const input = inputs.get(climate?.settings.sensor ?? "");
  if (climate === undefined || input === undefined) return;
  const { staleAfterSeconds } = climate.settings;
  feedReading(state, climate.feed, input, { unit: input.reading?.unit, staleAfterSeconds });
}

/** Whether it keeps its output off until someone attends to it. */
export function isSuspended({ inputs }: NodeState, { isHeld, settings }: Climate): boolean {
  return isHeld || (inputs.get(settings.sensor)?.settings.unit ?? UNIT) !== UNIT;
}

/** The switch point in force and the time of the next. Undefined if it follows no schedule. */
function periodOf(
  { isManual, settings: { schedule } }: Climate,
  wallMs: number,
  { isKnown }: NodeClock,
): { readonly target: number; readonly untilWallMs: number } | undefined {
  if (schedule === undefined || isManual || !isKnown) return undefined;
  const points = schedule.flatMap(({ at, target }) =>
    dueTimes(at, wallMs).map((dueMs) => ({ dueMs, target })),
  );
  points.sort((one, other) => one.dueMs - other.dueMs);
  const next = points.findIndex(({ dueMs }) => dueMs > wallMs);
  return { target: points[next - 1]?.target ?? Number.NaN, untilWallMs: points[next]?.dueMs ?? Number.NaN };
}

/** Call it before the node loses the time. It may not have noticed a recent jump of its clock. */
export function noteLastTarget(state: NodeState, either: Either): void {
  const { climate, nowMs, oldClock } = state;
  if (climate === undefined || state.phase === "down") return;
  const targetBy = (clock: NodeClock) =>
    periodOf({ ...climate, isManual: false }, nowMs + clock.offsetMs, clock)?.target ?? climate.lastTarget;
  const target = targetBy(state.clock);
  const earlier = oldClock !== undefined && nowMs < oldClock.untilMs ? targetBy(oldClock) : target;
  climate.lastTarget = earlier !== target && either() ? earlier : target;
}

function usualTarget(climate: Climate, wallMs: number, clock: NodeClock): number {
  const { isManual, manualTarget, settings } = climate;
  const isAuto = settings.schedule !== undefined && !isManual;
  const last = settings.schedule?.find(({ target }) => target === climate.lastTarget);
  return (isAuto ? (periodOf(climate, wallMs, clock) ?? last)?.target : manualTarget) ?? settings.target;
}

function overrideAt({ override }: Climate, wallMs: number): number | "off" | undefined {
  if (override === undefined || wallMs < override.sinceWallMs - CORRECTION_MS) return undefined;
  return wallMs < override.untilWallMs ? override.target : undefined;
}

/** An override that has ended does not come back when the clock does. A jump that the thermostat never noticed ends nothing. */
export function forgetEndedOverride(state: NodeState, either: Either): void {
  const { climate } = state;
  if (climate === undefined || overrideAt(climate, wallTimeOf(state)) !== undefined) return;
  if (isEndedOnlyByRecentJump(state, climate) && either()) return;
  dropOverride(climate);
}

/** Whether the override is older than a jump that may not have been noticed yet, and would still run without that jump. */
function isEndedOnlyByRecentJump({ nowMs, oldClock }: NodeState, climate: Climate): boolean {
  const { override } = climate;
  if (override === undefined || oldClock === undefined || nowMs >= oldClock.untilMs) return false;
  return (
    override.givenAtMs < oldClock.jumpedAtMs && overrideAt(climate, nowMs + oldClock.offsetMs) !== undefined
  );
}

function dropOverride(climate: Climate): void {
  climate.savedOverride = climate.override ?? climate.savedOverride;
  climate.override = undefined;
}

/** The first that applies wins: the mode `off`, a rule's `off`, an override, a rule's target, the schedule or the manual target. */
export function targetOf(state: NodeState, climate: Climate, clock = state.clock): number | "off" {
  const wallMs = Math.round(state.nowMs + clock.offsetMs);
  if (climate.isOff || pausingRules(state, climate, wallMs).length > 0) return "off";
  const kept = state.demands.find(({ device }) => device === climate.name)?.value;
  const standing = typeof kept === "number" ? kept : undefined;
  return overrideAt(climate, wallMs) ?? standing ?? usualTarget(climate, wallMs, clock);
}

/** The rules that keep it off, unless someone has switched it on since they began. */
function pausingRules({ demands }: NodeState, climate: Climate, wallMs: number): string[] {
  const overruled = overrideAt(climate, wallMs) === undefined ? undefined : climate.override?.overruled;
  return demands
    .filter(
      ({ device, rule, value }) =>
        device === climate.name && value === "off" && overruled?.includes(rule) !== true,
    )
    .map(({ rule }) => rule);
}

/** When its override or the period of its schedule ends. Infinite if it has neither. */
export function nextTargetChange(state: NodeState, climate: Climate): number {
  const wallMs = Math.round(wallTimeOf(state));
  const endsMs = [climate.override, periodOf(climate, wallMs, state.clock)].map(
    (each) => each?.untilWallMs ?? Infinity,
  );
  return Math.ceil(Math.min(...endsMs.filter((endMs) => endMs > wallMs))) - state.clock.offsetMs;
}

/** A rule that begins ends an earlier override or, with `off`, pauses it. One that only resumes after a restart does neither. */
export function keepOnClimate(climate: Climate, rule: string, value: Keep["value"]): void {
  const { override } = climate;
  if (override === undefined || (override.overruled.includes(rule) && !override.ended.includes(rule))) return;
  dropOverride(climate);
  if (value === "off")
    climate.override = { ...override, overruled: override.overruled.filter((each) => each !== rule) };
}

export function commandClimate(state: NodeState, { forSeconds, value }: ClimateCommand): void {
  const { climate, clock } = state;
  if (climate === undefined) return;
  const { isManual, isOff, settings } = climate;
  if (value !== "off" && state.inputs.get(settings.sensor)?.settings.unit !== UNIT) return;
  if ((isOff && forSeconds !== undefined) || (value === "auto" && settings.schedule === undefined)) return;
  const wallMs = Math.round(wallTimeOf(state));
  const demands = state.demands.filter(({ device }) => device === climate.name);
  const isAuto = settings.schedule !== undefined && !isManual;
  const usual = usualTarget(climate, wallMs, clock);
  const earlier = overrideAt(climate, wallMs);
  const pausing = value === "on" ? [] : pausingRules(state, climate, wallMs);
  const overruled = demands.map(({ rule }) => rule).filter((rule) => !pausing.includes(rule));
  const override = (target: number | "off"): void => {
    const lastingMs = periodOf(climate, wallMs, clock)?.untilWallMs ?? wallMs + OVERRIDE_MS;
    const untilWallMs = forSeconds === undefined ? lastingMs : wallMs + 1_000 * forSeconds;
    climate.override = {
      target,
      givenAtMs: state.nowMs,
      sinceWallMs: wallMs,
      untilWallMs,
      overruled,
      ended: [],
    };
  };
  Object.assign(climate, { isHeld: false, savedOverride: undefined });
  if (value === "on" && targetOf(state, climate) !== "off") return;
  if (value === "on" && !isOff && typeof earlier === "number") {
    climate.override &&= { ...climate.override, overruled, ended: [] };
    return;
  }
  climate.override = undefined;
  if (typeof value === "number") {
    if (forSeconds !== undefined || isAuto || overruled.length > 0) override(value);
    else climate.manualTarget = value;
  } else if (value === "off" && forSeconds !== undefined) override("off");
  else climate.isOff = value === "off";
  if (value === "on" && demands.some((each) => each.value === "off")) override(usual);
  if (value === "auto") Object.assign(climate, { isManual: false, manualTarget: undefined });
  if (value === "manual")
    Object.assign(climate, {
      isManual: true,
      manualTarget: isAuto && typeof earlier === "number" ? earlier : usual,
    });
}
