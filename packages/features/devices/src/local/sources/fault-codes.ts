// The numbers that firmware sends when it has no reading. Each can also be real, as in a boiler, a kiln or a cryostat, but then
// the readings before it come close to it.
import type { Channel } from "@pi-controller/device-model";
import { standardUnit } from "@pi-controller/schema";
import type { DeviceSettings } from "../../contract/index.ts";

/** A value before calibration. */
interface Sample {
  readonly value: number;
  /** The channel's last accepted value. */
  readonly previous: number | undefined;
  /** The name of its field in the payload. */
  readonly field: string;
}

const CELSIUS_CODES: readonly number[] = [
  // A DS18B20 that is disconnected.
  -127,
  // Aqara, and the first generation of Shelly.
  -100, -99.5, 999,
  // The limits of 16 bits, in hundredths of a degree.
  -327.68, 327.67, 655.35,
];
/** A DS18B20 has just powered up, or has too little power. From any other thermometer, these may be an overheating. */
const DS18B20_CODES: readonly number[] = [85, 127.94];
/** The chip's names, or the id by which a Tasmota probe is read. */
const DS18B20_NAME = /ds18|dallas|^[\da-f]{12}\.temperature$/i;
/** Allows for rounding to one decimal, but is less than a DS18B20's step of 0.0625 °C. */
const ROUNDING_CELSIUS = 0.055;
const NEAR_CELSIUS = 10;

/** The Zigbee Cluster Library's "invalid" for integers of 16, 32 and 48 bits, with the usual divisors. */
const ZIGBEE_CODES: readonly number[] = [-0x8000, 0xffff, 0xffff_ffff, 0xffff_ffff_ffff].flatMap((code) =>
  [1, 10, 100, 1_000].map((divisor) => code / divisor),
);
/** 0xffff in hundredths, also rounded to one decimal. */
const PERCENT_CODES: readonly number[] = [655.35, 655.4, 655.3];
const NEAR_SHARE = 0.1;
const TEMPERATURE_NAME = /(^|[._])(temp(erature)?\d*_?[cf]?|t[cf])$/i;

/** Whether a value means "no probe". */
export function isFaultCode(settings: DeviceSettings, channel: Channel, sample: Sample): boolean {
  const { previous = Infinity, value } = sample;
  const toCelsius = celsiusConverterOf(settings, channel, sample.field);
  if (toCelsius !== undefined) {
    const isCode = celsiusCodesOf(settings, channel, sample.field).some(
      (code) => Math.abs(toCelsius(value) - code) < ROUNDING_CELSIUS,
    );
    return isCode && Math.abs(toCelsius(value) - toCelsius(previous)) > NEAR_CELSIUS;
  }
  const isCode =
    (channel.unit.startsWith("%") && PERCENT_CODES.includes(value)) ||
    (settings.mqtt?.zigbee2mqtt !== undefined && ZIGBEE_CODES.includes(value));
  return isCode && Math.abs(value - previous) > Math.abs(value) * NEAR_SHARE;
}

function celsiusCodesOf({ mqtt }: DeviceSettings, { unit }: Channel, field: string): readonly number[] {
  const isDs18b20 = [field, mqtt?.esphome, mqtt?.topic].some((name) => DS18B20_NAME.test(name ?? ""));
  // Without a unit, 85 may be a warm day in °F.
  return isDs18b20 && unit !== "" ? [...CELSIUS_CODES, ...DS18B20_CODES] : CELSIUS_CODES;
}

/** Converts what the probe has sent, so it leaves out a calibration's small corrections. Undefined for other quantities. */
function celsiusConverterOf(
  { calibration }: DeviceSettings,
  channel: Channel,
  field: string,
): ((value: number) => number) | undefined {
  const { scale = 1, unit: calibratedUnit = "" } = calibration?.[channel.name] ?? {};
  const unit = standardUnit(channel.unit || calibratedUnit) || unitImpliedBy(field);
  if (unit !== "°C" && unit !== "°F") return undefined;
  const convertsToFahrenheit = Math.abs(scale - 9 / 5) < 0.01;
  const convertsToCelsius = Math.abs(scale - 5 / 9) < 0.01;
  const isFahrenheit = convertsToCelsius || (unit === "°F" && !convertsToFahrenheit);
  // Such as the millidegrees of Linux.
  const factor = scale < 0.5 ? scale : 1;
  return (value) => (isFahrenheit ? (value * factor - 32) / 1.8 : value * factor);
}

function unitImpliedBy(field: string): string | undefined {
  if (!TEMPERATURE_NAME.test(field)) return undefined;
  return /f$/i.test(field) ? "°F" : "°C";
}
