import { type Device, listDevices } from "@pi-controller/devices/contract";
import { timerWarningOf } from "@pi-controller/devices/mqtt";
import {
  afterRestartOf,
  failsSafe,
  type OutputUse,
  reliesOnOffRule,
  returnsDespiteBlocks,
  unattendedMsOf,
} from "@pi-controller/devices/unattended";
import type { CallContext, Procedures } from "@pi-controller/procedures";
import { MeshError, type NodeId } from "@pi-controller/schema";
import { remarkListing } from "./remark-listing.ts";

const OUTPUT_KINDS: readonly string[] = ["switch", "dimmer", "servo"];

/** An `upgrade` restarts only the peer, and the output guard holds the outputs meanwhile. */
type Downtime = "restart" | "shutdown" | "upgrade";

type Outcome =
  "endsOff" | "endsOn" | "goesOn" | "halts" | "isLeftOn" | "returns" | "staysOff" | "staysOn" | "unavailable";

/** A Pi halts by resetting its chip. That leaves each pin to its pull resistor, with 5 V on the header and no boot levels. */
const PULLED_ON = {
  restart: "Warning: because of the pins that they use, these devices can switch on while their Pi boots",
  shutdown:
    "Warning: because of the pins that they use, these devices can switch on when their Pi shuts down, and stay on. " +
    "No time limit, rule or emergency stop works then, so cut their power first",
} as const;

/** For a plan: what a restart, shutdown or upgrade of these nodes does to the devices that the caller may see. */
export async function deviceRemarks(
  calls: Pick<Procedures, "call">,
  nodes: readonly NodeId[],
  action: Downtime,
  call: CallContext,
): Promise<readonly string[]> {
  try {
    const { items } = await calls.call(listDevices, {}, call);
    return describeDowntime(
      items.filter(({ missing, node }) => missing !== true && nodes.includes(node)),
      action,
    );
  } catch (error) {
    if (!(error instanceof MeshError)) throw error;
    return error.code === "PERMISSION_DENIED"
      ? []
      : [`Could not list the devices that are affected: ${error.message}`];
  }
}

/** One remark for each group of devices that fares alike. The page highlights those that start with "Warning:". */
export function describeDowntime(devices: readonly Device[], action: Downtime): string[] {
  const pulledOn = action === "upgrade" ? [] : remarkOn(devices.filter(isPulledOn), PULLED_ON[action]);
  return [...pulledOn, ...describeOutcomes(devices, action), ...describeConditions(devices, action)];
}

function describeOutcomes(devices: readonly Device[], action: Downtime): string[] {
  const when = action === "restart" ? "after the restart" : "when their node starts again";
  const groups = Map.groupBy(devices, (device) => outcomeOf(device, action));
  const sentences = [
    [
      "staysOn",
      "These devices stay on, unless their peer is away for over 90 s or either version lacks the output guard",
    ],
    ["staysOff", "These devices go off, and stay off until a command, rule or thermostat switches them on"],
    ["returns", `These devices go off, and come back on by themselves ${when}`],
    ["goesOn", `These devices are off now, and go on by themselves ${when}`],
    ["endsOn", `These devices are switched on ${when}`],
    ["endsOff", `These devices are off ${when}, until a command, rule or thermostat switches them on`],
    ["isLeftOn", "These devices on MQTT can stay on while their node is down"],
    ["halts", "These devices are moving. They stop where they are, and stay there until the next command"],
    ["unavailable", "These devices are unavailable while their node is down"],
  ] as const;
  return sentences.flatMap(([outcome, sentence]) => remarkOn(groups.get(outcome) ?? [], sentence));
}

/** Names the devices whose "off" depends on something that the mesh cannot see. */
function describeConditions(devices: readonly Device[], action: Downtime): string[] {
  const needBroker = devices.filter(
    (device) => timerWarningOf(device.settings) !== undefined && mayBeOn(device) && !outlastsNode(device),
  );
  const needSupply = devices.filter(
    (device) => action === "shutdown" && hasActiveLowOutput(device) && !isPulledOn(device),
  );
  return [
    ...remarkOn(
      needBroker,
      "These devices have no timer of their own, so they stay on if the MQTT broker goes down first",
    ),
    ...remarkOn(
      needSupply,
      "These active-low devices can switch on if their relay board keeps its power while the Pi is unplugged or turns its 3.3 V off",
    ),
  ];
}

