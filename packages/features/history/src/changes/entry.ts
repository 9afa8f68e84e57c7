import { isDeepStrictEqual } from "node:util";
import type { Actor, DeviceInfo, DeviceState } from "@pi-controller/device-model";

/** The part of a device's state that its list of changes stores. */
export interface Snapshot {
  readonly status: "ok" | "failed" | "stopped" | "offline" | "removed";
  readonly values: Readonly<Record<string, number>>;
  /** The units that the values had then, by channel. An edit may have changed them since. */
  readonly units?: Readonly<Record<string, string>> | undefined;
  /** A thermostat's mode, the direction of a moving cover, or `FADING`. */
  readonly mode?: string | undefined;
  /** What a thermostat is doing, such as `heating`. */
  readonly activity?: string | undefined;
  readonly by?: Actor | undefined;
  /** The problem, or the reason for a change that has no actor. */
  readonly note?: string | undefined;
  /** How many changes directly before this one were dropped. */
  readonly skipped?: number | undefined;
}

export interface Entry {
  /** Unix time in ms. */
  readonly atMs: number;
  readonly snapshot: Snapshot;
}

/** The value is then the end of a fade, which the output may never reach. */
export const FADING = "fading";

const MAX_NOTE_LENGTH = 160;
const DOORS_AND_ALARMS: readonly DeviceInfo["class"][] = [
  "door",
  "garage",
  "gas",
  "gate",
  "leak",
  "siren",
  "smoke",
  "window",
];

/** Whether people need a device's changes after a break-in, fire or flood, which may also cut the power or destroy the card. */
export function isDoorOrAlarm(device: DeviceInfo): boolean {
  return DOORS_AND_ALARMS.includes(device.class);
}

/** Keeps the first entries and the last, which counts those in between, so that the final state is always right. */
export function thinned<Item extends Pick<Entry, "snapshot">>(items: readonly Item[], limit: number): Item[] {
  const last = items.at(-1);
  if (last === undefined || items.length <= limit) return [...items];
  const merged = items.slice(limit - 1);
  const skipped = merged.reduce((sum, { snapshot }) => sum + 1 + (snapshot.skipped ?? 0), -1);
  return [...items.slice(0, limit - 1), { ...last, snapshot: { ...last.snapshot, skipped } }];
}

/**
 * Decides whether a state belongs in a device's list of changes. Readings and totals do not, and nor does a new reason for
 * the same value.
 *
 * @param before the state at the last change; undefined for the first since the node started
 */
export function snapshotOf(
  device: DeviceInfo,
  state: DeviceState,
  before: DeviceState | undefined,
): Snapshot | undefined {
  // Without a problem, it is only starting or being reconfigured.
  if (state.status === "unknown" && state.problem === undefined) return undefined;
  const status = state.status === "unknown" ? "failed" : state.status;
  const tracked = trackedPart(device, state);
  const earlier = before && trackedPart(device, before);
  if (state.status === before?.status && isDeepStrictEqual(tracked, earlier)) return undefined;
  if (status !== "ok") return { status, ...tracked, note: state.problem?.slice(0, MAX_NOTE_LENGTH) };
  const units = unitsOf(device, tracked.values);
  if (state.thermostat !== undefined)
    return { status, ...tracked, units, by: thermostatActorOf(state, before) };
  const by = actorOf(state, before);
  const main = device.channels[0]?.name ?? "";
  const hasReason =
    by === undefined && earlier !== undefined && tracked.values[main] !== earlier.values[main];
  const why = (state.cover && state.warning) ?? state.reason?.text;
  const note = hasReason ? why?.slice(0, MAX_NOTE_LENGTH) : undefined;
  return { status, ...tracked, units, by, note };
}

function trackedPart(
  { channels, kind }: DeviceInfo,
  state: DeviceState,
): Pick<Snapshot, "values" | "mode" | "activity"> {
  const motion = state.cover?.motion;
  // A movement is one change, whatever positions it passes.
  if (motion !== undefined && motion !== "stopped") return { values: {}, mode: motion };
  const measures = kind === "sensor" || kind === "counter";
  const values = channels.flatMap(({ hidden, name, type }, index) => {
    // So is a fade.
    const value = state.fade?.to ?? state.values[name];
    const isTracked = type === "binary" || (index === 0 && !measures);
    return isTracked && hidden !== true && value !== undefined ? [[name, value] as const] : [];
  });
  return {
    values: Object.fromEntries(values),
    mode: state.fade === undefined ? state.thermostat?.mode : FADING,
    activity: state.thermostat?.activity,
  };
}

function unitsOf({ channels }: DeviceInfo, values: Snapshot["values"]): Snapshot["units"] {
  const measured = channels.filter(({ name, type }) => type !== "binary" && values[name] !== undefined);
  return measured.length === 0
    ? undefined
    : Object.fromEntries(measured.map(({ name, unit }) => [name, unit]));
}

/** A thermostat names whoever chose its target. They did not switch its output, or bring that target back after an override. */
function thermostatActorOf(state: DeviceState, before: DeviceState | undefined): Actor | undefined {
  const { changedBy, reason, thermostat, values } = state;
  if (before?.thermostat === undefined) return undefined;
  if (thermostat?.mode !== before.thermostat.mode)
    return reason?.source === "command" ? changedBy : undefined;
  const isKeptOff = thermostat.activity === "off" && before.thermostat.activity !== "off";
  if (values["target"] === before.values["target"] && !isKeptOff) return undefined;
  const wasOverruled = before.reason?.source === "override" || before.reason?.source === "standing";
  return wasOverruled && (reason?.source === "command" || reason?.source === "default")
    ? undefined
    : changedBy;
}

/** A state keeps naming its last actor, who must not be blamed for later changes, or for the state after a restart. */
function actorOf(
  { at, changedAt, changedBy }: DeviceState,
  before: DeviceState | undefined,
): Actor | undefined {
  if (before === undefined) return changedBy?.type === "restart" ? changedBy : undefined;
  // An output that went off while it was out of reach has had a fault, as its reason says.
  if (before.status === "unknown" && changedBy?.type === "stop") return undefined;
  const isNew = changedAt !== before.changedAt || (changedAt !== undefined && changedAt === at);
  return isNew && before.status !== "failed" ? changedBy : undefined;
}
