import { parseDuration } from "./durations.ts";

const DAYS = ["monday", "tuesday", "wednesday", "thursday", "friday", "saturday", "sunday"];
const DAY_GROUPS: ReadonlyMap<string, string> = new Map([
  ["weekdays", "mon-fri"],
  ["workdays", "mon-fri"],
  ["weekend", "sat-sun"],
  ["weekends", "sat-sun"],
  ["daily", "mon-sun"],
]);
const NAMED_TIMES: ReadonlyMap<string, string> = new Map([
  ["midnight", "00:00"],
  ["noon", "12:00"],
]);
const DAYS_AGO: ReadonlyMap<string, number> = new Map([
  ["today", 0],
  ["yesterday", 1],
]);
const TIME_OF_DAY = /^(\d{1,2})(?:[:.h]([0-5]\d)(?::00)?)?\s?(?:([ap])\.?m\.?)?$/;
const DATE = /^(\d{4})-(\d\d)-(\d\d)/;

/** Reads `7:30`, `07:30:00`, `7.30`, `7:30 pm`, `7pm` or `noon`. @returns `HH:MM`; undefined for other text */
export function readTimeOfDay(typed: string): string | undefined {
  const text = typed.trim().toLowerCase();
  const [, digits, minute, half] = TIME_OF_DAY.exec(text) ?? [];
  if (minute === undefined && half === undefined) return NAMED_TIMES.get(text);
  const hour = Number(digits);
  if (half === undefined ? hour > 23 : hour < 1 || hour > 12) return undefined;
  const hourOfDay = half === undefined ? hour : (hour % 12) + (half === "p" ? 12 : 0);
  return `${String(hourOfDay).padStart(2, "0")}:${minute ?? "00"}`;
}

/**
 * Reads `Mon`, `monday`, `sat, sun`, `Mon-Fri`, `Fri to Mon`, `weekdays` or `weekend`.
 *
 * @returns three-letter names in lower case, each once; undefined for other text
 */
export function readWeekdays(text: string): string[] | undefined {
  const words = text.toLowerCase().split(/[\s,;]+/);
  const parts = words
    .filter((word) => word !== "" && word !== "and")
    .join(" ")
    .replaceAll(/ ?[-\u2013] ?| to /g, "-")
    .split(" ");
  const days = new Set<string>();
  for (const part of parts) {
    const [first = -1, last = first, ...extra] = (DAY_GROUPS.get(part) ?? part).split("-").map(dayIndex);
    if (first < 0 || last < 0 || extra.length > 0) return undefined;
    const range = [...DAYS, ...DAYS].slice(first, (last < first ? last + DAYS.length : last) + 1);
    for (const day of range) days.add(day.slice(0, 3));
  }
  return [...days];
}

/** Two letters are enough to tell the days apart. */
function dayIndex(word: string): number {
  return word.length < 2 ? -1 : DAYS.findIndex((day) => `${day}s`.startsWith(word));
}

/**
 * Reads an age (`2h`, `2 hours ago`), `now`, a day (`today`, `yesterday`, `2026-12-24`) with an optional time of day, a time
 * of today, or an RFC 3339 time. A day starts at midnight, and times without an offset are in this computer's zone.
 *
 * @returns RFC 3339 in UTC; undefined for other text
 */
export function readPointInTime(typed: string, nowMs: number): string | undefined {
  const text = typed.trim().toLowerCase();
  if (text === "") return undefined;
  const ageMs = text === "now" ? 0 : parseDuration(typed.trim().replace(/\sago$/i, ""));
  const time = ageMs === undefined ? timeOnDay(text, nowMs) : new Date(nowMs - ageMs);
  return time === undefined || Number.isNaN(time.getTime()) ? undefined : time.toISOString();
}

function timeOnDay(text: string, nowMs: number): Date | undefined {
  const [, day = "today", rest = ""] = /^(today|yesterday|\d{4}-\d\d-\d\d)?[t ]?(.*)$/s.exec(text) ?? [];
  const date = dateOf(day, nowMs);
  if (date === undefined) return undefined;
  const timeOfDay = rest === "" ? "00:00" : readTimeOfDay(rest);
  // What remains has seconds or an offset.
  if (timeOfDay === undefined) return DATE.test(day) ? new Date(text.toUpperCase()) : undefined;
  date.setHours(Number(timeOfDay.slice(0, 2)), Number(timeOfDay.slice(3)), 0, 0);
  return date;
}

function dateOf(text: string, nowMs: number): Date | undefined {
  const daysAgo = DAYS_AGO.get(text);
  if (daysAgo !== undefined) {
    const now = new Date(nowMs);
    return new Date(now.getFullYear(), now.getMonth(), now.getDate() - daysAgo);
  }
  const [year = 0, month = 0, day = 0] = text.split("-").map(Number);
  const date = new Date(year, month - 1, day);
  // `Date` would turn 30 February into a day in March.
  return date.getMonth() === month - 1 ? date : undefined;
}

/** Corrects the case of a time zone, as in `europe/berlin`, which Kubernetes would refuse. Other text is only trimmed. */
export function standardTimeZone(typed: string): string {
  const text = typed.trim();
  try {
    const { timeZone } = new Intl.DateTimeFormat("en", { timeZone: text }).resolvedOptions();
    if (timeZone.toLowerCase() === text.toLowerCase()) return timeZone;
  } catch {
    return text;
  }
  // Intl has replaced the name with another one for the same zone, such as Asia/Calcutta for Asia/Kolkata.
  return text.includes("/") ? text.replaceAll(/(?<=^|[/_])[a-z]/g, (letter) => letter.toUpperCase()) : text;
}
