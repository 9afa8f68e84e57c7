// Loaded with a node's first MQTT device.
import { isDeepStrictEqual } from "node:util";
import { abortable } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import type { DeviceCatalog } from "../../catalog.ts";
import { invalid } from "../../kinds/kind.ts";
import { topicsOf, typicalCommandsOf } from "../../mqtt/dialects/index.ts";
import type { DevicesPorts } from "../../ports.ts";
import type { DeviceRecord } from "../../records.ts";
import { namesAtBridge } from "./bridge-names.ts";
import { MqttButton } from "./button.ts";
import type { ConnectionComponents, MqttConnection } from "./connection.ts";
import { MqttContact } from "./contact.ts";
import { MqttCover } from "./cover.ts";
import { MqttOutput } from "./output.ts";
import { MqttSensor } from "./sensor.ts";

type Components = Omit<ConnectionComponents, "broker" | "namesAtBridge"> &
  Pick<DevicesPorts, "broker" | "pins">;

/** @throws MeshError UNIMPLEMENTED without the port; the signal's reason; as `DevicePins.owner` */
export async function connect(
  components: Components,
  current: () => DeviceRecord,
  signal: AbortSignal,
): Promise<MqttConnection> {
  const { broker, pins } = components;
  const record = current();
  const { kind } = record.settings;
  if (broker === undefined) throw new MeshError("UNIMPLEMENTED", "This node has no MQTT");
  const survey = await abortable(broker("survey"), signal);
  const parts: ConnectionComponents = {
    ...components,
    broker: await abortable(broker("devices"), signal),
    namesAtBridge: (baseTopic) => namesAtBridge({ ...components, survey }, baseTopic),
  };
  if (kind === "sensor") return new MqttSensor(parts, record);
  if (kind === "contact") return new MqttContact(parts, record);
  if (kind === "button") return new MqttButton(parts, record);
  // The snapshots have to hear of a reboot before the device does, which halts itself.
  await abortable(components.snapshots.loaded(), signal);
  // Only then does the node know of the emergency stops that it has missed.
  const stops = await abortable(pins.owner().then(pins.outputs), signal);
  return kind === "cover" ? new MqttCover(parts, stops, current) : new MqttOutput(parts, stops, current);
}

/** @throws MeshError INVALID_ARGUMENT for one of the mesh's own topics; ALREADY_EXISTS if another device operates the same output */
export async function checkAddress(
  { broker, catalog }: Pick<DevicesPorts, "broker"> & { readonly catalog: Pick<DeviceCatalog, "all"> },
  { name, settings }: DeviceRecord,
): Promise<void> {
  const refusal = (await broker?.("devices"))?.refusalOf(topicsOf(settings));
  if (refusal !== undefined) throw invalid("mqtt", refusal);
  const [command] = typicalCommandsOf(settings);
  if (command === undefined) return;
  for (const { record: other } of [...catalog.all().values()].flat()) {
    if (other.name === name || other.settings.mqtt === undefined) continue;
    if (!isDeepStrictEqual(typicalCommandsOf(other.settings)[0], command)) continue;
    const message = `${command[0]} is used by the device ${other.name}`;
    throw new MeshError("ALREADY_EXISTS", message, { fields: [{ field: "mqtt", message }] });
  }
}
