// Finds a sensor's values among the fields of a payload. All sources share it, so that they accept and refuse the same.
import type { Channel } from "@pi-controller/device-model";
import type { PayloadFields } from "@pi-controller/schema/payload";
import type { DeviceSettings } from "../../contract/index.ts";
import { rangeOf } from "../../kinds/ranges.ts";
import { DEFAULT_CHANNEL } from "../../kinds/source-channels.ts";
import { probePathOf } from "../../mqtt/dialects/tasmota-probes.ts";
import type { Notations } from "../saved-states.ts";
import { isFaultCode } from "./fault-codes.ts";
import { calibrated, deliveredChannels, readValue } from "./reading.ts";

export interface PayloadReading {
  /** By channel, before calibration. */
  readonly values: ReadonlyMap<string, number>;
  /** By channel, such as `is “5 kW”, but must be in W`. */
  readonly refusals: ReadonlyMap<string, string>;
  /** The channels whose fields say that the probe has failed, with a value such as `nan` or an impossible number. */
  readonly failed: readonly string[];
  /** The channels that have no field. */
  readonly absent: readonly string[];
  /** The names of the fields that belong to no channel. Their values are never quoted, since they may be passwords. */
  readonly ignored: readonly string[];
  /** Pass these to the next call. */
  readonly notations: Notations;
}

/** A sensor's earlier messages. */
export interface Earlier {
  /** Where the settings fix no name or unit, a change of either is refused. */
  readonly notations?: Notations | undefined;
  /** The last accepted value of each channel. */
  readonly values?: ReadonlyMap<string, number>;
}

/** One channel's field. Without `amount` and `refusal`, it has no value. */
interface FieldReading {
  readonly amount?: number;
  readonly unit?: string;
  readonly refusal?: string;
  readonly hasFailed?: boolean;
}

/** How programs say that they have no value at the moment. */
const NO_VALUE = /^(null|none|nil|-?nan|n\/a|undefined|unknown|unavailable|-*)$/i;
const ERROR_WORD = /^([-+]?inf(inity)?|ovf|err(or)?|fail(ed|ure)?|fault|invalid|offline|disconnected)$/i;
/** Names of fields that programs and web services send in place of a value. */
const ERROR_NAME =
  /err|fail|fault|retry|^(status|exit|http|response|return)?[-_]?code$|^(cod|rc|exit|http|id|message|msg|detail|pass(key|word)|token)$/i;
/** A detector may call its value so, but a number under such a name is a result code. */
const STATUS_NAME = /^(http[-_]?)?status$|^(ok|success)$/i;
/** Fields that devices send besides their readings, and the units in which they can be the reading. */
const SIDE_FIELDS: readonly (readonly [name: RegExp, unit: RegExp])[] = [
  [/^(rssi|linkquality)$/i, /^(dBm?|%|)$/],
  [/^(batt|battery|hum|humidity)$/i, /^(%.*|m?V|k?Wh?|Ah?|g\/.*|)$/],
  [/^(uptime|time|timestamp)$/i, /^(m?s|sec.*|min.*|h|hours|d|days|)$/],
];
const MAX_QUOTE_LENGTH = 80;
const MAX_NAMES_LENGTH = 240;

/** Takes every value that can be read. A channel that is missing, or has a value such as `null`, is left out. */
export function readPayload(
  settings: DeviceSettings,
  fields: PayloadFields,
  earlier: Earlier = {},
): PayloadReading {
  const channels = deliveredChannels(settings);
  const paths = new Map(Object.entries(settings.paths ?? {}));
  const names = Object.keys(fields);
  const ignored = new Set(names);
  const values = new Map<string, number>();
  const refusals = new Map<string, string>();
  const failed: string[] = [];
  const absent: string[] = [];
  const notations = new Map(Object.entries(earlier.notations ?? {}));
  for (const channel of channels) {
    const last = notations.get(channel.name);
    const path = last?.probePath ?? paths.get(channel.name);
    const name = findField(channel, names, { channels, path, lastName: last?.name });
    if (name === undefined) {
      absent.push(channel.name);
      continue;
    }
    ignored.delete(name);
    const text = String(fields[name]).trim();
    // A form sends the inputs that were left blank.
    if (text === "" && channels.length > 1) continue;
    const field = { name, text, lastUnit: last?.unit, previous: earlier.values?.get(channel.name) };
    const { amount, hasFailed, refusal, unit = "" } = readField(settings, channel, field);
    if (hasFailed === true) failed.push(channel.name);
    if (refusal !== undefined) refusals.set(channel.name, `is ${quoted(text)}, but ${refusal}`);
    if (amount === undefined) continue;
    values.set(channel.name, amount);
    // A value that a person sends by hand must not lock the device out.
    notations.set(channel.name, {
      name: name === DEFAULT_CHANNEL ? (last?.name ?? name) : name,
      unit: unit || (last?.unit ?? ""),
      ...(settings.mqtt?.tasmota !== undefined && {
        probePath: last?.probePath ?? probePathOf(name, fields),
      }),
    });
  }
  return {
    values,
    refusals,
    failed,
    absent,
    ignored: [...ignored],
    notations: Object.fromEntries(notations),
  };
}

