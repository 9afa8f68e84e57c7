// Loaded with a node's first MQTT device.
import { isDeepStrictEqual } from "node:util";
import { abortable } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import type { DeviceCatalog } from "../../catalog.ts";
import type { DeviceSettings } from "../../contract/index.ts";
import { invalid } from "../../kinds/kind.ts";
import { hasRestartPolicy } from "../../kinds/unattended.ts";
import { topicsOf, typicalCommandsOf } from "../../mqtt/dialects/index.ts";
import { type DevicesContext, type DevicesPorts } from "../../ports.ts";
import type { DeviceRecord } from "../../records.ts";
import { namesAtBridge } from "./bridge-names.ts";
import { MqttButton } from "./button.ts";
import type { ConnectionComponents, MqttConnection } from "./connection.ts";
import { MqttContact } from "./contact.ts";
import { MqttCover } from "./cover.ts";
import { MqttOutput } from "./output.ts";
import { MqttSensor } from "./sensor.ts";

type Components = Omit<ConnectionComponents, "broker" | "isLookedAfter" | "namesAtBridge"> &
  Pick<DevicesPorts, "broker" | "pins"> & { readonly catalog: Pick<DeviceCatalog, "all"> };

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
    isLookedAfter(part) {
      const { mqtt } = current().settings;
      const relay = deviceAt(components.catalog, { kind: "switch", mqtt: { ...mqtt, part } });
      return relay !== undefined && hasRestartPolicy(relay.settings);
    },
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
  {
    broker,
    catalog,
    names,
  }: Pick<DevicesPorts, "broker"> &
    Pick<DevicesContext, "names"> & { readonly catalog: Pick<DeviceCatalog, "all"> },
  { name, settings }: DeviceRecord,
): Promise<void> {
  const refusal = (await broker?.("devices"))?.refusalOf(topicsOf(settings));
  if (refusal !== undefined) throw invalid("mqtt", refusal);
  const other = deviceAt(catalog, settings, name);
  if (other === undefined) return;
  const message = `${typicalCommandsOf(settings)[0]?.[0]} is used by the device ${names.nameOf(other.name)}`;
  throw new MeshError("ALREADY_EXISTS", message, { fields: [{ field: "mqtt", message }] });
}

/** The device of the mesh that operates the same output as these settings. */
function deviceAt(
  catalog: Pick<DeviceCatalog, "all">,
  settings: DeviceSettings,
  exceptName?: string,
): DeviceRecord | undefined {
  const [command] = typicalCommandsOf(settings);
  if (command === undefined) return undefined;
  return [...catalog.all().values()]
    .flat()
    .map(({ record }) => record)
    .filter((other) => other.name !== exceptName && other.settings.mqtt !== undefined)
    .find((other) => isDeepStrictEqual(typicalCommandsOf(other.settings)[0], command));
}
