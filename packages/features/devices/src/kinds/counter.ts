import type { Channel, Meter } from "@pi-controller/device-model";
import { standardUnit } from "@pi-controller/schema";
import { type DeviceSettings, settingDefaults } from "../contract/index.ts";
import { inputTerms } from "./inputs.ts";
import { clampDecimals, invalid, type Kind, pinOf } from "./kind.ts";

/** The units that Home Assistant's energy dashboard accepts. */
const METER_UNITS: Readonly<Record<Meter, readonly string[]>> = {
  energy: ["Wh", "kWh", "MWh"],
  gas: ["m³", "ft³", "L", "Wh", "kWh", "MWh"],
  water: ["L", "m³", "gal", "ft³"],
};

const RATE_UNITS = { second: "s", minute: "min", hour: "h" } as const;

export const counterKind: Kind = {
  plan(settings) {
    const { intervalSeconds = settingDefaults.intervalSeconds.counter, meter, unit = "" } = settings;
    if (meter !== undefined && !METER_UNITS[meter].includes(standardUnit(unit))) {
      throw invalid("unit", `must be one of ${METER_UNITS[meter].join(", ")} to meter ${meter}`);
    }
    return { settings, channels: counterChannels(settings), resource: pinOf(settings), intervalSeconds };
  },
  terms: (plan) => inputTerms("counter", plan),
};

function counterChannels(settings: DeviceSettings): Channel[] {
  const {
    ratePer = settingDefaults.ratePer,
    unit = "",
    unitsPerPulse = settingDefaults.unitsPerPulse,
  } = settings;
  const decimals = Number.isInteger(unitsPerPulse)
    ? 0
    : clampDecimals(Math.max(2, -Math.log10(unitsPerPulse)));
  return [
    { name: "count", type: "total", unit, decimals },
    { name: "rate", type: "gauge", unit: `${unit}/${RATE_UNITS[ratePer]}`, decimals: Math.max(1, decimals) },
  ];
}