/** Whether a word, such as `nan` or `unavailable`, says that the device has no value. */
export function meansFailure(text: string): boolean {
  return NO_VALUE.test(text) || ERROR_WORD.test(text);
}

interface Field {
  readonly name: string;
  readonly text: string;
  readonly lastUnit: string | undefined;
  readonly previous: number | undefined;
}

function readField(
  settings: DeviceSettings,
  channel: Channel,
  { lastUnit, name, previous, text }: Field,
): FieldReading {
  // Zigbee2MQTT sends null for whatever a device has yet to report.
  if (NO_VALUE.test(text))
    return { hasFailed: previous !== undefined || settings.mqtt?.zigbee2mqtt === undefined };
  const read = readValue(channel, text, lastUnit);
  if (typeof read === "string") return { refusal: read, hasFailed: meansFailure(text) };
  const [min, max] = rangeOf(settings, channel) ?? [-Infinity, Infinity];
  const value = calibrated(settings, channel.name, read.amount);
  if (value < min || value > max)
    return { refusal: `must be from ${min} to ${max} (see the setting ranges)`, hasFailed: true };
  if (isFaultCode(settings, channel, { value: read.amount, previous, field: name }))
    return { refusal: "that is what a faulty probe sends", hasFailed: true };
  return read;
}

interface Search {
  readonly channels: readonly Channel[];
  readonly path: string | undefined;
  readonly lastName: string | undefined;
}

function findField(
  channel: Channel,
  names: readonly string[],
  { channels, lastName, path }: Search,
): string | undefined {
  const find = (wanted: string): string | undefined =>
    names.includes(wanted) ? wanted : names.find((name) => name.toLowerCase() === wanted.toLowerCase());
  const isOnly = channels.length === 1;
  const named = find(channel.name) ?? (isOnly ? find(DEFAULT_CHANNEL) : undefined);
  if (path !== undefined) {
    // pictl uses the channels' names. In a device's own payload, such a name may mean something else.
    const hasOnlyChannels = names.every(
      (name) => name === named || channels.some((each) => each.name === name),
    );
    const dotted = path.replaceAll(/\[(\d+)\]/g, ".$1").replace(/^\$?\./, "");
    return find(path) ?? find(dotted) ?? (hasOnlyChannels ? named : undefined);
  }
  if (named !== undefined || !isOnly || channel.name !== DEFAULT_CHANNEL) return named;
  // A sensor that names no channel adopts the name of its first value.
  if (lastName !== undefined) return find(lastName);
  return names.length === 1 ? names.find((name) => canNameReading(name, channel)) : undefined;
}

function canNameReading(path: string, { type, unit }: Channel): boolean {
  return path
    .split(".")
    .every(
      (name) =>
        !ERROR_NAME.test(name) &&
        (type === "binary" || !STATUS_NAME.test(name)) &&
        SIDE_FIELDS.every(([side, units]) => !side.test(name) || units.test(unit)),
    );
}

/** Such as `power is “5 kW”, but must be in W`. Empty without refusals. */
export function describeRefusals(refusals: PayloadReading["refusals"]): string {
  return [...refusals].map((refusal) => refusal.join(" ")).join("; ");
}

/** Explains a payload with neither values nor refusals. It completes "The report had". */
export function describeMissing(
  settings: DeviceSettings,
  fields: PayloadFields,
  { ignored }: PayloadReading,
): string {
  if (Object.keys(fields).length === 0) return "no fields, or invalid JSON";
  const paths = new Map(Object.entries(settings.paths ?? {}));
  const wanted = deliveredChannels(settings).map(({ name }) => paths.get(name) ?? name);
  const advice = `. To read another field, name it in the setting paths: ${listNames(ignored)}`;
  const names = wanted.join(" or ");
  const missing = names === DEFAULT_CHANNEL ? "no value that can be read" : `no value for ${names}`;
  return `${missing}${ignored.length > 0 ? advice : ""}`;
}

export function listNames(names: readonly string[]): string {
  return oneLine(names.join(", "), MAX_NAMES_LENGTH);
}

export function quoted(text: string): string {
  return `“${oneLine(text, MAX_QUOTE_LENGTH)}”`;
}

function oneLine(text: string, maxLength: number): string {
  const line = text.replaceAll(/[\s\p{Cc}]+/gu, " ").trim();
  return line.length > maxLength ? `${line.slice(0, maxLength)}…` : line;
}
