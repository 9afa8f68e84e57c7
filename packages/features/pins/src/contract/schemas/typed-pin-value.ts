import type { GpioValue } from "@pi-controller/hardware/schemas";
import { readChoice, readFraction, readNumber, yesOrNo } from "@pi-controller/schema";

const PWM = /^(?:(?<percent>[\d.,]+?) ?%)?,? ?(?:(?<hertz>[\d.,]+) ?Hz)?$/i;

/**
 * Parses a value as people type it: `high`, `off`, or for PWM `7.5%`, `50Hz`, or both with a comma.
 *
 * @returns undefined for other text
 */
export function pinValueOf(text: string): GpioValue | undefined {
  const isOn = yesOrNo(text);
  const level = isOn === undefined ? readChoice(text, ["high", "low"]) : isOn ? "high" : "low";
  if (level !== undefined) return { level };
  const { percent, hertz } = PWM.exec(text.trim())?.groups ?? {};
  const dutyCycle = percent === undefined ? undefined : readFraction(`${percent}%`);
  const frequencyHz = hertz === undefined ? undefined : readNumber(hertz);
  const given = [percent, hertz].filter((part) => part !== undefined).length;
  const value = {
    ...(dutyCycle !== undefined && { dutyCycle }),
    ...(frequencyHz !== undefined && { frequencyHz }),
  };
  return given > 0 && Object.keys(value).length === given ? value : undefined;
}
