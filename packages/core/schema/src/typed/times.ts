import { DAY_MS, HOUR_MS, MINUTE_MS } from "../time-units.ts";
import { parseDuration } from "./durations.ts";

const DAYS = ["monday", "tuesday", "wednesday", "thursday", "friday", "saturday", "sunday"];
const MONTHS = "january february march april may june july august september october november december".split(
  " ",
);
const DAY_GROUPS: ReadonlyMap<string, string> = new Map([
  ["weekdays", "mon-fri"],
  ["workdays", "mon-fri"],
  ["weekend", "sat-sun"],
  ["weekends", "sat-sun"],
  ["daily", "mon-sun"],
]);
const NAMED_TIME = /^(?:12(?::00)? ?)?(midnight|noon|midday)$/;
const HALF_OF_DAY = / ?([ap])\.? ?m\.?$/;
/** An `h` counts only after minutes, because `2h` is a duration. */
const CLOCK_WORD = / ?(?:uhr|o['\u2019]clock)$|([:.]\d\d) ?(?:h|hrs)$/;
const CLOCK_DIGITS = /^(\d{1,2})(?: ?[:.h] ?([0-5]\d)(?: ?[:.] ?([0-5]\d(?:\.\d+)?))?)?$/;

const START_OF_DAY = "00:00";
/** It is typed, but never stored: see `withStandardMidnight`. */
const END_OF_DAY = "24:00";

/**
 * Reads `7:30`, `07:30:15`, `7.30`, `19h30`, `7:30 p.m.`, `7pm`, `noon` or `24:00`. A bare number is no time: `1020` may be
 * 10:20, or what a YAML 1.1 tool has made of 17:00.
 *
 * @returns ms since midnight, up to a whole day; undefined for other text
 */
export function parseTimeOfDay(typed: string): number | undefined {
  const visible = typed.normalize("NFKC").replaceAll(/\p{Cf}/gu, "");
  const text = visible.replaceAll(/\s+/g, " ").trim().toLowerCase();
  const name = NAMED_TIME.exec(text)?.[1];
  if (name !== undefined) return name === "midnight" ? 0 : 12 * HOUR_MS;
  const digits = text.replace(HALF_OF_DAY, "").replace(CLOCK_WORD, "$1");
  const [, hours, minutes = 0, seconds = 0] = CLOCK_DIGITS.exec(digits) ?? [];
  if (hours === undefined || hours === text) return undefined;
  const hour = hourOfDay(Number(hours), HALF_OF_DAY.exec(text)?.[1]);
  if (hour === undefined) return undefined;
  const timeMs = hour * HOUR_MS + Number(minutes) * MINUTE_MS + Math.round(Number(seconds) * 1_000);
  return timeMs <= DAY_MS ? timeMs : undefined;
}

/** @param half `a` or `p` for a 12-hour clock */
function hourOfDay(hour: number, half: string | undefined): number | undefined {
  if (half === undefined) return hour;
  if (hour < 1 || hour > 12) return undefined;
  return (hour % 12) + (half === "p" ? 12 : 0);
}

/**
 * Like `parseTimeOfDay`, for schedules, which have whole minutes. The last second of an hour, as in `23:59:59`, means its end.
 *
 * @returns `00:00` to `24:00`; undefined for other text, and for a time with other seconds
 */
export function readTimeOfDay(typed: string): string | undefined {
  const timeMs = parseTimeOfDay(typed);
  if (timeMs === undefined) return undefined;
  const isLastSecond = timeMs % HOUR_MS >= HOUR_MS - 1_000;
  if (timeMs % MINUTE_MS !== 0 && !isLastSecond) return undefined;
  const minutes = Math.ceil(timeMs / MINUTE_MS);
  return [Math.floor(minutes / 60), minutes % 60].map((part) => String(part).padStart(2, "0")).join(":");
}

/** Like `readTimeOfDay`, but returns other text unchanged, so that a schema can report it. */
export function standardTimeOfDay(typed: string): string {
  return readTimeOfDay(typed) ?? typed;
}

/** Options for a time's `regex` check, which let 24:00 pass. The enclosing object must go through `withStandardMidnight`. */
export function orEndOfDay(error: string): { error: string; when: (parsed: { value: unknown }) => boolean } {
  return { error, when: ({ value }) => typeof value === "string" && value !== END_OF_DAY };
}

/** The fields of a time trigger, a window or an entry of a schedule. They have not been validated. */
type TimedFields = { [Name in "after" | "at" | "before" | "days" | "everySeconds" | "startDate"]?: unknown };

/**
 * Rewrites midnight into the form that all releases store. A start at 24:00 on Friday becomes 00:00 on Saturday, and a window
 * from midnight to midnight loses its end.
 *
 * @param fields with times from `readTimeOfDay`
 */
export function withStandardMidnight<Fields extends object>(fields: Fields): Fields {
  const standard: TimedFields = { ...fields };
  for (const start of ["at", "after"] as const) {
    if (standard[start] === END_OF_DAY)
      Object.assign(standard, oneDayLater(fields), { [start]: START_OF_DAY });
  }
  if (standard.before === END_OF_DAY) standard.before = START_OF_DAY;
  if (standard.after === START_OF_DAY && standard.before === START_OF_DAY) delete standard.before;
  return standard as Fields;
}

function oneDayLater({ days, everySeconds, startDate }: TimedFields): TimedFields {
  // A shorter interval runs throughout its days, and its time only aligns it.
  if (typeof everySeconds === "number" && everySeconds * 1_000 < DAY_MS) return {};
  return {
    ...(Array.isArray(days) && { days: days.map(nextWeekday) }),
    ...(typeof startDate === "string" && { startDate: nextDate(startDate) }),
  };
}

function nextWeekday(day: unknown): unknown {
  const index = typeof day === "string" ? dayIndex(day) : -1;
  return index < 0 ? day : DAYS[(index + 1) % DAYS.length]?.slice(0, 3);
}

function nextDate(date: string): string {
  const dateOf = (timeMs: number): string => new Date(timeMs).toISOString().slice(0, 10);
  const timeMs = Date.parse(date);
  return Number.isNaN(timeMs) || dateOf(timeMs) !== date ? date : dateOf(timeMs + DAY_MS);
}

/**
 * Like `readTimeOfDay`, but also reads `Sunrise`, `sunset - 30 min` and `1 h after sunset`.
 *
 * @returns `HH:MM`, or a text such as `sunset-30m`; undefined for other text, and for an offset that is not in whole minutes
 */
export function readDayTime(typed: string): string | undefined {
  const text = typed
    .trim()
    .replaceAll(/\s+/g, " ")
    .replace(/[\u2212\u2013]/, "-")
    .replace(
      /^(.{1,50}) (before|after) (sunrise|sunset)$/i,
      (_, offset: string, side: string, sun: string) =>
        `${sun}${side.toLowerCase() === "before" ? "-" : "+"}${offset}`,
    );
  const [, sun, sign, offset] = /^(sunrise|sunset)(?:\s*([+-])(.+))?$/i.exec(text) ?? [];
  if (sun === undefined) return readTimeOfDay(typed);
  const minutes = offset === undefined ? 0 : (parseDuration(offset) ?? Number.NaN) / 60_000;
  if (!Number.isInteger(minutes)) return undefined;
  return minutes === 0 ? sun.toLowerCase() : `${sun.toLowerCase()}${sign}${minutes}m`;
}

/**
 * Reads `Mon`, `monday`, `sat, sun`, `Mon-Fri`, `Fri to Mon`, `weekdays` or `weekend`.
 *
 * @returns three-letter names in lower case, each once; undefined for other text
 */
export function readWeekdays(text: string): string[] | undefined {
  return readCycle(text, DAYS, dayIndex);
}

/** Like `readWeekdays`, for `Apr`, `april, may`, `Nov-Feb` or `4-9`. */
export function readMonths(text: string): string[] | undefined {
  return readCycle(text, MONTHS, (word) =>
    MONTHS.findIndex(
      (month, index) => Number(word) === index + 1 || (word.length >= 3 && month.startsWith(word)),
    ),
  );
}

/** Reads names and ranges of names. A range may wrap around. */
function readCycle(
  text: string,
  names: readonly string[],
  indexOf: (word: string) => number,
): string[] | undefined {
  const words = text.toLowerCase().split(/\.?(?:[\s,;]+|$)/);
  const parts = words
    .filter((word) => word !== "" && word !== "and")
    .join(" ")
    .replaceAll(/\.? ?[-\u2013] ?| (?:to|through) /g, "-")
    .split(" ");
  const chosen = new Set<string>();
  for (const part of parts) {
    const [first = -1, last = first, ...extra] = (DAY_GROUPS.get(part) ?? part).split("-").map(indexOf);
    if (first < 0 || last < 0 || extra.length > 0) return undefined;
    const range = [...names, ...names].slice(first, (last < first ? last + names.length : last) + 1);
    for (const name of range) chosen.add(name.slice(0, 3));
  }
  return [...chosen];
}

/** Two letters are enough to tell the days apart. */
function dayIndex(word: string): number {
  return word.length < 2 ? -1 : DAYS.findIndex((day) => `${day}s`.startsWith(word));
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
  return text.includes("/") ? text.replaceAll(/(?:^|[/_])[a-z]/g, (start) => start.toUpperCase()) : text;
}
