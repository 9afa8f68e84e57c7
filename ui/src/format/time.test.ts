import { describe, expect, it } from "vitest";
import {
  formatAgo,
  formatClockError,
  formatCountdown,
  formatDuration,
  formatFromNow,
  formatMoment,
  formatTime,
} from "./time.ts";

describe("formatDuration", () => {
  it.each([
    [-5, "0 s"],
    [999, "0 s"],
    [59_999, "59 s"],
    [60_000, "1 min"],
    [3_599_000, "59 min"],
    [3_600_000, "1 h"],
    [7_500_000, "2 h 5 min"],
    [86_400_000, "1 d"],
    [352_800_000, "4 d 2 h"],
  ])("formats %d ms as %s", (durationMs, text) => {
    expect(formatDuration(durationMs)).toBe(text);
  });
});

describe("formatAgo", () => {
  it("distinguishes never, now and some time ago", () => {
    expect(formatAgo(null)).toBe("never");
    expect(formatAgo(400)).toBe("now");
    expect(formatAgo(12_300)).toBe("12 s ago");
  });
});

describe("formatCountdown", () => {
  it.each([
    [-1, "0 s"],
    [1, "1 s"],
    [59_000, "59 s"],
    [59_001, "1:00 min"],
    [125_000, "2:05 min"],
    [3_600_000, "1 h"],
    [7_500_000, "2 h 5 min"],
  ])("formats %d ms as %s", (remainingMs, text) => {
    expect(formatCountdown(remainingMs)).toBe(text);
  });
});

describe("formatFromNow", () => {
  const now = Date.parse("2026-11-21T12:00:00Z");

  it("distinguishes the future from the past", () => {
    expect(formatFromNow("2026-11-25T14:00:00Z", now)).toBe("in 4 d 2 h");
    expect(formatFromNow("2036-11-19T12:00:00Z", now)).toBe("in 9 years");
    expect(formatFromNow("2026-11-21T11:59:48Z", now)).toBe("12 s ago");
    expect(formatFromNow("2026-11-21T12:00:00.500Z", now)).toBe("now");
  });
});

it("describes the size and direction of a clock error", () => {
  expect(formatClockError(7 * 60_000 - 800)).toBe("7 min behind");
  expect(formatClockError(-3 * 3_600_000)).toBe("3 h ahead");
});

describe("formatTime", () => {
  // Without a zone in the text, these are local times, whatever the zone of the machine.
  const now = new Date("2026-11-21T12:00:00").getTime();

  it("shows only the time for today", () => {
    expect(formatTime(new Date("2026-11-21T09:05:07").getTime(), now)).toBe("09:05:07");
  });

  it("includes the date for another day", () => {
    expect(formatTime(new Date("2026-11-20T23:59:59").getTime(), now)).toBe("20 Nov 2026, 23:59:59");
  });
});

describe("formatMoment", () => {
  it("returns an invalid timestamp from another peer unchanged", () => {
    expect(formatMoment("soon")).toBe("soon");
  });
});
