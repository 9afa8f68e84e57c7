import type { GpioValue } from "@pi-controller/hardware/schemas";

const LEVELS: Readonly<Record<string, "high" | "low">> = {
  high: "high",
  on: "high",
  "1": "high",
  low: "low",
  off: "low",
  "0": "low",
};

/**
 * Parses a value as people type it: `high`, `off`, or for PWM `7.5%`, `50Hz`, or both with a comma.
 *
 * @returns undefined for other text
 */
export function pinValueOf(text: string): GpioValue | undefined {
  const level = LEVELS[text.toLowerCase()];
  if (level !== undefined) return { level };
  const found = /^(?:(?<percent>\d+(?:\.\d+)?)%)?,?(?:(?<hertz>\d+(?:\.\d+)?)Hz)?$/i.exec(text)?.groups;
  const { percent, hertz } = found ?? {};
  if (percent === undefined && hertz === undefined) return undefined;
  return {
    ...(percent === undefined ? {} : { dutyCycle: Number(percent) / 100 }),
    ...(hertz === undefined ? {} : { frequencyHz: Number(hertz) }),
  };
}
