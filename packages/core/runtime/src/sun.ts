// Sunrise and sunset, from the Astronomical Almanac's low-precision formulas for the sun, which are good to 0.01°.
import { instantOf, wallClockText } from "./time-zone.ts";

const DAY_MS = 86_400_000;
const J2000_MS = Date.UTC(2000, 0, 1, 12);
/** The altitude of the sun's centre when its upper edge is on the horizon, with standard refraction. */
const HORIZON_DEGREES = -0.833;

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

const sin = (degrees: number) => Math.sin((degrees * Math.PI) / 180);
const cos = (degrees: number) => Math.cos((degrees * Math.PI) / 180);
const toDegrees = (radians: number) => (radians * 180) / Math.PI;

/**
 * Sunrise and sunset at sea level.
 *
 * @param date a date in `timeZone`, as `2026-06-21`
 * @throws RangeError for an unknown zone
 */
export function sunTimes(date: string, location: Coordinates, timeZone: string): SunTimes {
  const noonMs = solarNoonMs(date, location, timeZone);
  if (!isSunUp(noonMs, location)) return { sunriseMs: undefined, sunsetMs: undefined, stays: "down" };
  const sunriseMs = crossingMs(noonMs, noonMs - DAY_MS / 2, location);
  const sunsetMs = crossingMs(noonMs, noonMs + DAY_MS / 2, location);
  return { sunriseMs, sunsetMs, stays: sunriseMs === undefined || sunsetMs === undefined ? "up" : undefined };
}

/** Whether the sun is above the horizon at a Unix time in ms. */
function isSunUp(timeMs: number, { latitude, longitude }: Coordinates): boolean {
  const { declination, hourAngle } = sunPosition(timeMs, longitude);
  const sinAltitude = sin(latitude) * sin(declination) + cos(latitude) * cos(declination) * cos(hourAngle);
  return sinAltitude > sin(HORIZON_DEGREES);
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
  return solarNoonMs(date, location, timeZone) - clockNoonMs(date, timeZone);
}

function dateAt(timeMs: number, timeZone: string): string {
  return wallClockText(timeMs, timeZone).slice(0, 10);
}

function clockNoonMs(date: string, timeZone: string): number {
  return instantOf(Date.parse(`${date}T12:00:00Z`), timeZone);
}

/** Starting from noon on the zone's clocks gives the right day on both sides of the date line. */
function solarNoonMs(date: string, { longitude }: Coordinates, timeZone: string): number {
  const startMs = clockNoonMs(date, timeZone);
  return startMs - (sunPosition(startMs, longitude).hourAngle / 360) * DAY_MS;
}

/** Finds by bisection when the sun crosses the horizon. @returns undefined if it is still up at midnight */
function crossingMs(noonMs: number, midnightMs: number, location: Coordinates): number | undefined {
  if (isSunUp(midnightMs, location)) return undefined;
  let [upMs, downMs] = [noonMs, midnightMs];
  while (Math.abs(upMs - downMs) > 500) {
    const middleMs = (upMs + downMs) / 2;
    if (isSunUp(middleMs, location)) upMs = middleMs;
    else downMs = middleMs;
  }
  return Math.round(upMs / 1_000) * 1_000;
}

/** In degrees. The hour angle is from -180 to 180, and 0 at solar noon. */
function sunPosition(timeMs: number, longitude: number): { declination: number; hourAngle: number } {
  const days = (timeMs - J2000_MS) / DAY_MS;
  const anomaly = 357.528 + 0.9856003 * days;
  const ecliptic = 280.46 + 0.9856474 * days + 1.915 * sin(anomaly) + 0.02 * sin(2 * anomaly);
  const obliquity = 23.439 - 0.0000004 * days;
  const rightAscension = toDegrees(Math.atan2(cos(obliquity) * sin(ecliptic), cos(ecliptic)));
  const angle = 280.46061837 + 360.98564736629 * days + longitude - rightAscension;
  return {
    declination: toDegrees(Math.asin(sin(obliquity) * sin(ecliptic))),
    hourAngle: angle - 360 * Math.round(angle / 360),
  };
}
