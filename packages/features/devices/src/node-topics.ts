// In a node template, `{node}` in an MQTT topic stands for each node's name. These are pure functions.
import { type MqttAddress, mqttPresets } from "./contract/index.ts";

export const NODE = "{node}";

export const TOPIC_FIELDS = [
  ...mqttPresets,
  "baseTopic",
  "commandTopic",
  "positionTopic",
  "availabilityTopic",
] as const;

/** Otherwise `{node}-2` on the node `pi` would be the same as `{node}` on the node `pi-2`. */
export function differsByNode(topic: string): boolean {
  return /(^|[^a-z0-9-])\{node\}([^a-z0-9-]|$)/.test(topic);
}

/** The address on one node. */
export function withNodeName(address: MqttAddress, name: string): MqttAddress {
  return mapTopics(address, (topic) => topic.replaceAll(NODE, name));
}

/** The address for a template, from that on one node. */
export function withoutNodeName(address: MqttAddress, name: string): MqttAddress {
  return mapTopics(address, (topic) =>
    topic.replaceAll(/[a-z0-9-]+/g, (word) => (word === name ? NODE : word)),
  );
}

function mapTopics(address: MqttAddress, change: (topic: string) => string): MqttAddress {
  const changed = { ...address };
  for (const field of TOPIC_FIELDS) {
    const topic = address[field];
    if (topic !== undefined) changed[field] = change(topic);
  }
  return changed;
}
