import {
  type Device,
  describeActor,
  describeReason,
  deviceValueSchema,
  formatValue,
  getDevice,
  isOutput,
  listDevices,
  pendingOn,
  setDevice,
} from "@pi-controller/devices/contract";
import { MeshError } from "@pi-controller/schema";
import * as z from "zod";
import { tool } from "../tool.ts";

export const readDevices = tool({
  name: "read_devices",
  description: "Named switches, dimmers, contacts, counters and sensors, with their states and readings.",
  input: z.strictObject({ search: z.string().max(64).optional().describe("Part of a name, room or node") }),
  needs: [listDevices],
  async read({ search = "" }, mesh) {
    const { items } = await mesh.call(listDevices, {});
    const matches = ({ displayName, name, nodeName, room = "" }: Device) =>
      [name, displayName, room, nodeName].some((text) => text.toLowerCase().includes(search.toLowerCase()));
    // A long list is truncated, so devices with problems go first.
    const isWell = ({ state }: Device) => Number(state.status === "ok");
    const found = items.filter(matches).toSorted((one, other) => isWell(one) - isWell(other));
    return { devices: found.map(deviceSummary) };
  },
});

export const operateDevice = tool({
  name: "set_device",
  description: "Set a switch, a dimmer (percent) or a servo (degrees). Needs confirmation.",
  input: z.strictObject({
    name: z.string().max(63),
    value: deviceValueSchema,
    seconds: z.int().min(1).max(86_400).optional().describe("Turn it off after this time"),
  }),
  needs: [setDevice],
  async plan({ name, seconds, value }, planning) {
    const device = await planning.call(getDevice, { name });
    if (!isOutput(device.kind)) {
      throw new MeshError("INVALID_ARGUMENT", `${name} is a ${device.kind}, which cannot be set`);
    }
    // The user confirms a state, which a toggle would no longer guarantee by the time it is applied.
    const isOn =
      pendingOn(device.state) !== undefined || Object.values(device.state.values).some((each) => each !== 0);
    const target = value === "toggle" ? (isOn ? "off" : "on") : value;
    return {
      title: `Set ${name} on ${device.nodeName} to ${target}`,
      details:
        target === "off" || target === 0 ? [] : [durationText(device, seconds), ...interlockTexts(device)],
      async apply(mesh) {
        const state = await mesh.call(setDevice, { name, value: target, forSeconds: seconds });
        return deviceSummary({ ...device, state });
      },
    };
  },
});

function durationText(
  { settings: { maxOnSeconds = Infinity, pulseMs = Infinity } }: Device,
  asked = Infinity,
): string {
  const seconds = Math.min(asked, maxOnSeconds, pulseMs / 1_000);
  return seconds === Infinity
    ? "It stays that way until it is set again."
    : `It turns off within ${seconds} s.`;
}

function interlockTexts({ settings: { interlock } }: Device): string[] {
  return interlock === undefined ? [] : [`The other outputs of the interlock ${interlock} turn off first.`];
}

function deviceSummary({
  channels,
  displayName,
  kind,
  name,
  nodeName,
  room,
  settings,
  state,
}: Device): object {
  const values = channels.flatMap((channel) => {
    const value = state.values[channel.name];
    return value === undefined ? [] : [[channel.name, formatValue(channel, value)] as const];
  });
  return {
    name,
    displayName: displayName === name ? undefined : displayName,
    kind,
    room,
    node: nodeName,
    status: state.status,
    problem: state.problem,
    warning: state.warning,
    values: Object.fromEntries(values),
    at: state.at,
    changedBy: state.changedBy && describeActor(state.changedBy),
    offAt: state.until,
    reason: state.reason && describeReason(state.reason, (at) => at),
    goesOnAt: pendingOn(state)?.at,
    interlock: settings.interlock,
  };
}
