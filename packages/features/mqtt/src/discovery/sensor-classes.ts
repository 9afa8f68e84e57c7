import type { Channel, DeviceInfo } from "@pi-controller/device-model";

/** Home Assistant drops an entity whose unit does not fit its class, so these are its exact spellings. */
const GAUGE_UNITS = {
  temperature: ["°C", "°F", "K"],
  pressure: ["Pa", "hPa", "kPa", "bar", "mbar", "psi"],
  illuminance: ["lx"],
  voltage: ["V", "mV"],
  current: ["A", "mA"],
  power: ["W", "mW", "kW"],
  frequency: ["Hz", "kHz"],
  distance: ["mm", "cm", "m"],
  volume_flow_rate: ["L/s", "L/min", "L/h", "m³/h", "gal/min"],
  precipitation_intensity: ["mm/h"],
} as const;

const TOTAL_UNITS = {
  energy: ["Wh", "kWh", "MWh"],
  water: ["L", "gal", "m³", "ft³"],
  volume: ["mL"],
} as const;

/** The energy dashboard needs to know whether these are water or gas, and only the device's name can tell. */
const GAS_UNITS: readonly string[] = ["m³", "ft³"];
const GAS_NAME = /\bgas/i;

/** Returns Home Assistant's device class for a channel, or undefined if none fits its unit. */
export function sensorClass(
  { name, type, unit }: Pick<Channel, "name" | "type" | "unit">,
  device: Pick<DeviceInfo, "displayName" | "name">,
): string | undefined {
  if (type === "total" && GAS_UNITS.includes(unit) && GAS_NAME.test(`${device.name} ${device.displayName}`))
    return "gas";
  if (name === "humidity" && unit === "%") return "humidity";
  const units: Readonly<Record<string, readonly string[]>> = type === "total" ? TOTAL_UNITS : GAUGE_UNITS;
  return Object.keys(units).find((deviceClass) => units[deviceClass]?.includes(unit));
}
