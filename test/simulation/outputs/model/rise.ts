// A thermostat's `riseWithinSeconds`: "Trips" in docs/guides/protections.md.
import { isSuspended, nextTargetChange, targetOf } from "./climate.ts";
import type { Ending } from "./events.ts";
import type { Climate, NodeClock, NodeState, Output, Rise } from "./state.ts";

const MIN_RISE = 0.5;
/** A smaller fall after a rise is ignored. */
const NOISE = 3 * MIN_RISE;
const NO_HEATING = { hasRisen: false, lowest: Infinity, heatedMs: 0 };

/** Adds up for how long the heater has been on, below the band and without a rise. Cooling has the opposite signs. */
export function followRise(state: NodeState): void {
  const { climate, clock, nowMs, outputs } = state;
  const heater = outputs.get(climate?.settings.output ?? "");
  if (climate?.settings.riseWithinSeconds === undefined || heater === undefined) return;
  const { feed, rise } = climate;
  const factsBy = (each: NodeClock): string =>
    [
      feed.input,
      feed.reading?.wallMs,
      heater.isOn,
      heater.trip?.cause,
      isSuspended(state, climate),
      targetOf(state, climate, each),
    ].join();
  if (state.phase !== "ready") climate.rise = undefined;
  // A jump of the clock counts only once the thermostat has another reason to look.
  else if (rise === undefined || nowMs >= rise.looksAtMs || rise.facts !== factsBy(rise.clock)) {
    const looksAtMs = nextTargetChange(state, climate);
    climate.rise = { ...heatingOf(state, climate, heater), clock, facts: factsBy(clock), looksAtMs };
    climate.earlierRise = undefined;
  }
}

/** Only a planned restart carries the count on. The time without a peer does not count. */
export function leaveRise({ climate, nowMs }: NodeState, how: Ending): void {
  if (climate === undefined) return;
  const rise = how === "restart" ? climate.rise : undefined;
  const runMs = nowMs - (rise?.sinceMs ?? nowMs);
  climate.earlierRise = rise && { ...rise, heatedMs: rise.heatedMs + runMs, sinceMs: undefined };
}

function heatingOf(
  state: NodeState,
  climate: Climate,
  heater: Output,
): Pick<Rise, "hasRisen" | "heatedMs" | "lowest" | "sinceMs"> {
  const { nowMs } = state;
  const { earlierRise, feed, rise = earlierRise, settings } = climate;
  const target = targetOf(state, climate);
  if (target === "off" || heater.trip !== undefined || isSuspended(state, climate)) return NO_HEATING;
  const { hasRisen, heatedMs: earlierMs, lowest } = rise ?? NO_HEATING;
  const heatedMs = earlierMs + nowMs - (rise?.sinceMs ?? nowMs);
  if (feed.input !== "present" || feed.reading === undefined) return { hasRisen, heatedMs, lowest };
  const sign = settings.mode === "heat" ? 1 : -1;
  const value = sign * feed.reading.value;
  if (sign * target - value < settings.hysteresis / 2) return NO_HEATING;
  const sinceMs = heater.isOn ? nowMs : undefined;
  if (Number((value - lowest).toFixed(6)) >= MIN_RISE)
    return { hasRisen: true, heatedMs: 0, lowest: value, sinceMs };
  const hasFallen = value < lowest - (hasRisen ? NOISE : 0);
  return { hasRisen: hasRisen && !hasFallen, heatedMs, lowest: hasFallen ? value : lowest, sinceMs };
}

export function riseDeadlineOf({ rise, settings: { riseWithinSeconds = Infinity } }: Climate): number {
  return rise?.sinceMs === undefined ? Infinity : rise.sinceMs + 1_000 * riseWithinSeconds - rise.heatedMs;
}

export function tripWithoutRise({ outputs }: NodeState, { settings }: Climate): void {
  const heater = outputs.get(settings.output);
  if (heater !== undefined) heater.trip ??= { cause: "no-rise" };
}
