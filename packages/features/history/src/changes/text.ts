// The words for changes. The page, pictl, MCP and the CSV file all show these.
import { type Actor, type Channel, channelLabel, describeQuantity } from "@pi-controller/device-model";
import { FADING, type Snapshot } from "./entry.ts";

/** Port: the words that devices use everywhere else. */
export interface Wording {
  /** Such as `closed` or `21.5 °C`. */
  readonly formatValue: (channel: Channel, value: number) => string;
  /** Such as `ann` or `rule night-light`. */
  readonly describeActor: (actor: Actor) => string;
}

/** What is needed to describe one device's changes. */
export interface Subject {
  readonly channels: readonly Channel[];
  readonly wording: Wording;
}

const STATUS_TEXTS = {
  failed: "Failed",
  emergency: "Held by the emergency stop",
  // The note says by what: the output guard, or a wait for other nodes.
  stopped: "Stopped for safety",
  offline: "Node off",
  removed: "Deleted or moved",
} as const;

/** By the status that has ended. */
const RESUMED_TEXTS = {
  failed: "Working again",
  emergency: "Emergency stop cleared",
  stopped: "Outputs no longer stopped",
  offline: "Node started",
  removed: "Recording started",
} as const;

/** States whose word does not read as an event. */
const EVENT_WORDS: Readonly<Record<string, string>> = { open: "opened", clear: "cleared" };

/** The names of the channels that differ, and `mode` or `activity` if those do. */
export function differences(one: Snapshot, other: Snapshot): string[] {
  const channels = Object.keys({ ...one.values, ...other.values });
  return [
    ...(one.mode === other.mode ? [] : ["mode"]),
    ...channels.filter((name) => one.values[name] !== other.values[name]),
    ...(one.activity === other.activity ? [] : ["activity"]),
  ];
}

/** Such as `Opened`, `Target 18 °C` or `Node started: closed`. A state that was merely found is not called a change. */
export function changeText(snapshot: Snapshot, before: Snapshot | undefined, subject: Subject): string {
  if (snapshot.status !== "ok")
    return STATUS_TEXTS[isEmergencyStop(snapshot) ? "emergency" : snapshot.status];
  if (isCover(subject) && before?.status === "ok") return coverText(snapshot, before);
  const parts = partsOf(snapshot, subject);
  const all = [...parts.values()].join(", ");
  if (before?.status !== "ok") {
    const resumed = RESUMED_TEXTS[isEmergencyStop(before) ? "emergency" : (before?.status ?? "removed")];
    return all === "" ? resumed : `${resumed}: ${all}`;
  }
  const changed = differences(snapshot, before).flatMap((name) => parts.get(name) ?? []);
  const text = changed.map((part) => EVENT_WORDS[part] ?? part).join(", ") || all || "no value";
  return text.charAt(0).toUpperCase() + text.slice(1);
}

export function causeText({ by, note }: Snapshot, { describeActor }: Wording): string | undefined {
  if (by === undefined) return note;
  if (by.type === "timer" && by.name === "schedule") return "by its schedule";
  return by.type === "restart" ? "after a restart" : `by ${describeActor(by)}`;
}

/** All stops of outputs are stored with one status, so only the note tells them apart. Its end may be cut off. */
function isEmergencyStop(snapshot: Snapshot | undefined): boolean {
  return snapshot?.status === "stopped" && snapshot.note?.startsWith("Outputs were stopped at ") === true;
}

/** Only a cover has words for the ends of a range. */
function isCover({ channels: [main] }: Pick<Subject, "channels">): boolean {
  return main?.type === "gauge" && main.words !== undefined;
}

/** Such as `Opening`, `Opened` or `Stopped at 40 %`. */
function coverText({ mode, skipped, values: { position } }: Snapshot, before: Snapshot): string {
  if (mode !== undefined) return mode === "opening" ? "Opening" : "Closing";
  const attempt = skipped === undefined ? before.mode : undefined;
  if (attempt === "closing" && position === 100) return "Did not close";
  if (attempt === "opening" && position === 0) return "Did not open";
  if (position === undefined) return "Stopped at an unknown position";
  return position === 0 ? "Closed" : position === 100 ? "Opened" : `Stopped at ${position} %`;
}

function positionText(position: number | undefined): string {
  if (position === undefined) return "position unknown";
  return position === 0 ? "closed" : position === 100 ? "open" : `${position} % open`;
}

function partsOf(snapshot: Snapshot, { channels, wording }: Subject): Map<string, string> {
  const { activity, mode, units, values } = snapshot;
  if (isCover({ channels })) return new Map([["position", mode ?? positionText(values["position"])]]);
  if (mode === FADING) {
    const [name = "", end = 0] = Object.entries(values)[0] ?? [];
    return new Map([[name, `fading to ${describeQuantity(end, { unit: units?.[name] ?? "" })}`]]);
  }
  const parts = new Map<string, string>();
  if (mode !== undefined) parts.set("mode", `mode ${mode}`);
  for (const [name, value] of Object.entries(values)) {
    // A thermostat's activity says the same in better words.
    if (name === "active" && activity !== undefined) continue;
    const channel = channels.find((each) => each.name === name);
    if (channel?.hidden === true) continue;
    const unit = units?.[name] ?? channel?.unit ?? "";
    // A target is shown as it was typed, and so is a value from before a change of unit.
    const text =
      channel?.unit === unit && mode === undefined
        ? wording.formatValue(channel, value)
        : describeQuantity(value, { unit });
    const speaksForItself = channel?.type === "binary" && channels.length === 1;
    parts.set(name, speaksForItself ? text : `${channelLabel(channel ?? { name })} ${text}`);
  }
  if (activity !== undefined && mode !== "off") parts.set("activity", activity);
  return parts;
}
