import { describe, expect, it } from "vitest";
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
