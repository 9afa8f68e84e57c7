// Devices that only serve a thermostat or a sequence are folded into its tile. A cover's relays and contact are not devices.
import {
  type DeviceAlarm,
  type DeviceState,
  regulatedBy,
  shownChannels,
  titleOf,
} from "@pi-controller/device-model";
import type { ListedDevice } from "./live/device-store.ts";
import { type Note, surpriseOf } from "./notes.ts";
import { lockoutOf } from "./protection.ts";

export function hasParts({ kind }: ListedDevice): boolean {
  return kind === "thermostat" || kind === "sequence";
}

export function isPartOf(whole: ListedDevice, device: ListedDevice): boolean {
  if (regulatedBy(whole).includes(device.name)) return true;
  if (device.room !== undefined && whole.room !== undefined && device.room !== whole.room) return false;
  // A thermostat's tile would not show the humidity that its sensor also measures.
  if (whole.thermostat?.sensor === device.name) return shownChannels(device).length <= 1;
  const isUsedByHand = device.virtual === true || device.class === "light" || device.class === "outlet";
  return device.kind === "switch" && !isUsedByHand && device.runBy?.includes(whole.name) === true;
}

/** Leaves out the parts of the listed thermostats and sequences. */
export function foldParts<Device extends ListedDevice>(devices: readonly Device[]): Device[] {
  const wholes = devices.filter(hasParts);
  return devices.filter((device) => !wholes.some((whole) => isPartOf(whole, device)));
}

export interface Reported {
  readonly device: ListedDevice;
  readonly state: DeviceState;
}

interface Trouble {
  readonly notes: readonly Note[];
  readonly alarms: readonly DeviceAlarm[];
  /** Whether a part has failed or tripped. */
  readonly hasFault: boolean;
}

/** The surprises and alarms of a device and of its parts. */
export function troubleOf(whole: Reported, parts: readonly Reported[]): Trouble {
  const { device, state } = whole;
  const [own, ofParts] = [surpriseOf(device.kind, state), partNoteOf(whole, parts)];
  // A thermostat's warning repeats the trouble of its part.
  const isRepeated = device.kind === "thermostat" && ofParts !== undefined && own[0] === state.warning;
  const alarms = [whole, ...parts].flatMap((each) => each.device.alarms ?? []);
  return {
    notes: [isRepeated ? [] : own, ofParts?.note ?? []].filter((note) => note.length > 0),
    alarms: [...new Map(alarms.map((alarm) => [alarm.rule, alarm])).values()],
    hasFault: ofParts?.isFault === true,
  };
}

interface PartNote {
  readonly note: Note;
  /** Whether it needs a person. */
  readonly isFault: boolean;
}

/** The most urgent news about the parts of a working device. Undefined if they are well, or its own state says the same. */
function partNoteOf(whole: Reported, parts: readonly Reported[]): PartNote | undefined {
  if (whole.state.status !== "ok") return undefined;
  const notes = parts.flatMap((part) => noteOfPart(whole, part) ?? []);
  const first = notes.find(({ isFault }) => isFault) ?? notes[0];
  return first && notes.length > 1
    ? { ...first, note: [...first.note, ` (and ${notes.length - 1} more)`] }
    : first;
}

function noteOfPart(whole: Reported, { device, state }: Reported): PartNote | undefined {
  const title = titleOf(device);
  if (state.status === "failed") {
    const mayBeOn = device.kind === "switch" || device.kind === "dimmer";
    return { note: [`${title} has failed${mayBeOn ? ", and may be on" : ""}`], isFault: true };
  }
  // A thermostat reports the blocks, trips and overrides of its outputs itself.
  if (whole.device.kind === "thermostat" && state.status !== "unknown" && state.warning === undefined)
    return undefined;
  const lockout = lockoutOf(state);
  if (lockout !== undefined)
    return { note: [`${title}: ${lockout.type} ${lockout.cause}`], isFault: lockout.type === "tripped" };
  const surprise = surpriseOf(device.kind, state);
  if (surprise.length > 0) return { note: [`${title}: `, ...surprise], isFault: false };
  const runsAlone = state.values["on"] === 1 && whole.state.values["on"] !== 1;
  return runsAlone ? { note: [`${title} is on`], isFault: false } : undefined;
}
