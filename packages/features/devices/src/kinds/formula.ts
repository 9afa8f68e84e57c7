import { type DeviceInfo, devicesInFormula } from "@pi-controller/device-model";
import {
  checkFormula,
  FormulaError,
  isRunningTotal,
  isYesOrNo,
  parseFormula,
} from "@pi-controller/device-model/formula";
import { standardUnit } from "@pi-controller/schema";
import type { DeviceSettings } from "../contract/index.ts";
import { invalid, type Surroundings } from "./kind.ts";
import { DEFAULT_CHANNEL } from "./source-channels.ts";

/**
 * Checks a sensor's formula.
 *
 * @returns the settings that define its channel, which is binary for a comparison, a total for a running total, and by default has the unit of the result
 * @throws MeshError INVALID_ARGUMENT that names the field
 */
export function withFormulaChannel(settings: DeviceSettings, surroundings: Surroundings): DeviceSettings {
  const { channels = {}, formula = "" } = settings;
  const [[name, channel] = [DEFAULT_CHANNEL, {}], second] = Object.entries(channels);
  if (second !== undefined) throw invalid("channels", "must be one channel, since a formula has one value");
  const unit = surroundings.ignoresInputs ? "" : resultUnitOf(formula, surroundings);
  const type = typeOf(formula);
  if (type === "binary") return { ...settings, channels: { [name]: { type, ...channel } } };
  const typed = type === undefined ? settings : { ...settings, channels: { [name]: { type, ...channel } } };
  if (unit === "" || channel.type === "binary" || settings.class !== undefined) return typed;
  const ownUnit = channel.unit ?? settings.unit;
  if (ownUnit === undefined) return { ...typed, unit };
  const isOutdated = surroundings.formerUnits?.includes(standardUnit(ownUnit)) === true;
  if (isOutdated && standardUnit(ownUnit) !== standardUnit(unit))
    throw invalid("unit", `is ${ownUnit}, but the formula now gives ${unit}; change one of them`);
  return typed;
}

/** Empty if it cannot be told, or must not be inherited. @throws MeshError INVALID_ARGUMENT for a mistake in the formula */
function resultUnitOf(formula: string, { devices, formerUnits = [], self }: Surroundings): string {
  const known = new Map(devices().map((device) => [device.name, device]));
  const checked = checkFormula(formula, (name) => known.get(name), { self: self.name });
  if (checked instanceof FormulaError) {
    const hasUnknown = devicesInFormula(formula).some((name) => name !== self.name && !known.has(name));
    throw invalid("formula", checked.message, hasUnknown ? "UNKNOWN_NAME" : undefined);
  }
  return formerUnits.length === 0 && omitsUnit(known.get(self.name), known) ? "" : checked.unit;
}

/** A stored sensor may have inherited no unit. Gaining one in an unrelated edit would suspend its rules. */
function omitsUnit(sensor: DeviceInfo | undefined, known: ReadonlyMap<string, DeviceInfo>): boolean {
  if (sensor?.formula === undefined || sensor.channels[0]?.unit !== "") return false;
  const checked = checkFormula(sensor.formula, (name) => known.get(name));
  return !(checked instanceof FormulaError) && checked.unit !== "";
}

function typeOf(formula: string): "binary" | "total" | undefined {
  try {
    const expression = parseFormula(formula);
    if (isYesOrNo(expression)) return "binary";
    return isRunningTotal(expression) ? "total" : undefined;
  } catch (error) {
    throw error instanceof FormulaError ? invalid("formula", error.message) : error;
  }
}
