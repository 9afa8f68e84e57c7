import { describe, expect, it } from "vitest";
import { pageOf, parseLog } from "./log-page.ts";

const at = (nanoseconds: number) => `2026-03-01T09:00:00.00000000${nanoseconds}Z`;
const linesAt = (...times: number[]) => times.map((time) => ({ time: at(time), text: String(time) }));

describe("a pod's log", () => {
  it("has UTC timestamps and no terminal escapes", () => {
    expect(
      parseLog("2026-03-01T10:00:00.5+01:00 \u001b[31mred\r\n2026-03-01T09:00:01Z \nno log yet"),
    ).toEqual([
      { time: "2026-03-01T09:00:00.500000000Z", text: "red" },
      { time: "2026-03-01T09:00:01.000000000Z", text: "" },
      { time: null, text: "no log yet" },
    ]);
    expect(parseLog("")).toEqual([]);
  });

  it("continues after the cursor, even if times are out of order", () => {
    expect(pageOf(linesAt(1, 4, 2, 3), at(2), true)).toEqual({
      items: linesAt(3),
      cursor: at(3),
      missed: false,
    });
    expect(pageOf(linesAt(1, 2), at(2), true)).toEqual({ items: [], cursor: at(2), missed: false });
  });

  it("reports a gap only if lines may have been cut off", () => {
    expect(pageOf(linesAt(5, 6), at(2), true)).toMatchObject({ items: linesAt(5, 6), missed: true });
    expect(pageOf(linesAt(5, 6), at(2), false).missed).toBe(false);
    expect(pageOf(linesAt(5, 6), undefined, true).missed).toBe(false);
  });
});
