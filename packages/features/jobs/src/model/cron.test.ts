import { describe, expect, it } from "vitest";
import { scheduleSchema } from "../contract/spec.ts";
import { lastTime, timesBetween } from "./cron.ts";

const timeZone = "Europe/Berlin";
const SPRING_MS = Date.parse("2026-03-28T23:10Z");
const AUTUMN_MS = Date.parse("2026-10-24T23:10Z");

describe("a schedule", () => {
  // The expected times, in UTC, are those of Python's cronsim, which imitates Debian's cron.
  it.each([
    ["30 2 * * *", SPRING_MS, "03-29T01:00 03-30T00:30"],
    ["0,30 2 * * *", SPRING_MS, "03-29T01:00 03-30T00:00 03-30T00:30"],
    ["*/30 * * * *", SPRING_MS, "03-28T23:30 03-29T00:00 03-29T00:30 03-29T01:00 03-29T01:30"],
    ["30 2-14/12 * * *", SPRING_MS, "03-29T01:00 03-29T12:30"],
    ["30 2-14/12 * * *", AUTUMN_MS, "10-25T00:30 10-25T13:30"],
    ["30 2 * * *", AUTUMN_MS, "10-25T00:30 10-26T01:30"],
    ["0,30 2 * * *", AUTUMN_MS, "10-25T00:00 10-25T00:30 10-26T01:00"],
    ["*/30 * * * *", AUTUMN_MS, "10-24T23:30 10-25T00:00 10-25T00:30 10-25T01:00 10-25T01:30 10-25T02:00"],
  ])("%s is due at the right times across a daylight saving change", (cron, fromMs, expected) => {
    const times = timesBetween(
      { cron, timeZone },
      fromMs,
      Number.POSITIVE_INFINITY,
      expected.split(" ").length,
    );
    expect(times.map((timeMs) => new Date(timeMs).toISOString().slice(5, 16)).join(" ")).toBe(expected);
  });

  it.each(["* * * * *", "30 2 * * *", "0,1,2 3 * * SUN"])(
    "%s has the same last due time by bisection as by iteration",
    (cron) => {
      const untilMs = AUTUMN_MS + (cron.startsWith("*") ? 0.1 : 16) * 86_400_000;
      const times = timesBetween({ cron, timeZone }, AUTUMN_MS, untilMs, 1_000);
      expect(lastTime({ cron, timeZone }, times[0] ?? 0, untilMs)).toBe(times.at(-1));
    },
  );
});

describe("a crontab line", () => {
  // 1 January 2026 is a Thursday.
  it.each([
    ["0 3 1-7 * */7", "01-04 02-01 03-01"],
    ["0 3 */2 * MON", "01-05 01-19 02-09"],
    ["0 3 5 * */1", "01-05 02-05 03-05"],
    ["0 3 2 * 1", "01-02 01-05 01-12"],
    ["0 3 1-31 * 1", "01-01 01-02 01-03"],
    ["0 3 * * 7", "01-04 01-11 01-18"],
    ["0 3 * * sat-sun", "01-03 01-04 01-10"],
    ["0 3 * * 6-0", "01-03 01-04 01-10"],
    ["0 3 * February Monday-Tuesday", "02-02 02-03 02-09"],
    ["0 3 10/10 jan-mar/2 *", "01-10 01-20 01-30 03-10"],
    ["@weekly", "01-04 01-11 01-18"],
  ])("%s is due on the days %s", (cron, expected) => {
    const schedule = scheduleSchema.parse({ cron, timeZone: "UTC" });
    const times = timesBetween(schedule, Date.parse("2026-01-01"), Infinity, expected.split(" ").length);
    expect(times.map((timeMs) => new Date(timeMs).toISOString().slice(5, 10)).join(" ")).toBe(expected);
  });

  it.each([
    ["0/5 * * * *", "0-59/5 * * * *"],
    ["0 8/4 * * Friday-0", "0 8-23/4 * * Fri-7"],
    ["*/5  2 * * SUN-0", "*/5  2 * * SUN-0"],
  ])("%s is stored as %s", (cron, stored) => {
    expect(scheduleSchema.parse({ cron }).cron).toBe(stored);
  });
});
