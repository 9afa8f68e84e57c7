// Sunrise and sunset for a date in a time zone.
import { getTimes, type SunTimes as SolarDay } from "suncalc";
import { instantOf, wallClockText } from "./time-zone.ts";

/** In degrees. North and east are positive. */
interface Coordinates {
  readonly latitude: number;
  readonly longitude: number;
}

/** Times are Unix times in ms, in whole seconds. */
export interface SunTimes {
  /** The sunrise before this date's solar noon. Undefined if the sun stays down, or has been up all night. */
  readonly sunriseMs: number | undefined;
  /** The sunset after this date's solar noon, which can be after midnight. Undefined if the sun stays down or up. */
  readonly sunsetMs: number | undefined;
  /** Why a time is missing. The first day of midnight sun is `up` and has a sunrise, and the last has a sunset. */
  readonly stays: "up" | "down" | undefined;
}

/**
 * Sunrise and sunset at sea level.
 *
 * @param date a date in `timeZone`, as `2026-06-21`
 * @throws RangeError for an unknown zone
 */
export function sunTimes(date: string, location: Coordinates, timeZone: string): SunTimes {
  const { alwaysDown, sunrise, sunset } = solarDay(date, location, timeZone);
  const stays = alwaysDown ? "down" : sunrise === null || sunset === null ? "up" : undefined;
  return { sunriseMs: wholeSecondsMs(sunrise), sunsetMs: wholeSecondsMs(sunset), stays };
}

/** A sentence with the sunrise and sunset of the day that contains a Unix time in ms. @throws RangeError for an unknown zone */
export function sunText(nowMs: number, location: Coordinates, timeZone: string): string {
  const { stays, sunriseMs, sunsetMs } = sunTimes(dateAt(nowMs, timeZone), location, timeZone);
  const at = (verb: string, timeMs: number | undefined) =>
    timeMs === undefined ? [] : [`${verb} at ${wallClockText(timeMs + 30_000, timeZone).slice(11, 16)}`];
  const parts = [...at("rises", sunriseMs), ...at("sets", sunsetMs)];
  return `Today the sun ${parts.join(" and ") || `stays ${stays}`} (${timeZone}).`;
}

/** How much later than 12:00 the sun is highest, in ms, on the day of a Unix time. @throws RangeError for an unknown zone */
export function solarNoonDelayMs(nowMs: number, location: Coordinates, timeZone: string): number {
  const date = dateAt(nowMs, timeZone);
  return solarDay(date, location, timeZone).solarNoon.getTime() - clockNoonMs(date, timeZone);
}

function dateAt(timeMs: number, timeZone: string): string {
  return wallClockText(timeMs, timeZone).slice(0, 10);
}

function clockNoonMs(date: string, timeZone: string): number {
  return instantOf(Date.parse(`${date}T12:00:00Z`), timeZone);
}

/** Starting from noon on the zone's clocks gives the right day on both sides of the date line. */
function solarDay(date: string, { latitude, longitude }: Coordinates, timeZone: string): SolarDay {
  return getTimes(new Date(clockNoonMs(date, timeZone)), latitude, longitude);
}

function wholeSecondsMs(time: Date | null): number | undefined {
  return time === null ? undefined : Math.round(time.getTime() / 1_000) * 1_000;
}
