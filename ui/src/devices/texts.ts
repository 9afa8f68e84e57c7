import type { Actor, Channel, DeviceInfo, DeviceKind, DeviceState } from "@pi-controller/device-model";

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
  return name.charAt(0).toUpperCase() + name.slice(1).replaceAll("_", " ");
}

const binaryWords: Readonly<Record<string, readonly [off: string, on: string]>> = {
  closed: ["Open", "Closed"],
  pressed: ["Released", "Pressed"],
};

/** A value with its unit, such as `21.4 °C`, `90°` or `Closed`. */
export function valueText({ name, type, unit, decimals }: Channel, value: number): string {
  if (type === "binary") return (binaryWords[name] ?? ["Off", "On"])[value === 0 ? 0 : 1];
  // Converting twice turns -0.0 into 0.0.
  const number = Number(value.toFixed(decimals)).toFixed(decimals);
  return unit === "" || unit === "°" ? number + unit : `${number} ${unit}`;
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
  if (main === undefined || value === undefined) return { look: "unknown", text: "Unknown" };
  const text = device.kind === "dimmer" && value === 0 ? "Off" : valueText(main, value);
  return { look: isActive(device.kind, value) ? "active" : "idle", text };
}

function isActive(kind: DeviceKind, value: number): boolean {
  // An open door is the state worth noticing.
  if (kind === "contact") return value === 0;
  return (kind === "switch" || kind === "dimmer" || kind === "button") && value > 0;
}

/** Completes "Switched …", such as `by ann` or `after a restart`. */
export function actorText({ type, name }: Actor): string {
  const texts: Readonly<Record<Actor["type"], string>> = {
    user: `by ${name ?? "a user"}`,
    rule: name === undefined ? "by a rule" : `by rule ${name}`,
    mqtt: "over MQTT",
    timer: "by its timer",
    restart: "after a restart",
    stop: "by the emergency stop",
  };
  return texts[type];
}
