import { readNumber } from "@pi-controller/schema";
import type { PayloadFields } from "@pi-controller/schema/payload";

export type Message = readonly [topic: string, payload: string];
export type FieldValue = PayloadFields[string] | undefined;

/**
 * Where a report comes from. Only a measurement is fresh.
 * - `measurement`: the device has just said so.
 * - `echo`: a bridge repeats our command as the state, once the device has acknowledged receiving it.
 * - `replay`: the broker or a bridge had stored it, for any length of time.
 */
export type Origin = "measurement" | "echo" | "replay";

/** News about a device or its bridge, other than its state. */
export type Notice =
  /** The device has booted or rejoined its network. */
  | { readonly type: "started" }
  /** The bridge is about to send its cache. */
  | { readonly type: "replay"; readonly afterMs: number }
  /** The address no longer leads to the device. */
  | { readonly type: "gone"; readonly problem: string };

/** A `full` report answers a query with everything that the device measures. A `partial` one may leave anything out. */
export type Coverage = "full" | "partial";

/** What one message says about a device. Each kind reads its own part. */
export interface Report {
  /** A sensor's readings. */
  readonly fields?: PayloadFields;
  /** Undefined if the dialect cannot tell. */
  readonly coverage?: Coverage | undefined;
  /** The word for on or off, a button's action, or a cover's movement. */
  readonly state?: FieldValue;
  /** A valve has obeyed "off", but is not closed yet. */
  readonly isClosing?: boolean;
  /** A dimmer's level or a cover's position. */
  readonly percent?: number | undefined;
  readonly traits?: Traits | undefined;
}

/** An output's own settings and abilities, as far as it has told them. Only `startsOff` and `hasBackstop` are ever changed. */
export interface Traits {
  /** After this time on it switches itself off. Infinity if it has no such limit. */
  readonly maxOnMs?: number;
  /** Whether that time limits how long it is off instead. */
  readonly isLimitInverted?: boolean;
  /** Whether it is always off after a power cut. */
  readonly startsOff?: boolean;
  /** The property that sets this, if the firmware has several, with the value for off. */
  readonly startOffSetting?: Readonly<Record<string, string | boolean>>;
  /** Whether another relay that shares this setting is on. It may feed a freezer of which the node knows nothing. */
  readonly feedsOtherLoad?: boolean;
  /** The parts that name those relays. Only set by Zigbee devices with one setting for all, since they have no backstop. */
  readonly otherPartsOn?: readonly string[];
  /** The firmware has refused the command for its timer. */
  readonly lacksTimer?: boolean;
  /** See `Dialect.setBackstop`. It does not count as a `maxOnMs`. */
  readonly hasBackstop?: boolean;
  /** The command for a dimmer's level, if the firmware has several. */
  readonly levelCommand?: string;
}

/** The topics and payloads of one device. It does no I/O. */
export interface Dialect {
  /** The first one is named in messages. */
  readonly topics: readonly string[];
  /** The device is offline while any of these says so. */
  readonly availability: readonly string[];
  /** Make the device report its state. */
  readonly queries: readonly Message[];
  /** For a device that ignores `queries`. */
  readonly fallbackQueries?: readonly Message[];
  /** Make an output report its traits. */
  readonly traitQueries?: readonly Message[];
  /** Tells the owner how to keep the output off after a power cut. */
  readonly powerOnAdvice?: string;
  /** Cancels the timer of an output that is off, if going off does not. */
  readonly clearTimer?: readonly Message[];
  /** Whether a cover at rest ignores a stop. Radio motors such as Somfy RTS go to their favourite position instead. */
  readonly ignoresStopAtRest?: boolean;
  /** Whether a contact reports "on" for open. */
  readonly isInverted?: boolean;
  /** Set if a bridge with a cache speaks for the device. It publishes a command's `echoedField` as the state. */
  readonly bridge?: {
    readonly baseTopic: string;
    readonly friendlyName: string;
    readonly echoedField: string;
  };
  /** Further topics for `notice`. The device also works if the broker denies them. */
  readonly noticeTopics?: readonly string[];
  /** Sees each live message on any of the device's topics. @param fields undefined for an empty message */
  notice?(topic: string, fields: PayloadFields | undefined): Notice | undefined;
  read(topic: string, fields: PayloadFields): Report;
  /** @param value 0 or 1, or a dimmer's level in % */
  set(value: number, traits?: Traits): readonly Message[];
  /** Has the output stay off after a power cut. The device stores that. Empty while that could keep another load off. */
  startOff?(traits: Traits): readonly Message[];
  /** Has a device that is on go off after this time. Infinity cancels that. */
  setTimer?(seconds: number, traits: Traits): readonly Message[];
  /** Stores or removes a limit of about two minutes for this relay alone. It also applies after a power cut, and `setTimer` restarts it. */
  setBackstop?(isSet: boolean): readonly Message[];
  /** Empty if it cannot go to that position. @param order 0 is closed, and 100 open */
  move(order: number | "stop"): readonly Message[];
}

export function onOff(value: number): "ON" | "OFF" {
  return value > 0 ? "ON" : "OFF";
}

/** Undefined for a position between the ends. */
export function coverWord(order: number | "stop"): "Open" | "Close" | "Stop" | undefined {
  if (order === "stop") return "Stop";
  return order === 0 ? "Close" : order === 100 ? "Open" : undefined;
}

/** Undefined for anything but a number in range. Only zero becomes 0 %. */
export function toPercent(value: FieldValue, full = 100): number | undefined {
  const amount = readNumber(String(value));
  // Some Zigbee lamps report 255 of 254.
  if (amount === undefined || amount < 0 || amount > full * 1.005) return undefined;
  return amount === 0 ? 0 : Math.max(1, Math.round((100 * Math.min(amount, full)) / full));
}

/** Only 0 % becomes zero. */
export function fromPercent(percent: number, full = 100): number {
  return percent === 0 ? 0 : Math.max(1, Math.round((percent * full) / 100));
}

/** The fields of a nested object, by their names within it. */
export function within(fields: PayloadFields, parent: string): PayloadFields {
  const inner = Object.entries(fields).filter(([name]) => name.startsWith(`${parent}.`));
  return Object.fromEntries(inner.map(([name, value]) => [name.slice(parent.length + 1), value]));
}
