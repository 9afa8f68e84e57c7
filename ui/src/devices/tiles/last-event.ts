// When a device was last pressed, opened or switched on. Its list of changes knows that across restarts, unlike its state.
import { type Channel, capitalized, stateWordsOf } from "@pi-controller/device-model";
import type { Change } from "@pi-controller/history/contract";
import { DAY_MS, HOUR_MS, MINUTE_MS } from "@pi-controller/schema";
import { notableValue } from "../classes.ts";
import type { ListedDevice } from "../live/device-store.ts";
import { clockText } from "../texts.ts";
import { iconOf } from "./icon-choice.ts";

/** A button that is found pressed and released this soon was not held down through a restart. */
const LONGEST_PRESS_MS = 2_000;

function channelOf({ channels }: ListedDevice): Channel | undefined {
  return channels.find(({ hidden, type }) => type === "binary" && hidden !== true) ?? channels[0];
}

function isActive(device: ListedDevice, { mode, values }: Change): boolean {
  const channel = channelOf(device);
  const value = channel && values[channel.name];
  if (channel === undefined || value === undefined) return mode === "opening" || mode === "closing";
  return channel.type === "binary" ? value === notableValue(device, channel) : value > 0;
}

function isEvent(device: ListedDevice, change: Change, before: Change): boolean {
  if (change.by?.type === "restart") return false;
  if (device.kind === "servo")
    return change.values["angle"] !== undefined && change.values["angle"] !== before.values["angle"];
  if (device.kind === "cover")
    return change.mode === "opening" || (before.values["position"] === 0 && isActive(device, change));
  // The events of a chattering input are only counted.
  return change.skipped !== undefined || (isActive(device, change) && !isActive(device, before));
}

/**
 * Finds the latest event. The state in which a device is found after a restart or a failure is none.
 *
 * @param changes newest first
 * @returns its time; `unseen` if it happened while nothing was recorded; undefined if these changes have none
 */
export function lastEventOf(
  device: ListedDevice,
  changes: readonly Change[],
): { readonly at: string } | "unseen" | undefined {
  const working = changes.filter(({ status }) => status === "ok");
  for (const [index, change] of changes.entries()) {
    if (change.status !== "ok") continue;
    const before = changes[index + 1];
    if (before?.status === "ok") {
      if (isEvent(device, change, before)) return change;
    } else if (device.kind === "button") {
      const heldMs = Date.parse(change.until ?? "") - Date.parse(change.at);
      if (isActive(device, change) && heldMs < LONGEST_PRESS_MS) return change;
    } else if (device.kind === "contact" || device.kind === "sensor") {
      const earlier = working[working.indexOf(change) + 1];
      if (earlier !== undefined && isActive(device, change) && !isActive(device, earlier)) return "unseen";
    }
  }
  return undefined;
}

const VERBS_BY_ICON: ReadonlyMap<string | undefined, string> = new Map([
  ["bell", "Rang"],
  ["pet", "Fed"],
  ["fish", "Fed"],
  ["plant", "Watered"],
]);
const VERBS_BY_KIND: Readonly<Partial<Record<ListedDevice["kind"], string>>> = {
  button: "Pressed",
  sequence: "Ran",
  servo: "Moved",
  cover: "Opened",
  switch: "Switched on",
  dimmer: "Switched on",
};

/** Such as `Rang`, `Opened` or `Last wet`. */
export function verbOf(device: ListedDevice): string {
  const ofKind = VERBS_BY_KIND[device.kind];
  const channel = channelOf(device);
  const ofIcon = VERBS_BY_ICON.get(iconOf(device));
  if (ofKind !== undefined || channel === undefined) return ofIcon ?? ofKind ?? "Changed";
  // A cat flap that opens has not fed anybody, but whatever has a bell has rung.
  if (ofIcon === "Rang") return ofIcon;
  const word = stateWordsOf(channel)[notableValue(device, channel)];
  if (word === "open") return "Opened";
  return word === "detected" ? capitalized(word) : `Last ${word}`;
}

/** Such as `5 min ago`, `at 07:00`, `yesterday at 19:30` or `3 Jan 19:30`. */
export function whenText(at: string, nowMs: number, timeZone: string): string {
  const atMs = Date.parse(at);
  const ageMs = nowMs - atMs;
  if (Math.abs(ageMs) < MINUTE_MS) return "just now";
  if (ageMs > 0 && ageMs < HOUR_MS) return `${Math.floor(ageMs / MINUTE_MS)} min ago`;
  const time = clockText(at, atMs, timeZone);
  const text = clockText(at, nowMs, timeZone);
  if (text === time) return `at ${time}`;
  return clockText(at, nowMs - DAY_MS, timeZone) === time ? `yesterday at ${time}` : text;
}
