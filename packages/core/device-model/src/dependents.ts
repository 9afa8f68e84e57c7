import type { DeviceInfo } from "./device.ts";
import { devicesInFormula } from "./formula-names.ts";
import { regulatedBy } from "./thermostat.ts";

type Dependent = Pick<DeviceInfo, "formula" | "name" | "thermostat">;

/** The formula sensors and thermostats that use a device, directly or through each other. */
export function dependentsOf<Device extends Dependent>(name: string, devices: readonly Device[]): Device[] {
  const affected = new Set([name]);
  for (const used of affected) {
    for (const device of devices) {
      const uses = [...devicesInFormula(device.formula), device.thermostat?.sensor, ...regulatedBy(device)];
      if (uses.includes(used)) affected.add(device.name);
    }
  }
  return devices.filter((device) => device.name !== name && affected.has(device.name));
}

/** The warning before a device is edited. @param names of its dependents */
export function editWarning(names: readonly string[]): string {
  return `These devices depend on it: ${names.join(", ")}. If its unit changes, they fail until they are saved again.`;
}
