// The payloads of a device's state topics.
import type { Channel, DeviceInfo, DeviceState } from "@pi-controller/device-model";
import { NO_VALUE } from "../topics.ts";
import { protectionPayloads } from "./problem-entities.ts";
import { wattsPerRate } from "./sensor-classes.ts";

/** By the last level of the topic. */
type Payloads = readonly (readonly [name: string, payload: string])[];

/** Everything that can be said about a device. Only what an entity reads is published. */
export function statePayloads(info: DeviceInfo, state: DeviceState): Payloads {
  return [
    ...info.channels.map(({ name, type }) => [name, payloadOf(state.values[name], type)] as const),
    ...derivedPayloads(info, state),
    ...protectionPayloads(state.protection),
  ];
}

/** The name of a value that is no channel. It gets an underscore if the owner has given that name to a channel. */
export function derivedName({ channels }: DeviceInfo, name: "consumed" | "today"): string {
  return channels.some((channel) => channel.name === name) ? `_${name}` : name;
}

function derivedPayloads(info: DeviceInfo, state: DeviceState): Payloads {
  if (info.kind === "cover") return [["cover", coverPayload(state)]];
  if (info.kind === "thermostat") {
    const { activity = NO_VALUE, mode = NO_VALUE } = state.thermostat ?? {};
    return [
      ["mode", mode],
      ["action", activity],
    ];
  }
  const totals: Payloads = [
    [derivedName(info, "consumed"), payloadOf(state.consumed)],
    [derivedName(info, "today"), payloadOf(state.today)],
  ];
  const factor = wattsPerRate(info);
  if (factor === undefined) return totals;
  const { rate } = state.values;
  return [...totals, ["power", payloadOf(rate === undefined ? undefined : rate * factor)]];
}

function coverPayload({ cover, values: { position } }: DeviceState): string {
  if (cover !== undefined && cover.motion !== "stopped") return cover.motion;
  if (position === undefined) return NO_VALUE;
  return position === 0 ? "closed" : "open";
}

function payloadOf(value: number | undefined, type?: Channel["type"]): string {
  if (value === undefined) return NO_VALUE;
  if (type === "binary") return value === 0 ? "OFF" : "ON";
  return String(Number(value.toFixed(6)));
}
