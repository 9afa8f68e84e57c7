import { type DeviceKind, type SensorSource, sensorSourceSchema } from "@pi-controller/device-model";
import { type DeviceSettings, type SettingName, settingsOfKind } from "@pi-controller/devices/contract";
import { readGpio, standardUnit } from "@pi-controller/schema";
import { numberIn } from "../../forms/filled-in.ts";
import { typedMilliseconds, typedSeconds } from "../../forms/typed-duration.ts";

/** Settings as they are typed. A missing or empty one is left to its default. */
export type Values = { readonly [Name in SettingName]?: string | undefined };

const TEXT_SETTINGS: readonly SettingName[] = [
  "displayName",
  "room",
  "chip",
  "expander",
  "serial",
  "unit",
  "meter",
  "afterRestart",
  "interlock",
  "pull",
  "ratePer",
];

export function valuesOf({ kind: _kind, calibration: _calibration, ...settings }: DeviceSettings): Values {
  return Object.fromEntries(Object.entries(settings).map(([name, value]) => [name, String(value)]));
}

/** The change to a sensor's chip and location. It clears the settings of the previous chip. */
export function onChip(source: SensorSource): Values {
  return Object.fromEntries(
    sensorSourceSchema.keyof().options.map((name) => [name, source[name]?.toString()]),
  );
}

/** The settings that apply to the kind, not validated yet: text that should be a number stays text. */
export function settingsOf(kind: DeviceKind, values: Values): Readonly<Record<string, unknown>> {
  const entries = settingsOfKind[kind].flatMap((name) => {
    const text = values[name]?.trim() ?? "";
    // Its field is hidden without an interlock.
    if (name === "deadTimeMs" && !values.interlock?.trim()) return [];
    // These may be left over from a sensor.
    if ((name === "bus" || name === "address") && kind !== "sensor" && !values.expander) return [];
    return text === "" ? [] : [[name, parsed(name, text)] as const];
  });
  return { ...Object.fromEntries(entries), kind };
}

function parsed(name: SettingName, text: string): unknown {
  if (name === "activeLow") return text === "true";
  if (name === "gpio") return readGpio(text) ?? text;
  if (name === "unit") return standardUnit(text);
  if (name === "maxOnSeconds" || name === "intervalSeconds") return typedSeconds(text);
  if (name.endsWith("Ms")) return typedMilliseconds(text);
  return TEXT_SETTINGS.includes(name) ? text : numberIn(text);
}
