import { describe, expect, it } from "vitest";
import { instantOf, isTimeZone, zonedTimeText } from "./time-zone.ts";

describe("isTimeZone", () => {
  it.each(["", "BST", "+01:00", "Berlin", "Etc/Unknown"])("refuses %j", (typed) => {
    expect(isTimeZone(typed)).toBe(false);
  });
});

describe("instantOf", () => {
  it.each([
    ["an ordinary midnight", "Asia/Kathmandu", "2026-06-01", "2026-05-31T18:15"],
    ["the midnight after a change", "Europe/Berlin", "2026-03-30", "2026-03-29T22:00"],
    ["the end of a skipped midnight", "America/Santiago", "2026-09-06", "2026-09-06T04:00"],
    ["the first of two midnights", "America/Havana", "2026-11-01", "2026-11-01T04:00"],
  ])("finds %s", (_, zone, date, instant) => {
    expect(instantOf(Date.parse(date), zone)).toBe(Date.parse(`${instant}Z`));
  });
});

describe("zonedTimeText", () => {
  it.each([
    ["Europe/Berlin", "2026-07-02 01:30 Europe/Berlin"],
    ["America/St_Johns", "2026-07-01 21:00 America/St_Johns"],
    [undefined, "2026-07-01 23:30 UTC"],
    ["Europe/Atlantis", "2026-07-01 23:30 UTC"],
  ])("writes a time in %s as %s", (zone, text) => {
    expect(zonedTimeText("2026-07-01T23:30:59.000Z", zone)).toBe(text);
  });
});
