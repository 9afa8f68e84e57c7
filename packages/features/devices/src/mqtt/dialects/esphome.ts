// Follows ESPHome's components/mqtt, and light_json_schema.cpp.
import { attentionValueOf } from "@pi-controller/device-model";
import type { DeviceSettings, MqttAddress } from "../../contract/index.ts";
import { coverWord, type Dialect, fromPercent, onOff, toPercent } from "./dialect.ts";

const FULL_BRIGHTNESS = 255;
/** A running motor confirms the command. */
const VALVE_STATES: ReadonlyMap<unknown, string> = new Map([
  ["open", "ON"],
  ["opening", "ON"],
  ["closed", "OFF"],
  ["closing", "OFF"],
]);

export function esphome(
  settings: DeviceSettings,
  { esphome: entity = "", field = "value" }: MqttAddress,
): Dialect {
  const { kind } = settings;
  const levels = entity.split("/");
  const isValve = levels.at(-2) === "valve";
  const position = `${entity}/position/state`;
  return {
    topics: [`${entity}/state`, ...(kind === "cover" ? [position] : [])],
    availability: [`${levels.slice(0, -2).join("/")}/status`],
    queries: [],
    isInverted: attentionValueOf(settings) === 0,
    read(topic, fields) {
      if (topic === position) return { percent: toPercent(fields["value"]) };
      if (isValve)
        return { state: VALVE_STATES.get(fields["value"]), isClosing: fields["value"] === "closing" };
      const state = fields[field] ?? fields["state"] ?? fields["event_type"];
      return { fields, state, percent: toPercent(fields["brightness"], FULL_BRIGHTNESS) };
    },
    set(value) {
      if (isValve) return [[`${entity}/command`, value > 0 ? "OPEN" : "CLOSE"]];
      const state = onOff(value);
      const brightness = kind === "dimmer" && value > 0 ? fromPercent(value, FULL_BRIGHTNESS) : undefined;
      return [
        [`${entity}/command`, levels.at(-2) === "light" ? JSON.stringify({ state, brightness }) : state],
      ];
    },
    move(order) {
      const word = coverWord(order)?.toUpperCase();
      return [
        word === undefined ? [`${entity}/position/command`, String(order)] : [`${entity}/command`, word],
      ];
    },
  };
}
