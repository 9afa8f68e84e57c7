// A device's state in a few words.
import { type Channel, capitalized, type DeviceState, shownChannels } from "@pi-controller/device-model";
import { pendingOn } from "@pi-controller/devices/contract/text";
import { hasNotableState, isHazard, isOpening, notableValue } from "./classes.ts";
import type { ListedDevice } from "./live/device-store.ts";
import { decimalsFor, readingText } from "./precision.ts";
import { lockoutOf } from "./protection.ts";
import { channelTitle, valueText } from "./texts.ts";
import { iconOf } from "./tiles/icon-choice.ts";

export interface Summary {
  /** `failed`, `stopped` and `unknown` come without values. A `pending` output is about to go on. */
  readonly look:
    | "active"
    | "danger"
    | "idle"
    | "pending"
    | "blocked"
    | "tripped"
    | "failed"
    | "stopped"
    | "unknown";
  readonly text: string;
  /** The name that the owner gave the main reading. */
  readonly label?: string | undefined;
  /** Completes the text, such as `Heating` or `today`. */
  readonly qualifier?: string | undefined;
  /** The other readings. */
  readonly readings?: readonly Channel[];
}

/** The value that an output's controls show: its current one, or the one that it is about to have. */
export function chosenValue({ channels: [main] }: ListedDevice, state: DeviceState): number | undefined {
  const current = state.status === "ok" && main !== undefined ? state.values[main.name] : undefined;
  return pendingOn(state)?.value ?? state.cover?.target ?? current;
}

export function summaryOf(device: ListedDevice, state: DeviceState): Summary {
  if (state.status === "failed") return { look: "failed", text: "Failed" };
  if (state.status === "stopped") return { look: "stopped", text: "Stopped" };
  if (pendingOn(state) !== undefined) return { look: "pending", text: "Starting…" };
  // This includes the statuses of a later release, whose values may not be current.
  if (state.status !== "ok") return UNKNOWN;
  const summary = withChosenChannel(device, state, workingSummary(device, state));
  const look = lockoutOf(state)?.type;
  if (look === undefined) return summary;
  const word = capitalized(look);
  if (device.kind === "cover" || device.kind === "thermostat") {
    const position = device.kind === "cover" ? summary.qualifier : undefined;
    return { look, text: summary.text, qualifier: position === undefined ? word : `${position} · ${word}` };
  }
  // An output that is still on must not look as if it were off.
  return summary.look === "active" ? { ...summary, qualifier: word } : { look, text: word };
}

function workingSummary(device: ListedDevice, state: DeviceState): Summary {
  if (state.thermostat !== undefined) return thermostatSummary(device, state, state.thermostat.activity);
  if (device.isNode === true) return nodeSummary(device, state);
  if (device.kind === "sequence")
    return state.values["on"] === 1 ? { look: "active", text: "Running" } : { look: "idle", text: "Ready" };
  if (device.kind === "cover") return coverSummary(device, state);
  if (device.kind === "sensor" || device.kind === "counter") return readingsSummary(device, state);
  return valueSummary(device, state);
}

/** Shows only the channel that the owner has chosen, unless a detector on another one has triggered. */
function withChosenChannel(device: ListedDevice, { values }: DeviceState, summary: Summary): Summary {
  const chosen = device.channels.find(({ name }) => name === device.settings.show);
  const hasChoice = device.channels.length > 1 || summary.qualifier === "today";
  if (chosen === undefined || !hasChoice || summary.look === "danger") return summary;
  const value = values[chosen.name];
  return {
    look: summary.look,
    text: value === undefined ? "No reading" : readingText(device, chosen, value),
    label: device.kind === "counter" ? chosen.displayName : channelTitle(chosen),
  };
}

/** Whether a counter measures a speed, whose total means little. A fraction of a pulse without a unit is a fan's turn. */
function countsSpeed(device: ListedDevice): boolean {
  const { unit, unitsPerPulse = 1 } = device.settings;
  const icon = iconOf({ ...device, settings: { icon: device.settings.icon } });
  return icon === "wind" || icon === "fan" || (unit === undefined && unitsPerPulse < 1);
}

const UNKNOWN: Summary = { look: "unknown", text: "Unknown" };

