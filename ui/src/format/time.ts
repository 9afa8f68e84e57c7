import { formatDuration } from "@pi-controller/schema";

export { formatDuration };

const SECOND_MS = 1000;
const MINUTE_MS = 60 * SECOND_MS;
const HOUR_MS = 60 * MINUTE_MS;
const DAY_MS = 24 * HOUR_MS;
const YEAR_MS = 365.25 * DAY_MS;

/** Ages below this are shown as "now", because they are within one refresh of the page. */
const NOW_MS = 1500;

/** How long ago something was: `now` or `12 s ago`; `never` for null. */
export function formatAgo(ageMs: number | null): string {
  if (ageMs === null) return "never";
  return ageMs < NOW_MS ? "now" : `${formatDuration(ageMs)} ago`;
}

/** A remaining time, such as `45 s` or `2:05 min`. Rounded up, so that it shows 0 only when the wait is over. */
export function formatCountdown(remainingMs: number): string {
  const seconds = Math.ceil(Math.max(0, remainingMs) / SECOND_MS);
  if (seconds < 60) return `${seconds} s`;
  if (seconds * SECOND_MS >= HOUR_MS) return formatDuration(seconds * SECOND_MS);
  return `${Math.floor(seconds / 60)}:${String(seconds % 60).padStart(2, "0")} min`;
}

/** A relative time, such as `in 9 years`, `in 4 d 2 h` or `12 s ago`. */
export function formatFromNow(timestamp: string, nowMs: number): string {
  const differenceMs = Date.parse(timestamp) - nowMs;
  if (Math.abs(differenceMs) < SECOND_MS) return "now";
  const distance = formatLong(Math.abs(differenceMs));
  return differenceMs > 0 ? `in ${distance}` : `${distance} ago`;
}

function formatLong(durationMs: number): string {
  if (durationMs < 2 * YEAR_MS) return formatDuration(durationMs);
  return `${Math.floor(durationMs / YEAR_MS)} years`;
}

/** Clock comparisons are off by a second or two, so 6 min 59 s is shown as 7 min. */
const PRECISION_MS = 10_000;

/**
 * A clock's offset, such as `7 min behind` or `3 h ahead`.
 *
 * @param behindByMs negative if the clock is ahead
 */
export function formatClockError(behindByMs: number): string {
  const errorMs = Math.round(Math.abs(behindByMs) / PRECISION_MS) * PRECISION_MS;
  return `${formatDuration(errorMs)} ${behindByMs > 0 ? "behind" : "ahead"}`;
}

const timeFormat = formatOnDemand({ timeStyle: "medium" });
const dateTimeFormat = formatOnDemand({ dateStyle: "medium", timeStyle: "medium" });

/** Creating the first format loads the locale's data, which would delay the first page. */
function formatOnDemand(options: Intl.DateTimeFormatOptions): (time: Date) => string {
  let format: Intl.DateTimeFormat | undefined;
  return (time) => {
    format ??= new Intl.DateTimeFormat("en-GB", options);
    return format.format(time);
  };
}

/** A date and time in the browser's time zone. Invalid input is returned unchanged. */
export function formatMoment(timestamp: string): string {
  if (Number.isNaN(Date.parse(timestamp))) return timestamp;
  return dateTimeFormat(new Date(timestamp));
}

/** A date and time in a zone, such as `1 Jun 2026, 07:00 Europe/Berlin`. */
export function formatZonedMoment(timestamp: string, timeZone: string): string {
  const text = new Date(timestamp).toLocaleString("en-GB", {
    dateStyle: "medium",
    timeStyle: "short",
    timeZone,
  });
  return `${text} ${timeZone}`;
}

/** The time alone if it is on the same day as `nowMs`, otherwise the date and time. */
export function formatTime(timeMs: number, nowMs: number): string {
  const time = new Date(timeMs);
  const sameDay = time.toDateString() === new Date(nowMs).toDateString();
  return (sameDay ? timeFormat : dateTimeFormat)(time);
}
