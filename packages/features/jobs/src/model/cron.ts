// When a schedule is due. Daylight saving time is handled as in Debian's cron: a fixed time in a skipped hour runs when that
// hour ends, and one in a repeated hour runs once.
import { errorMessage, isTimeZone, RecentMap } from "@pi-controller/runtime";
import type { FieldProblem } from "@pi-controller/schema";
import { Cron } from "croner";
import type { Schedule } from "../contract/spec.ts";

type Timing = Pick<Schedule, "cron" | "timeZone">;

const MINUTE_MS = 60_000;
const parsed = new RecentMap<string, Cron>(256);
const answers = new RecentMap<string, number | undefined>(512);

/** The first scheduled time after `afterMs`; undefined if there is none. */
export function nextTime(timing: Timing, afterMs: number): number | undefined {
  // Workers ask the same question at every check, and time zone arithmetic is slow.
  const key = `${timing.timeZone} ${timing.cron} ${afterMs}`;
  const timeMs = answers.get(key) ?? cronOf(timing).nextRun(new Date(afterMs))?.getTime();
  answers.set(key, timeMs);
  return timeMs;
}

/** Up to `limit` scheduled times after `afterMs`, and no later than `untilMs`. */
export function timesBetween(timing: Timing, afterMs: number, untilMs: number, limit: number): number[] {
  const times: number[] = [];
  while (times.length < limit) {
    const timeMs = nextTime(timing, times.at(-1) ?? afterMs);
    if (timeMs === undefined || timeMs > untilMs) break;
    times.push(timeMs);
  }
  return times;
}

/**
 * The last scheduled time up to `untilMs`. It is found by bisection, because decades may have passed.
 *
 * @param firstMs a scheduled time no later than `untilMs`
 */
export function lastTime(timing: Timing, firstMs: number, untilMs: number): number {
  let [lastMs, endMs] = [firstMs, untilMs];
  while (endMs - lastMs >= MINUTE_MS) {
    const middleMs = Math.floor((lastMs + endMs) / 2);
    const timeMs = nextTime(timing, middleMs);
    if (timeMs !== undefined && timeMs <= untilMs) lastMs = timeMs;
    else endMs = middleMs;
  }
  return lastMs;
}

/** @returns undefined if the schedule is valid and will be due */
export function scheduleProblem(timing: Timing, nowMs: number): FieldProblem | undefined {
  if (!isTimeZone(timing.timeZone)) {
    return { field: "schedule.timeZone", message: "must be an IANA time zone such as Europe/Berlin" };
  }
  const field = "schedule.cron";
  const expected = "must be five cron fields such as “30 2 * * *”, or a shortcut such as @daily";
  // croner would take a date for a schedule that is due once.
  if (!/^(@\w+|[^\s:]+(\s+[^\s:]+){4})$/.test(timing.cron)) return { field, message: expected };
  try {
    return nextTime(timing, nowMs) === undefined ? { field, message: "never matches any date" } : undefined;
  } catch (error) {
    return { field, message: `${expected} (${errorMessage(error).replace(/^CronPattern: /, "")})` };
  }
}

function cronOf({ cron, timeZone }: Timing): Cron {
  const key = `${timeZone} ${cron}`;
  const pattern = parsed.get(key) ?? new Cron(cron, { timezone: timeZone, fixedTimeRule: "no-wildcard" });
  parsed.set(key, pattern);
  return pattern;
}
