// How devices refer to each other.
import { devicesInFormula, type Renaming, renameInFormula, renameInText } from "@pi-controller/device-model";
import type { DeviceSettings } from "./contract/index.ts";

const THERMOSTAT_SETTINGS = ["sensor", "output", "heat", "cool"] as const;

/** Whether a formula, thermostat or display names a device. */
export function refersTo(settings: DeviceSettings, name: string): boolean {
  return renamedSettings(settings, { from: name, to: `${name}-renamed` }) !== undefined;
}

/** The settings of a formula, thermostat or display that a rename changes. Undefined if there are none. */
export function renamedSettings(
  settings: DeviceSettings,
  renaming: Renaming,
): Partial<DeviceSettings> | undefined {
  const { formula = "", text = "" } = settings;
  const named = THERMOSTAT_SETTINGS.filter((name) => settings[name] === renaming.from);
  const changed = {
    ...Object.fromEntries(named.map((name) => [name, renaming.to])),
    ...(devicesInFormula(formula).includes(renaming.from) && { formula: renameInFormula(formula, renaming) }),
    ...(renameInText(text, renaming) !== text && { text: renameInText(text, renaming) }),
  };
  return Object.keys(changed).length === 0 ? undefined : changed;
}
