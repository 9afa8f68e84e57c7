import { numberIn } from "../../forms/filled-in.ts";

/** Like `numberIn`, and also accepts the decimal comma that many phones offer. `1,000` is ambiguous and stays text. */
export function typedNumber(text: string): number | string {
  return numberIn(/^\s*-?[1-9]\d{0,2},\d{3}\s*$/.test(text) ? text : text.replace(",", "."));
}

const SECONDS_PER_UNIT: Readonly<Record<string, number>> = { s: 1, m: 60, min: 60, h: 3_600, d: 86_400 };

/** Seconds, typed as a number or with a unit, such as `10m` or `2 h`. Anything else stays text. */
export function typedSeconds(text: string): number | string {
  const [, amount = text, unit = "s"] = /^([\d.,]+) ?(s|min|m|h|d)$/.exec(text) ?? [];
  const number = typedNumber(amount);
  return typeof number === "number"
    ? Math.round(number * (SECONDS_PER_UNIT[unit] ?? 1) * 1_000) / 1_000
    : text;
}
