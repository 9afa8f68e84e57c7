import type { Channel } from "@pi-controller/device-model";
import { settingDefaults } from "../contract/index.ts";
import { clampDecimals, invalid, type Kind, NO_RESOURCE } from "./kind.ts";

export const numberKind: Kind = {
  plan(settings) {
    const defaults = settingDefaults.number;
    const { initial, max = defaults.max, min = defaults.min, step = defaults.step, unit = "" } = settings;
    if (min >= max) throw invalid("max", `must be more than min, ${min}`);
    if (step > max - min) throw invalid("step", "must be at most the distance from min to max");
    const decimals = clampDecimals(Math.max(decimalsOf(min), decimalsOf(step)));
    const channel = { name: "value", type: "gauge", unit, decimals, min, max, step } as const;
    if (initial !== undefined && !fits(channel, initial)) throw invalid("initial", expectedValue(channel));
    return { settings, channels: [channel], resource: NO_RESOURCE };
  },
};

/** The value of a number's channel that is closest to this one. */
export function nearestValue({ decimals, max = 0, min = 0, step = 1 }: Channel, value: number): number {
  const lastStep = Math.floor((max - min) / step + 1e-9);
  const steps = Math.min(lastStep, Math.max(0, Math.round((value - min) / step)));
  return Number((min + steps * step).toFixed(decimals));
}

export function fits(channel: Channel, value: number): boolean {
  return Math.abs(nearestValue(channel, value) - value) < 1e-7;
}

export function expectedValue({ max, min, step }: Channel): string {
  return `must be a number from ${min} to ${max}, in steps of ${step}`;
}

function decimalsOf(value: number): number {
  return String(value).split(".")[1]?.length ?? 0;
}
