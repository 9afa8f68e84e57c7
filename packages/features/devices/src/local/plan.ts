// Checks a device's settings, and works out its channels and the hardware that it occupies.
import {
  type Channel,
  type Meter,
  type SensorClaim,
  type SensorSource,
  type Sensors,
  sensorSourceSchema,
} from "@pi-controller/device-model";
import { hexByte } from "@pi-controller/hardware/schemas";
import { MeshError, problemText, standardUnit } from "@pi-controller/schema";
import { type DeviceSettings, type SettingName, settingDefaults, settingsOfKind } from "../contract/index.ts";
import type { DeviceRecord } from "../records.ts";

/** The units that Home Assistant's energy dashboard accepts. */
const METER_UNITS: Readonly<Record<Meter, readonly string[]>> = {
  energy: ["Wh", "kWh", "MWh"],
  gas: ["m³", "ft³", "L", "Wh", "kWh", "MWh"],
  water: ["L", "m³", "gal", "ft³"],
};

export type DevicePlan = Omit<DeviceRecord, "id" | "name" | "revision">;

const ONE_WIRE = "1-wire:";
const RATE_UNITS = { second: "s", minute: "min", hour: "h" } as const;

/** @throws MeshError INVALID_ARGUMENT that names the field */
export async function planDevice(
  settings: DeviceSettings,
  sensors: Pick<Sensors, "describe">,
): Promise<DevicePlan> {
  checkSettings(settings);
  const { gpio, intervalSeconds = settingDefaults.intervalSeconds.counter, kind } = settings;
  if (kind === "sensor") return planSensor(settings, sensors);
  if (gpio === undefined) throw invalid("gpio", `is required for a ${kind}`);
  return {
    settings,
    channels: channelsOf(kind, settings),
    resource: `GPIO${gpio}`,
    ...(kind === "counter" && { intervalSeconds }),
  };
}

/** @throws MeshError INVALID_ARGUMENT if there is no chip */
export function sourceOf(settings: DeviceSettings): SensorSource {
  const { chip } = settings;
  if (chip === undefined) throw invalid("chip", "is required for a sensor");
  const fields = Object.entries(settings).filter(([field]) => field in sensorSourceSchema.shape);
  return { ...Object.fromEntries(fields), chip };
}

/**
 * Finds conflicts among a node's devices, including those that reservations miss because a kernel driver has the pin.
 *
 * @throws MeshError ALREADY_EXISTS
 */
export function checkWiring(
  plan: DevicePlan,
  others: readonly Omit<DeviceRecord, "id" | "revision">[],
): void {
  const { gpio } = plan.settings;
  const isOneWire = ({ resource }: DevicePlan) => resource.startsWith(ONE_WIRE);
  for (const other of others) {
    const isSamePin =
      gpio !== undefined && gpio === other.settings.gpio && !(isOneWire(plan) && isOneWire(other));
    if (!isSamePin && other.resource !== plan.resource) continue;
    const message = `${isSamePin ? `GPIO${gpio}` : plan.resource} is used by the device ${other.name}`;
    throw new MeshError("ALREADY_EXISTS", message, { fields: [{ field: fieldOf(plan.resource), message }] });
  }
}

/** The setting that chooses this resource. */
export function fieldOf(resource: string): SettingName {
  if (resource.startsWith("i2c")) return "address";
  if (resource.startsWith("spi")) return "chipSelect";
  return resource.startsWith(ONE_WIRE) ? "serial" : "gpio";
}

