// The settings that a device on MQTT takes. The page and pictl load this file too.
import type { DeviceKind } from "@pi-controller/device-model";
import {
  type DeviceSettings,
  isOutput,
  type MqttAddress,
  type MqttPreset,
  mqttPresetOf,
  type SettingName,
  settingDefaults,
  settingsOfKind,
  settingsOfSource,
} from "../contract/index.ts";

export type AddressField = keyof MqttAddress;
type ByKind<Item> = Readonly<Partial<Record<DeviceKind, readonly Item[]>>>;

const COMMON = [
  "kind",
  "displayName",
  "room",
  "icon",
  "show",
  "channels",
  "class",
  "confirm",
  "mqtt",
] as const;
const LIMITS = [
  "afterRestart",
  "unattendedSeconds",
  "maxOnSeconds",
  "afterMaxOn",
  "interlock",
  "deadTimeMs",
] as const;
const OWN_SETTINGS: ByKind<SettingName> = {
  switch: [...LIMITS, "pulseMs"],
  dimmer: LIMITS,
  sensor: settingsOfSource.mqtt,
  cover: ["travelSeconds", "invertPosition"],
};

const INPUT_FIELDS: ByKind<AddressField> = {
  sensor: ["field", "sleeps"],
  contact: ["field", "stateOn", "stateOff", "sleeps"],
  button: ["field", "short", "long", "double", "sleeps"],
};
const COMMANDED = ["field", "commandTopic", "payloadOn", "payloadOff", "stateOn", "stateOff"] as const;
const TYPED_OUTPUT_FIELDS: ByKind<AddressField> = {
  switch: COMMANDED,
  dimmer: [...COMMANDED, "maxLevel"],
  cover: [...COMMANDED, "payloadStop", "positionTopic"],
};

/** A Zigbee sensor on a battery reports a steady value about once an hour. */
const ZIGBEE_STALE_AFTER_SECONDS = 2 * 3_600;

export const presetNames: Readonly<Record<MqttPreset, string>> = {
  zigbee2mqtt: "Zigbee2MQTT",
  tasmota: "Tasmota",
  shelly: "Shelly",
  esphome: "ESPHome",
  topic: "MQTT",
};

export function settingsOnMqtt(kind: DeviceKind): readonly SettingName[] {
  return [...new Set([...COMMON, ...(OWN_SETTINGS[kind] ?? [])])].filter((name) =>
    settingsOfKind[kind].includes(name),
  );
}

/** The fields of `mqtt` that apply, beginning with the preset's own. */
export function addressFieldsOf(kind: DeviceKind, preset: MqttPreset): readonly AddressField[] {
  const fields: AddressField[] = [preset, ...(INPUT_FIELDS[kind] ?? []), "availabilityTopic"];
  if (isOutput(kind)) fields.push("timer");
  if (preset === "topic") return [...fields, ...(TYPED_OUTPUT_FIELDS[kind] ?? [])];
  if (preset === "esphome") return fields;
  if (kind !== "sensor" || preset === "shelly") fields.push("part");
  if (isOutput(kind) && preset === "tasmota") fields.push("stateOn", "stateOff");
  return preset === "zigbee2mqtt" ? [...fields, "baseTopic"] : fields;
}

export function defaultStaleSeconds({ zigbee2mqtt }: Pick<MqttAddress, "zigbee2mqtt">): number {
  return zigbee2mqtt === undefined ? settingDefaults.staleAfterSeconds : ZIGBEE_STALE_AFTER_SECONDS;
}

/** Zigbee's timer has to be asked for, because some plugs ignore it, and others toggle when it ends. */
export function usesTimer({ shelly, tasmota, timer }: MqttAddress): boolean {
  return timer ?? (tasmota ?? shelly) !== undefined;
}

/** Whether it is an output that nothing switches off without its node, and whose owner has not accepted that. */
export function lacksTimer({ kind, mqtt, unattendedSeconds }: DeviceSettings): boolean {
  if (mqtt === undefined || !isOutput(kind) || usesTimer(mqtt)) return false;
  return mqtt.timer !== false && unattendedSeconds !== "forever";
}

/** Begins the problem of an output that is in reach, but has not confirmed an "off". */
export const NOT_SWITCHED_OFF = "It did not switch off";
/** Begins the problem of an output without a timer that went out of reach while it was on. */
export const LEFT_ON = "It may be on, and cannot be switched off";

export const NO_TIMER = "It has no timer of its own, so it stays on if its node or the broker fails";

/** Undefined unless it is an output that nothing switches off once its node has died. */
export function timerWarningOf({ kind, mqtt }: Pick<DeviceSettings, "kind" | "mqtt">): string | undefined {
  return mqtt !== undefined && isOutput(kind) && !usesTimer(mqtt) ? `${NO_TIMER}.` : undefined;
}

/** Such as `Tasmota: boiler (2)`. */
export function describeAddress(address: MqttAddress): string {
  const preset = mqttPresetOf(address);
  const detail = address.part ?? address.field;
  return `${presetNames[preset]}: ${address[preset]}${detail === undefined ? "" : ` (${detail})`}`;
}
