import { describe, expect, it } from "vitest";
import { needsTimeZone, readTime } from "./points-in-time.ts";

/** In Berlin it is already 30 March, the day after the clocks went forward. */
const NOW = Date.parse("2026-03-29T22:30:00Z");
const read = (text: string) => readTime("since", text, "Europe/Berlin", NOW);

describe("readTime", () => {
  it.each([
    ["now", "2026-03-29T22:30:00"],
    ["2 hours ago", "2026-03-29T20:30:00"],
    ["-2h", "2026-03-29T20:30:00"],
    ["2026-01-24T18:05:07+02:00", "2026-01-24T16:05:07"],
    ["2026-01-24 18:05 UTC", "2026-01-24T18:05:00"],
  ])("reads %s without a time zone", (text, expected) => {
    expect([read(text), needsTimeZone(text)]).toEqual([`${expected}.000Z`, false]);
  });

  it.each([
    ["Today", "2026-03-29T22:00:00"],
    ["yesterday", "2026-03-28T23:00:00"],
    ["yesterday 6 pm", "2026-03-29T16:00:00"],
    ["yesterday 18:00:30", "2026-03-29T16:00:30"],
    ["7:30:15 p.m.", "2026-03-30T17:30:15"],
    ["yesterday 24:00", "2026-03-29T22:00:00"],
    ["7:30", "2026-03-30T05:30:00"],
    ["2026-01-24", "2026-01-23T23:00:00"],
    ["2026-01-24 18:05", "2026-01-24T17:05:00"],
    ["2026-01-24T18:05:07", "2026-01-24T17:05:07"],
  ])("reads %s in the given time zone", (text, expected) => {
    expect([read(text), needsTimeZone(text)]).toEqual([`${expected}.000Z`, true]);
  });

  it("uses this computer's time zone by default", () => {
    expect(readTime("since", "2026-01-24")).toBe(new Date(2026, 0, 24).toISOString());
  });

  it.each(["", "soon", "2026-02-30", "2026-02-30T10:00Z", "01/02/2026", "yesterday evening", "99999999999d"])(
    "refuses “%s”",
    (text) => {
      expect(() => read(text)).toThrow("--since must be an age, a day or a time");
    },
  );

  it("refuses 1h30, which may be an age or a time of day", () => {
    expect(() => read("1h30")).toThrow("Write 1h30m for an age, or 1:30 for a time of today");
  });
});
