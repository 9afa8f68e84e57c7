import { numberIn, separatorAdvice } from "../../forms/filled-in.ts";

const SECONDS_PER_UNIT: Readonly<Record<string, number>> = { s: 1, m: 60, min: 60, h: 3_600, d: 86_400 };

/** Seconds, typed as a number or with a unit, such as `10m` or `2 h`. Anything else stays text. */
export function typedSeconds(text: string): number | string {
  const [, amount = text, unit = "s"] = /^([\d.,]+) ?(s|min|m|h|d)$/.exec(text) ?? [];
  const number = numberIn(amount);
  return typeof number === "number"
    ? Math.round(number * (SECONDS_PER_UNIT[unit] ?? 1) * 1_000) / 1_000
    : text;
}

/** Milliseconds, typed as a number or with a unit, such as `500ms` or `1,5 s`. Anything else stays text. */
export function typedMilliseconds(text: string): number | string {
  const amount = text.replace(/ ?ms$/, "");
  // A user who types 1.000 means one second, and must not get a dead time of 1 ms.
  if (separatorAdvice(amount) !== undefined) return text;
  const number = numberIn(amount);
  if (typeof number === "number") return number;
  const seconds = typedSeconds(text);
  return typeof seconds === "number" ? Math.round(seconds * 1_000) : text;
}
