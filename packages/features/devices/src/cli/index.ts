import { ageText, type Column, command, type FeatureCli, plainText } from "@pi-controller/cli-kit";
import type { DeviceState } from "@pi-controller/device-model";
import {
  createDevice,
  type Device,
  deleteDevice,
  describeActor,
  describeState,
  getDevice,
  listDevices,
  setDevice,
  updateDevice,
  watchDevices,
} from "../contract/index.ts";

const columns: readonly Column<Device>[] = [
  { title: "Name", of: ({ name }) => name },
  { title: "Kind", of: ({ kind, settings }) => settings.chip ?? kind },
  { title: "Room", of: ({ room }) => room, isOptional: true },
  { title: "Node", of: ({ nodeName }) => nodeName },
  { title: "State", of: describeState },
  { title: "Age", of: ({ state }) => state.at && ageText(state.at) },
  {
    title: "Changed by",
    of: ({ state }) => state.changedBy && describeActor(state.changedBy),
    isOptional: true,
  },
  { title: "Off at", of: ({ state }) => state.until, isOptional: true },
  { title: "GPIO", of: ({ settings }) => settings.gpio, isWide: true },
  { title: "Display name", of: ({ displayName }) => displayName, isWide: true },
  { title: "Problem", of: problemOf, isOptional: true },
];

export const cli: FeatureCli = {
  commands: [
    command(listDevices, { rows: ({ items }) => items, columns, example: "--room Garden" }),
    command([createDevice, updateDevice], { rows: (device) => [device], columns }),
    command(getDevice, { example: "pump" }),
    command(createDevice, { example: "pump kitchen switch --gpio 17 --room Garden --max-on 10m" }),
    command(updateDevice, { example: "pump --after-restart last --unset maxOnSeconds" }),
    command(deleteDevice, { example: "pump" }),
    command(setDevice, { example: "pump on --for 5m", text: async (state) => `${stateText(state)}\n` }),
    command(watchDevices, { example: "--room Garden" }),
  ],
  catalogs: {
    device: {
      sample: "pump",
      list: async (client) => (await client.call(listDevices, {})).items.map(({ name }) => ({ id: name })),
    },
  },
  references: { "devices name": "device", "devices.create name": null },
  commonCommands: [
    {
      topic: "Devices",
      rank: 25,
      usage: "devices list",
      summary: "List switches and sensors with their states",
    },
    { topic: "Devices", rank: 26, usage: "devices set NAME on", summary: "Operate a device" },
  ],
};

function problemOf({ duplicates, state }: Device): string | undefined {
  return duplicates === undefined ? state.problem : `The name is also used on ${duplicates.join(", ")}`;
}

/** Such as `on until 2026-05-01T10:00:00.000Z`, or `level 40`. */
function stateText({ until, values }: DeviceState): string {
  const [channel = "", value] = Object.entries(values)[0] ?? [];
  const text = channel === "on" ? (value === 1 ? "on" : "off") : `${channel} ${value}`;
  return plainText(until === undefined ? text : `${text} until ${until}`);
}
