import type { DeviceSettings } from "../contract/index.ts";
import type { DeviceRecord } from "../records.ts";

export const virtualSwitch = { kind: "switch", virtual: true } as const;
export const probe = { kind: "sensor", chip: "ds18b20", serial: "28-0316a279b1ff" } as const;
export const thermostat = {
  kind: "thermostat",
  sensor: "probe",
  output: "heater",
  target: 20,
  minOnSeconds: 0,
  minOffSeconds: 0,
} as const;
export const heating = { probe, heater: virtualSwitch, climate: thermostat } as const;
export const shutter = { kind: "cover", openGpio: 5, closeGpio: 6, travelSeconds: 10 } as const;
export const garageDoor = { kind: "cover", gpio: 12, contactGpio: 13, travelSeconds: 10 } as const;

export function recordOf(settings: DeviceSettings, others: Partial<DeviceRecord> = {}): DeviceRecord {
  return {
    id: "01JGFJJZ000000000000000001",
    name: "pump",
    revision: 1,
    settings,
    channels: [],
    resource: "",
    ...others,
  };
}
