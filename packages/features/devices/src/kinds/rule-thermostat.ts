// The device that stands for a thermostat rule.
import type { ThermostatRule } from "@pi-controller/device-model";
import type { DeviceSettings } from "../contract/index.ts";

const MAX_NAME_LENGTH = 63;

/** The first free name of `frost-thermostat`, `frost-thermostat-2`, and so on. */
export function ruleDeviceName(rule: string, isFree: (name: string) => boolean): string {
  for (let count = 1; ; count++) {
    const suffix = count === 1 ? "-thermostat" : `-thermostat-${count}`;
    const name = rule.slice(0, MAX_NAME_LENGTH - suffix.length) + suffix;
    if (isFree(name)) return name;
  }
}

/** @param room that of its output */
export function ruleDeviceSettings(
  { displayName, settings }: ThermostatRule,
  room: string | undefined,
): DeviceSettings {
  const given = Object.entries({ displayName, room, ...settings }).filter(([, value]) => value !== undefined);
  return { kind: "thermostat", ...Object.fromEntries(given) };
}
