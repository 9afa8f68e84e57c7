import { classesOf } from "@pi-controller/device-model";
import {
  type DeviceSettings,
  type DeviceUpdate,
  originOf,
  pinSettings,
  type SettingName,
  scriptSettings,
  settingsOfKind,
  settingsOfSource,
  settingsWithScript,
  sidesOf,
  wiringOfClass,
} from "./contract/index.ts";
import { PIN_SETTINGS } from "./kinds/outputs.ts";
import { settingsOnMqtt } from "./mqtt/address.ts";

/** Applies an update. When the kind changes, earlier settings that the new kind lacks are dropped. */
export function updatedSettings(current: DeviceSettings, update: DeviceUpdate): DeviceSettings {
  const { name: _name, node: _node, replace = false, unset = [], kind = current.kind, ...given } = update;
  const removed: readonly SettingName[] = [
    ...unset,
    // A dead time means nothing without its interlock.
    ...(unset.includes("interlock") ? (["deadTimeMs"] as const) : []),
    ...(unset.includes("heat") || unset.includes("cool") ? (["deadBand"] as const) : []),
    ...(given.pid === undefined ? [] : (["hysteresis"] as const)),
    ...(unset.includes("meter") ? (["maxPerHour"] as const) : []),
    ...(given.virtual === true ? PIN_SETTINGS : []),
    ...(given.mqtt === undefined
      ? []
      : settingsOfKind[kind].filter((name) => !settingsOnMqtt(kind).includes(name))),
    ...staleWiring(current, kind, unset),
    ...(kind === "sensor" ? ofOtherSource(current, update) : ofOtherConnection(current, kind, update)),
    // Another kind has other channels and classes.
    ...(kind === current.kind ? [] : (["channels", "show"] as const)),
    ...(classesOf(kind).some((each) => each === current.class) ? [] : (["class"] as const)),
  ];
  const isKept = (setting: SettingName) =>
    !replace && !removed.includes(setting) && settingsOfKind[kind].includes(setting);
  const kept = Object.entries(respelled(current, update)).filter(([setting]) =>
    isKept(setting as SettingName),
  );
  const changed = Object.entries(given).filter(([, value]) => value !== undefined);
  const settings = { ...Object.fromEntries([...kept, ...changed]), kind };
  return replace ? settings : { ...settings, ...keptPolarity(current, settings, unset) };
}

/** Spells a thermostat's only output as the update does: as `heat` or `cool`, or as `output` with `mode`. */
function respelled(current: DeviceSettings, update: DeviceUpdate): DeviceSettings {
  const [side, second] = sidesOf(current);
  if (side === undefined || second !== undefined) return current;
  const { cool: _cool, heat: _heat, mode: _mode, output, ...others } = current;
  if ((update.heat ?? update.cool) !== undefined) return { ...others, [side.mode]: side.output };
  return output === undefined && (update.output ?? update.mode) !== undefined
    ? { ...others, ...side }
    : current;
}

/** A new class must not invert a contact that rules already read, so the earlier wiring is spelled out. */
function keptPolarity(
  before: DeviceSettings,
  after: DeviceSettings,
  unset: readonly SettingName[],
): Pick<DeviceSettings, "activeLow" | "pull"> | undefined {
  const deciding = ["kind", "activeLow", "pull", "expander"] as const;
  if (deciding.some((name) => before[name] !== after[name] || unset.includes(name))) return undefined;
  const implied = wiringOfClass(before);
  if (wiringOfClass(after) === undefined) return implied;
  return implied === undefined && before.pull !== "down" ? { activeLow: true } : undefined;
}

/** Wiring that would take on another meaning: an expander's pin 3 must not become GPIO3, nor a sensor's address an expander's. */
function staleWiring(
  current: DeviceSettings,
  kind: DeviceSettings["kind"],
  unset: readonly SettingName[],
): readonly SettingName[] {
  if (current.expander === undefined) return kind === current.kind ? [] : ["bus", "address"];
  const staysOnExpander = settingsOfKind[kind].includes("expander") && !unset.includes("expander");
  return staysOnExpander ? [] : [...pinSettings, "bus", "address"];
}

/** The settings that a sensor loses when it gets its values from somewhere else. */
function ofOtherSource(
  current: DeviceSettings,
  { chip, formula, mqtt, source, unset = [] }: DeviceUpdate,
): SettingName[] {
  const before = originOf(current);
  const isDropped =
    chip !== undefined || unset.includes(before === "formula" || before === "mqtt" ? before : "source");
  const next = originOf({ formula, mqtt, source }) ?? (isDropped ? undefined : before);
  const lost = settingsOfKind.sensor.filter((name) => !settingsOfSource[next ?? "chip"].includes(name));
  // A command takes no time as its limit.
  if (next === "command" && before !== "command") lost.push("staleAfterSeconds");
  const changesChannels = (next === undefined) !== (before === undefined);
  return changesChannels ? [...lost, "channels", "calibration", "show"] : lost;
}

/** The settings that a switch, dimmer, contact or button loses when it gets a command, or gives one up. */
function ofOtherConnection(
  current: DeviceSettings,
  kind: DeviceSettings["kind"],
  { gpio, mqtt, source, unset = [], virtual }: DeviceUpdate,
): readonly SettingName[] {
  const ofScript = scriptSettings[kind];
  if (ofScript === undefined) return [];
  const isRewired = (gpio ?? mqtt) !== undefined || virtual === true || unset.includes("source");
  const hasScript = (source ?? (isRewired ? undefined : current.source)) === "command";
  return hasScript
    ? settingsOfKind[kind].filter((name) => !settingsWithScript(kind).includes(name))
    : ofScript;
}
