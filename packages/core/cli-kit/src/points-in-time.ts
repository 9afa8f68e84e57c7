import { instantOf, localTimeZone, timeZoneOrUtc, wallClockText } from "@pi-controller/runtime";
import { DAY_MS, parseDuration, parseTimeOfDay } from "@pi-controller/schema";
import { UsageError } from "./usage-error.ts";

const DAY_AND_TIME = /^(today|yesterday|\d{4}-\d\d-\d\d)?[t ]?(.*)$/s;
const WITH_OFFSET = /^(\d{4}-\d\d-\d\d)[t ]\d.*(?:z|utc|gmt|[-+]\d\d:?\d\d)$/;

/** Whether a text is a day or a time whose meaning depends on the time zone. */
export function needsTimeZone(typed: string): boolean {
  return wallClockOf(typed.trim().toLowerCase(), "2000-01-01") !== undefined;
}

/**
 * Reads an age (`2h`, `-2h`, `2 hours ago`), `now`, a day (`today`, `yesterday`, `2026-12-24`) with an optional time of day, a
 * time of today, or an RFC 3339 time. A day starts at midnight.
 *
 * @param timeZone for days, and for times without an offset; by default this computer's
 * @returns RFC 3339 in UTC
 * @throws UsageError
 */
export function readTime(flag: string, typed: string, timeZone?: string, nowMs: number = Date.now()): string {
  const text = typed.trim().toLowerCase();
  if (/^\d{1,2}h\d\d$/.test(text)) {
    const advice = `Write ${text}m for an age, or ${text.replace("h", ":")} for a time of today`;
    throw new UsageError(`--${flag} ${text} has two meanings. ${advice}`);
  }
  const ageMs = text === "now" ? 0 : parseDuration(typed.trim().replace(/^-|\sago$/i, ""));
  const time = new Date(ageMs === undefined ? (timeOf(text, timeZone, nowMs) ?? Number.NaN) : nowMs - ageMs);
  if (!Number.isNaN(time.getTime())) return time.toISOString();
  throw new UsageError(
    `--${flag} must be an age, a day or a time, such as 2h, yesterday or “2026-12-24 18:00”, not “${typed}”`,
  );
}

function timeOf(text: string, timeZone: string | undefined, nowMs: number): number | undefined {
  const date = WITH_OFFSET.exec(text)?.[1];
  if (date !== undefined) return isDate(date) ? Date.parse(text.toUpperCase()) : undefined;
  const zone = timeZone === undefined ? localTimeZone() : timeZoneOrUtc(timeZone);
  const wallClockMs = wallClockOf(text, wallClockText(nowMs, zone).slice(0, 10));
  return wallClockMs === undefined ? undefined : instantOf(wallClockMs, zone);
}

/** @param today such as `2026-12-24` @returns what the clocks show, in ms as if it were UTC */
function wallClockOf(text: string, today: string): number | undefined {
  const [, day = "today", rest = ""] = DAY_AND_TIME.exec(text) ?? [];
  const date = day === "today" || day === "yesterday" ? today : day;
  const timeMs = rest === "" ? 0 : parseTimeOfDay(rest);
  if (text === "" || timeMs === undefined || !isDate(date)) return undefined;
  return Date.parse(date) + timeMs - (day === "yesterday" ? DAY_MS : 0);
}

/** `Date` would turn 30 February into a day in March. */
function isDate(date: string): boolean {
  return new Date(date).getUTCDate() === Number(date.slice(8));
}
