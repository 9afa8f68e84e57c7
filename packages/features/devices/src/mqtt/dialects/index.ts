import type { BrokerTopics } from "@pi-controller/device-model";
import { type DeviceSettings, isOutput, mqttPresetOf } from "../../contract/index.ts";
import type { Dialect, Message } from "./dialect.ts";
import { esphome } from "./esphome.ts";
import { shelly } from "./shelly.ts";
import { tasmota } from "./tasmota.ts";
import { typed } from "./typed.ts";
import { zigbee2mqtt } from "./zigbee2mqtt.ts";

export function dialectOf(settings: DeviceSettings): Dialect {
  const { mqtt = {} } = settings;
  const dialect = { esphome, shelly, tasmota, topic: typed, zigbee2mqtt }[mqttPresetOf(mqtt)](settings, mqtt);
  if (mqtt.sleeps === true) return { ...dialect, availability: [] };
  return mqtt.availabilityTopic === undefined
    ? dialect
    : { ...dialect, availability: [mqtt.availabilityTopic] };
}

export function topicsOf(settings: DeviceSettings): BrokerTopics {
  const { availability, noticeTopics = [], queries, topics } = dialectOf(settings);
  const needed = [...availability, ...topics];
  return {
    read: [...new Set([...needed, ...noticeTopics])],
    optional: noticeTopics.filter((topic) => !needed.includes(topic)),
    written: [...queries, ...typicalCommandsOf(settings)].map(([topic]) => topic),
  };
}

/** The first is equal for two devices that operate the same relay or motor. An input has none. */
export function typicalCommandsOf(settings: DeviceSettings): readonly Message[] {
  const dialect = dialectOf(settings);
  if (settings.kind === "cover") return [...dialect.move(0), ...dialect.move(50)];
  return isOutput(settings.kind) ? dialect.set(0) : [];
}
