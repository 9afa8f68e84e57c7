import {
  type Channel,
  capitalized,
  channelLabel,
  type DeviceInfo,
  type DeviceKind,
  titleOf,
} from "@pi-controller/device-model";
import { formatValue } from "@pi-controller/devices/contract/text";
import { formatDuration } from "../format/time.ts";
import type { Command } from "./live/device-store.ts";

const DAY_MS = 86_400_000;

export const kindNames: Readonly<Record<DeviceKind, string>> = {
  switch: "Switch",
  dimmer: "Dimmer",
  servo: "Servo",
  sequence: "Sequence",
  contact: "Contact",
  button: "Button",
  counter: "Pulse counter",
  sensor: "Sensor",
  number: "Number",
  thermostat: "Thermostat",
  cover: "Cover",
};

/** The name that its owner gave a channel, or else one such as `Bus voltage` for `bus_voltage`. */
export function channelTitle(channel: Pick<Channel, "displayName" | "name">): string {
  return channel.displayName ?? capitalized(channelLabel(channel));
}

/** A value with its unit, such as `21.4 °C`, `90°` or `Closed`. */
export function valueText(channel: Channel, value: number): string {
  // Rounding first turns -0.0 into 0.0.
  return capitalized(formatValue(channel, Number(value.toFixed(channel.decimals))));
}

/** Whether a device is set in steps, with − and +. */
export function hasStepper(kind: DeviceKind): boolean {
  return kind === "number" || kind === "thermostat";
}

/** What a command will do, such as `Open Garage door?`, and the verb for the button that confirms it. */
export function confirmationOf(
  { channels: [channel], kind, momentary, ...device }: DeviceInfo,
  { forSeconds, value }: Command,
): { readonly question: string; readonly verb: string } {
  const duration = forSeconds === undefined ? "" : ` for ${exactDuration(forSeconds)}`;
  const ask = (verb: string, rest = "") => ({
    question: `${verb} ${titleOf(device)}${rest}${duration}?`,
    verb,
  });
  if (typeof value === "number")
    return ask(kind === "cover" ? "Move" : "Set", ` to ${channel ? valueText(channel, value) : value}`);
  if (kind === "sequence") return ask(value === "off" ? "Stop" : "Start");
  if (momentary === true) return ask("Trigger");
  if (value === "auto") return ask("Set", " to follow its schedule");
  if (value === "manual") return ask("Set", " to manual");
  if (value !== "on" && value !== "off") return ask(capitalized(value));
  if (device.class === "valve") return ask(value === "on" ? "Open" : "Close");
  return ask(`Turn ${value}`);
}

/** A duration that is not rounded, such as `30 min` or `1 min 30 s`. */
export function exactDuration(seconds: number): string {
  const ms = Math.round(seconds * 1_000);
  const parts = [
    [Math.floor(ms / 3_600_000), "h"],
    [Math.floor(ms / 60_000) % 60, "min"],
    [(ms % 60_000) / 1_000, "s"],
  ] as const;
  return parts.flatMap(([count, unit]) => (count > 0 ? `${count} ${unit}` : [])).join(" ") || "0 s";
}

/** The time until an output switches, such as `30 min` or `45 s`. */
export function remainingText(remainingMs: number): string {
  const ms = Math.ceil(remainingMs / 1_000) * 1_000;
  return formatDuration(ms < 60_000 ? ms : Math.round(ms / 60_000) * 60_000);
}

type Formats = Readonly<Record<"clock" | "day", Intl.DateTimeFormat>>;

/** Formatters are slow to create. */
const formatsByZone = new Map<string, Formats>();

function formatsOf(timeZone: string): Formats {
  const formats = formatsByZone.get(timeZone) ?? {
    clock: new Intl.DateTimeFormat("en-GB", { timeStyle: "short", timeZone }),
    day: new Intl.DateTimeFormat("en-GB", { day: "numeric", month: "short", timeZone }),
  };
  formatsByZone.set(timeZone, formats);
  return formats;
}

/** Such as `14:30`. It has the date on another day. */
export function clockText(timestamp: string, nowMs: number, timeZone: string): string {
  const { clock, day } = formatsOf(timeZone);
  const atMs = Date.parse(timestamp);
  const isToday = day.format(atMs) === day.format(nowMs) && Math.abs(atMs - nowMs) < 2 * DAY_MS;
  return isToday ? clock.format(atMs) : `${day.format(atMs)} ${clock.format(atMs)}`;
}

/** Such as `until 06:30`. Within the next 24 hours, the time of day needs no date. */
export function untilText(timestamp: string, nowMs: number, timeZone: string): string {
  const atMs = Date.parse(timestamp);
  const isSoon = atMs > nowMs && atMs - nowMs < DAY_MS;
  return `until ${clockText(timestamp, isSoon ? atMs : nowMs, timeZone)}`;
}
