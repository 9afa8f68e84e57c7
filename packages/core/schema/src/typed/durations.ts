import { readNumber } from "./numbers.ts";

const UNITS: readonly (readonly [names: RegExp, ms: number])[] = [
  [/^(ms|milliseconds?)$/i, 1],
  [/^(s|sec(ond)?s?)$/i, 1_000],
  // Only in lower case, because `1M` may mean a month.
  [/^m$/, 60_000],
  [/^min(ute)?s?$/i, 60_000],
  [/^(h|h(ou)?rs?)$/i, 3_600_000],
  [/^(d|days?)$/i, 86_400_000],
  [/^(w|weeks?)$/i, 604_800_000],
];
const PART = /(\d+(?:[.,]\d+)?)\s*([a-z]+)\s*/gi;
const MAX_LENGTH = 100;

/** Parses `30s`, `1h30m`, `1,5 h` or `1 hour 30 min`. @returns milliseconds; undefined for any other text */
export function parseDuration(typed: string): number | undefined {
  const text = typed.trim();
  if (text === "" || text.length > MAX_LENGTH || text.replace(PART, "") !== "") return undefined;
  let totalMs = 0;
  for (const [, digits = "", unit = ""] of text.matchAll(PART)) {
    const count = readNumber(digits);
    const [, unitMs] = UNITS.find(([names]) => names.test(unit)) ?? [];
    if (count === undefined || unitMs === undefined) return undefined;
    totalMs += count * unitMs;
  }
  return Math.round(totalMs);
}
