import type { Actor, Channel, DeviceInfo, DeviceKind, DeviceState } from "@pi-controller/device-model";
import { formatValue } from "@pi-controller/devices/contract";
import { formatDuration } from "../format/time.ts";

export const kindNames: Readonly<Record<DeviceKind, string>> = {
  switch: "Switch",
  dimmer: "Dimmer",
  servo: "Servo",
  contact: "Contact",
  button: "Button",
  counter: "Pulse counter",
  sensor: "Sensor",
};

/** A channel's name for people, such as `Bus voltage` for `bus_voltage`. */
export function channelTitle({ name }: Pick<Channel, "name">): string {
  return capitalized(name.replaceAll("_", " "));
}

/** A value with its unit, such as `21.4 °C`, `90°` or `Closed`. */
export function valueText(channel: Channel, value: number): string {
  // Rounding first turns -0.0 into 0.0.
  return capitalized(formatValue(channel, Number(value.toFixed(channel.decimals))));
}

function capitalized(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1);
}

/** The value of a device's first channel. Undefined unless the device is working. */
export function mainValue({ channels: [main] }: DeviceInfo, state: DeviceState): number | undefined {
  return state.status === "ok" && main !== undefined ? state.values[main.name] : undefined;
}

/** How a device's state is summarized. Only `active` and `idle` come with values. */
export interface Summary {
  readonly look: "active" | "idle" | "failed" | "stopped" | "unknown";
  readonly text: string;
}

export function summaryOf(device: DeviceInfo, state: DeviceState): Summary {
  if (state.status === "failed") return { look: "failed", text: "Failed" };
  if (state.status === "stopped") return { look: "stopped", text: "Stopped" };
  const [main] = device.channels;
  const value = mainValue(device, state);
  if (device.kind === "servo" && state.status === "ok" && value === undefined)
    return { look: "idle", text: "Not driven" };
  if (main === undefined || value === undefined) return { look: "unknown", text: "Unknown" };
  const text = device.kind === "dimmer" && value === 0 ? "Off" : valueText(main, value);
  return { look: isActive(device.kind, value) ? "active" : "idle", text };
}

function isActive(kind: DeviceKind, value: number): boolean {
  // An open door is the state worth noticing.
  if (kind === "contact") return value === 0;
  return (kind === "switch" || kind === "dimmer" || kind === "button") && value > 0;
}

/** The time until an output switches itself off, such as `off in 30 min` or `off in 45 s`. */
export function offInText(remainingMs: number): string {
  const ms = Math.ceil(remainingMs / 1_000) * 1_000;
  return `off in ${formatDuration(ms < 60_000 ? ms : Math.round(ms / 60_000) * 60_000)}`;
}

/** Completes "Switched …", such as `by ann` or `after a restart`. */
export function actorText({ type, name }: Actor): string {
  const texts: Readonly<Record<Actor["type"], string>> = {
    user: `by ${name ?? "a user"}`,
    rule: name === undefined ? "by a rule" : `by rule ${name}`,
    mqtt: "over MQTT",
    timer: "by its timer",
    restart: "after a restart",
    stop: "by a safety stop",
  };
  return texts[type];
}
