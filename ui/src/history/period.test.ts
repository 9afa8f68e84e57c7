import { describe, expect, it } from "vitest";
import { lastNight, queryOf, shifted, spanOf, type View, viewOf, zoomed } from "./period.ts";
import { segmentsOf } from "./segments.ts";
import { periodText, stepText } from "./time-texts.ts";

/** A Monday morning in Berlin, the day after the clocks went back. */
const calendar = { timeZone: "Europe/Berlin", nowMs: Date.parse("2026-10-26T09:00:00Z") };
const hoursOf = (view: View) => (spanOf(view, calendar).toMs - spanOf(view, calendar).fromMs) / 3_600_000;

describe("a period", () => {
  it.each<[View, string, number]>([
    [{ range: "day" }, "yesterday", 25],
    [{ range: "hour" }, "today 08:00 to 09:00", 1],
    [{ range: "week" }, "19 Oct 2026 to yesterday", 169],
    [{ range: "month", date: "2026-03-31" }, "February 2026", 28 * 24],
    [{ range: "year" }, "2025", 365 * 24],
  ])("before %j is %s", (view, text, hours) => {
    const previous = shifted(view, -1, calendar);
    expect([periodText(previous, calendar), hoursOf(previous)]).toEqual([text, hours]);
  });

  it("can be last night", () => {
    expect(periodText(lastNight(calendar), calendar)).toBe("yesterday 18:00 to today 09:00");
  });

  it("does not zoom out into the future", () => {
    expect(periodText(zoomed({ range: "hour" }, 2, calendar), calendar)).toBe("today 08:00 to 10:00");
  });

  it("survives the URL", () => {
    const view = lastNight(calendar);
    const given = Object.entries(queryOf(view)).map(([name, value]) => [name, value ?? ""]);
    expect(viewOf(new URLSearchParams(given))).toEqual(view);
  });

  it.each(["range=toString", "date=2026-13-45", "from=2026-02-01&to=2026-01-01", "from=x&to=y"])(
    "ignores %s",
    (text) => {
      expect(viewOf(new URLSearchParams(text))).toEqual({ range: "day" });
    },
  );
});

it("names the time of an extreme only as exactly as it is known", () => {
  const texts = [300, 3_600, 86_400].map((seconds) =>
    stepText(Date.parse("2026-10-26T03:00Z"), seconds, calendar),
  );
  expect(texts).toEqual(["today at 04:00", "today, 04:00 to 05:00", "today"]);
});

it("leaves a gap in a timeline while the node was off", () => {
  const change = (at: number, until: number, values: Record<string, number>) => {
    return {
      at: new Date(at).toISOString(),
      until: new Date(until).toISOString(),
      status: "ok",
      text: "",
      values,
    };
  };
  const changes = [change(30, 99, { on: 0 }), change(20, 30, {}), change(0, 20, { on: 1 })];
  expect(segmentsOf(changes, "on", { fromMs: 10, toMs: 40 })).toEqual([
    { value: 1, fromMs: 10, toMs: 20 },
    { value: 0, fromMs: 30, toMs: 40 },
  ]);
});