/** A node's tile leads with its temperature, because being online is no news. */
function nodeSummary(device: ListedDevice, { values, warning }: DeviceState): Summary {
  if (values["online"] === 0) return { look: "danger", text: "Offline" };
  // A node has a warning only while it restarts.
  if (warning !== undefined) return { look: "idle", text: "Restarting" };
  const named = (name: string) => device.channels.find((channel) => channel.name === name);
  const [main, temperature] = [named("temperature"), values["temperature"]];
  const trouble =
    values["power"] === 0 ? "Under-voltage" : values["throttled"] === 1 ? "Throttled" : undefined;
  return {
    look: trouble === undefined ? "idle" : "danger",
    text: main === undefined || temperature === undefined ? "Online" : readingText(device, main, temperature),
    qualifier: trouble,
    readings: ["load", "memory", "disk"]
      .flatMap((name) => named(name) ?? [])
      .map((channel) => ({ ...channel, displayName: channelTitle(channel) })),
  };
}

function valueSummary(device: ListedDevice, { values }: DeviceState): Summary {
  const { kind, channels } = device;
  const [main] = channels;
  const value = main && values[main.name];
  if (main === undefined || value === undefined)
    return kind === "servo" ? { look: "idle", text: "Not driven" } : UNKNOWN;
  const isOffAtZero = kind === "dimmer" || device.settings.releaseWhenOff === true;
  const text = isOffAtZero && value === 0 ? "Off" : valueText(main, value);
  const isNotable =
    main.type === "binary"
      ? hasNotableState(device) && value === notableValue(device, main)
      : kind === "dimmer" && value > 0;
  return { look: isNotable ? notableLook(device) : "idle", text };
}

function notableLook(device: ListedDevice): Summary["look"] {
  return isHazard(device) ? "danger" : "active";
}

function readingsSummary(device: ListedDevice, { today, values }: DeviceState): Summary {
  // An electricity meter's power is its rate in a more familiar unit.
  const hasPower = device.kind === "counter" && shownChannels(device).some(({ name }) => name === "power");
  const shown = shownChannels(device).filter(({ name }) => !hasPower || name !== "rate");
  if (shown.length === 0) return { look: "idle", text: "Working" };
  const isPlainCounter = device.kind === "counter" && device.meter === undefined;
  if (isPlainCounter && countsSpeed(device)) shown.reverse();
  const total = shown.find(({ type }) => type === "total");
  const isRainGauge = iconOf(device) === "rain";
  const isMeter = (device.meter !== undefined || isRainGauge) && total !== undefined && today !== undefined;
  const notable = shown.find(
    (channel) =>
      hasNotableState(device) &&
      channel.type === "binary" &&
      values[channel.name] === notableValue(device, channel),
  );
  // A program may not have reported every channel yet.
  const main = isMeter ? total : (notable ?? shown.find(({ name }) => values[name] !== undefined));
  const value = isMeter ? today : main && values[main.name];
  if (main === undefined || value === undefined) return UNKNOWN;
  const isOneOfSeveral = main === notable && shown.filter(({ type }) => type === "binary").length > 1;
  return {
    look: notable === undefined ? "idle" : notableLook(device),
    text: isMeter ? amountText(main, value) : readingText(device, main, value),
    label: isMeter ? undefined : isOneOfSeveral ? channelTitle(main) : main.displayName,
    qualifier: isMeter ? "today" : undefined,
    readings: shown.filter((channel) => channel !== main),
  };
}

/** Drops decimals beyond three significant digits, so that an amount fits on one line with "today". */
export function amountText(channel: Channel, amount: number): string {
  const decimals = amount === 0 ? 0 : Math.min(channel.decimals, decimalsFor(amount, 3));
  return valueText({ ...channel, decimals }, amount);
}

function thermostatSummary(device: ListedDevice, { values }: DeviceState, activity: string): Summary {
  const channel = device.channels.find(({ name }) => name === "temperature");
  const { active, power, temperature } = values;
  const text =
    channel === undefined || temperature === undefined
      ? "No reading"
      : readingText(device, channel, temperature);
  return {
    look: active === 1 ? "active" : "idle",
    text,
    qualifier: capitalized(activity) + (power ? ` ${power} %` : ""),
  };
}

function coverSummary(device: ListedDevice, { cover, values: { position } }: DeviceState): Summary {
  const isBetween = position !== undefined && position > 0 && position < 100;
  const qualifier = isBetween && device.cover?.canPosition === true ? `${Math.round(position)} %` : undefined;
  if (cover !== undefined && cover.motion !== "stopped")
    return { look: "active", text: `${capitalized(cover.motion)}…`, qualifier };
  if (position === undefined) return { look: "idle", text: "Position unknown" };
  if (position === 0) return { look: "idle", text: "Closed" };
  return { look: isOpening(device) ? "active" : "idle", text: "Open", qualifier };
}
