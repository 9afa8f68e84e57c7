import { expect, it } from "vitest";
import { nextCheckMs, nextOpeningMs, openingAt } from "./window-times.ts";
import type { SignedWindow } from "./windows.ts";

const window: Omit<SignedWindow, "record"> = {
  days: ["sun"],
  at: "02:30",
  hours: 4,
  timeZone: "Europe/Berlin",
  restart: false,
  setAt: "2026-01-01T00:00:00Z",
};

it.each([
  ["later in the week", "2026-01-01T00:00Z", "2026-01-04T01:30Z"],
  ["a week later once it has opened", "2026-01-04T01:30Z", "2026-01-11T01:30Z"],
  ["although daylight saving time skips its time", "2026-03-28T00:00Z", "2026-03-29T01:30Z"],
  ["only once when its time occurs twice", "2026-10-25T00:30Z", "2026-11-01T01:30Z"],
])("a window opens %s", (_, after, expected) => {
  expect(nextOpeningMs(window, Date.parse(after))).toBe(Date.parse(expected));
});

it("a window's day is that of its own time zone", () => {
  const inAuckland = { ...window, timeZone: "Pacific/Auckland" };
  expect(nextOpeningMs(inAuckland, Date.parse("2026-01-01T00:00Z"))).toBe(Date.parse("2026-01-03T13:30Z"));
});

it("a window stays open past midnight, until its hours are over", () => {
  const late = { ...window, at: "23:00", timeZone: "UTC" };
  expect(openingAt(late, Date.parse("2026-01-05T02:59Z"))?.closesMs).toBe(Date.parse("2026-01-05T03:00Z"));
  expect(openingAt(late, Date.parse("2026-01-05T03:00Z"))).toBeUndefined();
});

it("a window that is set during its own hours waits for the next week", () => {
  expect(
    openingAt({ ...window, setAt: "2026-01-04T02:00:00Z" }, Date.parse("2026-01-04T02:01Z")),
  ).toBeUndefined();
});

it("the daily check is an hour before the window's time", () => {
  expect(nextCheckMs(window, Date.parse("2026-01-01T00:30Z"))).toBe(Date.parse("2026-01-02T00:30Z"));
});