function checkSettings(settings: DeviceSettings): void {
  const { afterRestart = "off", kind, maxOnSeconds, pulseMs } = settings;
  for (const [field, value] of Object.entries(settings)) {
    if (value !== undefined && !settingsOfKind[kind].includes(field as SettingName)) {
      throw invalid(field, `does not apply to a ${kind}`);
    }
  }
  if (pulseMs !== undefined && afterRestart !== "off") {
    throw invalid("afterRestart", "must be off for a momentary switch");
  }
  if (pulseMs !== undefined && maxOnSeconds !== undefined) {
    throw invalid("maxOnSeconds", "does not apply to a momentary switch");
  }
  if (settings.deadTimeMs !== undefined && settings.interlock === undefined) {
    throw invalid("deadTimeMs", "applies only to an output with an interlock");
  }
  const { meter, unit = "" } = settings;
  if (meter !== undefined && !METER_UNITS[meter].includes(standardUnit(unit))) {
    throw invalid("unit", `must be one of ${METER_UNITS[meter].join(", ")} to meter ${meter}`);
  }
  const {
    minPulseMicroseconds = settingDefaults.minPulseMicroseconds,
    maxPulseMicroseconds = settingDefaults.maxPulseMicroseconds,
  } = settings;
  if (minPulseMicroseconds >= maxPulseMicroseconds) {
    throw invalid("maxPulseMicroseconds", `must be more than minPulseMicroseconds, ${minPulseMicroseconds}`);
  }
}

function channelsOf(kind: Exclude<DeviceSettings["kind"], "sensor">, settings: DeviceSettings): Channel[] {
  const binary = { type: "binary", unit: "", decimals: 0 } as const;
  const ranged = { type: "gauge", decimals: 0, min: 0 } as const;
  switch (kind) {
    case "switch":
      return [{ name: "on", ...binary, min: 0, max: 1 }];
    case "dimmer":
      return [{ name: "level", ...ranged, unit: "%", max: 100 }];
    case "servo":
      return [{ name: "angle", ...ranged, unit: "°", max: settings.maxAngle ?? settingDefaults.maxAngle }];
    case "contact":
      return [{ name: "closed", ...binary }];
    case "button":
      return [{ name: "pressed", ...binary }];
    case "counter":
      return counterChannels(settings);
  }
}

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

async function planSensor(settings: DeviceSettings, sensors: Pick<Sensors, "describe">): Promise<DevicePlan> {
  const { channels, claim, minIntervalSeconds, source } = await sensors.describe(sourceOf(settings));
  const { calibration = {} } = settings;
  const { intervalSeconds = Math.max(settingDefaults.intervalSeconds.sensor, minIntervalSeconds) } = settings;
  if (intervalSeconds < minIntervalSeconds) {
    throw invalid("intervalSeconds", `must be at least ${minIntervalSeconds} for a ${source.chip}`);
  }
  const names = channels.map(({ name }) => name);
  const stray = Object.keys(calibration).find((name) => !names.includes(name));
  if (stray !== undefined) {
    throw invalid(
      `calibration.${stray}`,
      `is not a channel of a ${source.chip}, which has ${names.join(", ")}`,
    );
  }
  const calibrated = channels.map((channel): Channel => {
    const { offset = 0, scale = 1, unit = channel.unit } = calibration[channel.name] ?? {};
    const shift = Math.round(Math.log10(Math.abs(scale)));
    const decimals = clampDecimals(channel.decimals - shift);
    if (channel.min === undefined || channel.max === undefined) return { ...channel, unit, decimals };
    const ends = [channel.min, channel.max].map((end) => Number((end * scale + offset).toPrecision(12)));
    return { ...channel, unit, decimals, min: Math.min(...ends), max: Math.max(...ends) };
  });
  return { settings, channels: calibrated, intervalSeconds, resource: resourceOf(claim) };
}

function resourceOf(claim: SensorClaim): string {
  switch (claim.type) {
    case "i2c":
      return `i2c-${claim.bus}:${hexByte(claim.address)}`;
    case "spi":
      return `spi-${claim.bus}.${claim.chipSelect}`;
    case "gpio":
      return `GPIO${claim.gpio}`;
    case "1-wire":
      return `${ONE_WIRE}${claim.serial}`;
  }
}

function clampDecimals(decimals: number): number {
  return Math.min(6, Math.max(0, Math.ceil(decimals)));
}

function invalid(field: string, message: string): MeshError {
  const fields = [{ field, message }];
  return new MeshError("INVALID_ARGUMENT", `Invalid device: ${problemText(fields)}`, { fields });
}
