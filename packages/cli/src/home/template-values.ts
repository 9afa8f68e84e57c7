import { infoOf } from "@pi-controller/devices/checks";
import { type ChannelLookup, withDeviceValues } from "../input/device-values.ts";
import { isObject } from "../input/read-value.ts";
import { inField } from "../input/value-error.ts";
import { plannedDevice } from "./planned-device.ts";
import { templateDeviceSchema } from "./templates.ts";

type Fields = Readonly<Record<string, unknown>>;

/** Like `withDeviceValues` for each entry of a template, whose own devices hide those of the mesh. */
export async function withTemplateValues(
  template: Fields,
  inMesh: ChannelLookup,
): Promise<Record<string, unknown>> {
  const own = [template["devices"]].flat().filter(isObject);
  const channelsOf: ChannelLookup = async (name) => {
    const entry = own.find((each) => each["name"] === name);
    if (entry === undefined) return inMesh(name);
    // A thermostat's target is in the unit of its sensor.
    const { channel = "temperature", sensor } = entry;
    const isOfThermostat = own.some((each) => each["name"] === sensor && each["sensor"] !== undefined);
    if (typeof sensor === "string" && !isOfThermostat) {
      const measured = await channelsOf(sensor);
      return [measured.find((each) => each.name === channel) ?? measured[0] ?? []].flat();
    }
    // The schema and the node report what is wrong with a device.
    const spec = templateDeviceSchema.safeParse(await withDeviceValues(entry, async () => [])).data;
    const device = spec && (await plannedDevice({ ...spec, node: "" }).catch(() => undefined));
    return device === undefined ? [] : infoOf(device, "").channels;
  };
  const values = { ...template };
  for (const key of ["devices", "rules"]) {
    const entries = template[key];
    if (!Array.isArray(entries)) continue;
    const read = entries.map(async (entry: unknown, index) =>
      isObject(entry) ? inField(index, withDeviceValues(entry, channelsOf)) : entry,
    );
    values[key] = await inField(key, Promise.all(read));
  }
  return values;
}
