import { describe, expect, it } from "vitest";
import { type CsvCell, csvDialect, csvText } from "./csv.ts";

function linesOf(row: readonly CsvCell[], locale?: string): string[] {
  return csvText(["first"], [row], csvDialect(locale, "Europe/Berlin")).split("\r\n");
}

describe("csvText", () => {
  it.each([
    [undefined, "2026-06-01T12:00:00Z,-20.657,,1234.5"],
    ["C.UTF-8", "2026-06-01T12:00:00Z,-20.657,,1234.5"],
    ["POSIX", "2026-06-01T12:00:00Z,-20.657,,1234.5"],
    ["en-US", "2026-06-01 14:00:00,-20.657,,1234.5"],
    ["ar-EG", "2026-06-01 14:00:00,-20.657,,1234.5"],
    ["de", "2026-06-01 14:00:00;-20,657;;1234,5"],
    ["de_AT.UTF-8@euro", "2026-06-01 14:00:00;-20,657;;1234,5"],
    ["de-CH", "2026-06-01 14:00:00;-20.657;;1234.5"],
  ])("writes times and numbers for the locale %s", (locale, line) => {
    expect(linesOf([new Date("2026-06-01T12:00:00Z"), -20.657, null, 1234.5], locale)[1]).toBe(line);
  });

  it("starts with a byte order mark, and names the zone of local times", () => {
    expect(linesOf([new Date(0)], "en")[0]).toBe('\uFEFF"first (Europe/Berlin)"');
  });

  it.each(["=1+1", "+1", "-1", "@sum", "\t=1", "1e5", "007", "1-2", "mar-1", "true"])(
    "marks %j as text",
    (name) => {
      expect(linesOf([name])[1]).toBe(`"'${name}"`);
    },
  );

  it.each(["okt-1", "März 2026", "wahr"])("marks %j as text only for German spreadsheets", (name) => {
    expect([linesOf([name], "de")[1], linesOf([name])[1]]).toEqual([`"'${name}"`, `"${name}"`]);
  });

  it("only quotes other text", () => {
    expect(linesOf(["marker-1", 'level (",=1)'])[1]).toBe('"marker-1","level ("",=1)"');
  });
});
