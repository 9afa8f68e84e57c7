import { expect, it } from "vitest";
import { sunTimes } from "./sun.ts";

const tromso = (date: string) => sunTimes(date, { latitude: 69.65, longitude: 18.96 }, "Europe/Oslo");

// The expected times are from Astronomy Engine 2.1.19.
it.each([
  [
    "Berlin on the day that clocks change",
    "2026-03-29",
    52.52,
    13.41,
    "Europe/Berlin",
    "2026-03-29T04:48:02Z",
    "2026-03-29T17:35:15Z",
  ],
  [
    "Sydney",
    "2026-12-21",
    -33.87,
    151.21,
    "Australia/Sydney",
    "2026-12-20T18:40:37Z",
    "2026-12-21T09:05:25Z",
  ],
  [
    "Los Angeles",
    "2026-11-01",
    34.05,
    -118.24,
    "America/Los_Angeles",
    "2026-11-01T14:12:43Z",
    "2026-11-02T00:59:54Z",
  ],
  [
    "Kiritimati",
    "2026-01-01",
    1.87,
    -157.43,
    "Pacific/Kiritimati",
    "2025-12-31T16:32:27Z",
    "2026-01-01T04:33:35Z",
  ],
  [
    "Pago Pago",
    "2026-01-01",
    -14.28,
    -170.7,
    "Pacific/Pago_Pago",
    "2026-01-01T16:57:56Z",
    "2026-01-02T05:55:10Z",
  ],
  [
    "Reykjavík, where it sets after midnight",
    "2026-06-21",
    64.15,
    -21.94,
    "Atlantic/Reykjavik",
    "2026-06-21T02:55:13Z",
    "2026-06-22T00:03:55Z",
  ],
  ["Tromsø", "2026-03-20", 69.65, 18.96, "Europe/Oslo", "2026-03-20T04:43:53Z", "2026-03-20T17:01:30Z"],
])("is right to 30 s in %s", (_, date, latitude, longitude, timeZone, sunrise, sunset) => {
  const { sunriseMs = 0, sunsetMs = 0 } = sunTimes(date, { latitude, longitude }, timeZone);
  expect(Math.abs(sunriseMs - Date.parse(sunrise))).toBeLessThan(30_000);
  expect(Math.abs(sunsetMs - Date.parse(sunset))).toBeLessThan(30_000);
});

it("tells midnight sun from polar night", () => {
  expect(tromso("2026-06-21")).toEqual({ stays: "up" });
  expect(tromso("2026-12-21")).toEqual({ stays: "down" });
});

it("alternates sunrise and sunset through a year in the Arctic", () => {
  const days = Array.from({ length: 365 }, (_, day) =>
    tromso(new Date(Date.UTC(2026, 0, 1 + day)).toISOString().slice(0, 10)),
  );
  const events = days.flatMap(({ sunriseMs, sunsetMs }) => [sunriseMs && "rise", sunsetMs && "set"]);
  expect(events.join("")).toMatch(/^(riseset)+$/);
});
