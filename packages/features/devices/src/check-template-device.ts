import { timerRefusalOf } from "@pi-controller/device-model";
import { parseInput } from "@pi-controller/schema";
import {
  type DeviceSettings,
  deviceSettingsSchema,
  isOutput,
  type MqttAddress,
  mqttPresets,
  sidesOf,
} from "./contract/index.ts";
import { invalid } from "./kinds/kind.ts";
import { failsSafe } from "./kinds/unattended.ts";
import { lacksTimer } from "./mqtt/address.ts";
import { differsByNode, NODE, withNodeName } from "./node-topics.ts";

type Entry = DeviceSettings & { readonly name: string };

/** As long as the longest name that a template puts in front of its entries. */
const LONGEST_NAME = "n".repeat(32);

/** @throws MeshError INVALID_ARGUMENT for a setting that only one node can have */
export function checkTemplateDevice(settings: Entry, entries: readonly Entry[]): void {
  if (settings.mqtt !== undefined) checkTopics(settings, settings.mqtt);
  // A node does not check this for an output that waits for its blocks, which it creates like a restored one.
  const isRegulated = entries.flatMap(sidesOf).some(({ output }) => output === settings.name);
  if (lacksTimer(settings) && failsSafe(settings, { isRegulated }))
    throw invalid("mqtt.timer", timerRefusalOf(settings.name));
  const foreign = (["output", "heat", "cool"] as const).find(
    (field) => settings[field] !== undefined && !entries.some(({ name }) => name === settings[field]),
  );
  if (foreign !== undefined) throw invalid(foreign, "must be a device of the template");
}

/** All nodes may read one input, but each has to drive an output of its own. */
function checkTopics({ kind }: DeviceSettings, address: MqttAddress): void {
  parseInput(deviceSettingsSchema, { kind, mqtt: withNodeName(address, LONGEST_NAME) }, "device");
  if (!isOutput(kind) && kind !== "cover") return;
  for (const field of [...mqttPresets, "commandTopic", "positionTopic"] as const) {
    const topic = address[field];
    if (topic !== undefined && !differsByNode(topic))
      throw invalid(
        `mqtt.${field}`,
        `must have the node's name, set off by / or _ as in ${NODE}_plug, or several nodes could operate one ${kind}`,
      );
  }
}
