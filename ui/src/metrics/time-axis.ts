const HOUR = 3600;
const DAY = 24 * HOUR;
/** uPlot steps by calendar months when an interval is a multiple of this. */
const MONTH = 30 * DAY;

/** The allowed tick intervals of the time axis, in seconds. */
export const TIME_STEPS = [
  ...[10, 30, 60, 120, 300, 600, 1200],
  ...[1, 2, 3, 6, 12].map((hours) => hours * HOUR),
  ...[1, 2, 3, 5, 10, 15].map((days) => days * DAY),
  ...[1, 2, 3, 4, 6, 12].map((months) => months * MONTH),
];

const format = (seconds: number, options: Intl.DateTimeFormatOptions) =>
  new Date(seconds * 1000).toLocaleString("en-GB", options);

/** The label of a tick, as precise as the interval between ticks requires. */
export function tickText(seconds: number, intervalSeconds: number, timeZone?: string): string {
  if (intervalSeconds >= MONTH) return format(seconds, { month: "short", year: "numeric", timeZone });
  if (intervalSeconds >= DAY) return format(seconds, { day: "numeric", month: "short", timeZone });
  return format(seconds, { timeStyle: seconds % 60 === 0 ? "short" : "medium", timeZone });
}

/** The time of the point under the cursor. An aggregate is plotted in the middle of its step. */
export function pointTimeText(seconds: number, stepSeconds: number | undefined, timeZone?: string): string {
  if (stepSeconds === undefined) return format(seconds, { timeStyle: "medium", timeZone });
  if (stepSeconds >= MONTH) return format(seconds, { month: "long", year: "numeric", timeZone });
  if (stepSeconds >= DAY) return format(seconds, { dateStyle: "medium", timeZone });
  return format(seconds - stepSeconds / 2, { dateStyle: "medium", timeStyle: "short", timeZone });
}
