import type { Channel } from "@pi-controller/device-model";

/** Absorbs the rounding errors of decimal steps. */
const TOLERANCE = 1e-6;

/**
 * The next value of a number, or target of a thermostat. A value between two steps goes to the nearer one in that direction.
 *
 * @returns undefined at the end of the channel's range
 */
export function nextValue(channel: Channel, value: number, direction: 1 | -1): number | undefined {
  const { decimals, max = Infinity, min = -Infinity, unit } = channel;
  // A number's steps count from its minimum. A thermostat takes any target, and gets round ones.
  const { step = unit === "°C" ? 0.5 : 1 } = channel;
  const origin = channel.step === undefined ? 0 : min;
  const steps = Math.floor((direction * (value - origin)) / step + TOLERANCE) + 1;
  const next = Number((origin + direction * steps * step).toFixed(decimals));
  const limited = channel.step === undefined ? Math.min(max, Math.max(min, next)) : next;
  return limited >= min && limited <= max && direction * (limited - value) > 0 ? limited : undefined;
}