function outcomeOf(device: Device, action: Downtime): Outcome {
  const outcome = commandedOutcomeOf(device, action);
  if (action === "upgrade" || !isPulledOn(device)) return outcome;
  // Nothing can be promised for the time until its node is back.
  if (outcome === "returns" || outcome === "goesOn") return "endsOn";
  return outcome === "staysOff" ? "endsOff" : "unavailable";
}

/** What the peer does with a device, whatever its wiring does afterwards. */
function commandedOutcomeOf(device: Device, action: Downtime): Outcome {
  const { cover, kind, settings, state } = device;
  if (cover?.canStop === true && (state.cover?.motion ?? "stopped") !== "stopped") return "halts";
  // A virtual switch has no pin, and keeps its value.
  if (!OUTPUT_KINDS.includes(kind) || (settings.gpio ?? settings.mqtt) === undefined) return "unavailable";
  const isOn = mayBeOn(device);
  if (outlastsNode(device)) return isOn ? "isLeftOn" : "unavailable";
  if (action === "upgrade" && settings.mqtt !== undefined && isOn)
    return isCutAtUpgrade(device) ? "returns" : "staysOn";
  if (action === "upgrade") return isOn ? "staysOn" : "unavailable";
  const { afterRestart = isReturningPlug(device, action) ? "last" : defaultOf(device) } = settings;
  if (settings.mqtt !== undefined && state.status !== "ok" && isOn) return "isLeftOn";
  if (isOn) return afterRestart === "off" ? "staysOff" : "returns";
  return afterRestart === "on" && state.status !== "stopped" ? "goesOn" : "unavailable";
}

/** A thermostat's output is saved as off. */
function defaultOf({ settings, state }: Device): ReturnType<typeof afterRestartOf> {
  return state.reason?.source === "thermostat" ? "off" : afterRestartOf(settings);
}

/** An output whose state is unknown may be on. A servo at 0° still has a signal. */
function mayBeOn({ channels, kind, settings, state }: Device): boolean {
  const value = state.values[channels[0]?.name ?? ""];
  if (settings.mqtt !== undefined) return value !== 0;
  return state.status === "unknown" || (value !== undefined && (value > 0 || kind === "servo"));
}

function isPulledOn({ bootWarning }: Device): boolean {
  return bootWarning !== undefined;
}

function hasActiveLowOutput({ kind, settings }: Device): boolean {
  return settings.activeLow === true && (kind === "cover" || OUTPUT_KINDS.includes(kind));
}

function outlastsNode(device: Device): boolean {
  const { settings, state } = device;
  return (
    settings.mqtt !== undefined &&
    state.until === undefined &&
    unattendedMsOf(device, useOf(device)) === Infinity
  );
}

/** A plug that goes off only because of a rule comes back on after a restart, or after any outage if that rule is a block. */
function isReturningPlug(device: Device, action: Downtime): boolean {
  const { settings, state } = device;
  if (!returnsDespiteBlocks(settings) || state.reason?.source !== "command" || state.until !== undefined)
    return false;
  const { isRegulated, isTemporary } = useOf(device);
  return isTemporary === true ? action === "restart" : isRegulated;
}

/** Nothing would switch such a device off if its peer did not come back. */
function isCutAtUpgrade(device: Device): boolean {
  return timerWarningOf(device.settings) !== undefined && failsSafe(device.settings, useOf(device));
}

/** As far as its state shows that. */
function useOf({ hasOffRule = false, settings, state: { protection, reason } }: Device): OutputUse {
  const isKeptByRule = reason?.source === "standing" || reason?.source === "fallback";
  return {
    isRegulated: protection !== undefined || reason?.source === "thermostat",
    isTemporary: isKeptByRule || (hasOffRule && reliesOnOffRule(settings)),
  };
}

function remarkOn(devices: readonly Device[], sentence: string): string[] {
  return remarkListing(
    sentence,
    devices.map(({ displayName }) => displayName),
  );
}
