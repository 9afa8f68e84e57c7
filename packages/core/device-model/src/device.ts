import { displayNameSchema, dnsLabelSchema, nodeIdSchema, timestampSchema } from "@pi-controller/schema";
import * as z from "zod";
import { type DeviceClass, deviceClasses } from "./classes.ts";
import type { Onset } from "./demand.ts";
import { protectionSchema } from "./protection.ts";

/** Refers to a device. It is a schema of its own, because the API finds the fields to translate by it: see `names.ts`. */
export const deviceNameSchema = dnsLabelSchema.clone();

export const deviceKindSchema = z.enum([
  "switch",
  "dimmer",
  "servo",
  "contact",
  "button",
  "counter",
  "sensor",
  "number",
  "thermostat",
  "cover",
  "sequence",
]);
export type DeviceKind = z.infer<typeof deviceKindSchema>;

/** What a counter meters. */
export const meterSchema = z.enum(["energy", "gas", "water"]);
export type Meter = z.infer<typeof meterSchema>;

export const channelNameSchema = z
  .string()
  .regex(
    /^[a-z][a-z0-9_]{0,31}$/,
    "must be a channel such as temperature, of up to 32 lower-case letters, digits and _",
  );

/** A formula without the limits of `formulaSchema`, which it can exceed once it is shown with longer names. */
export const anyFormulaSchema = z.string();

/** A device, or one of its channels. */
export const channelReferenceSchema = z
  .string()
  .regex(
    /^[a-z0-9][a-z0-9-]{0,62}(\.[a-z][a-z0-9_]{0,31})?$/,
    "must be a device such as cellar, or a channel such as cellar.humidity",
  );

/**
 * One value that a device reports. A switch or sequence has `on`, a dimmer `level` (%), a servo `angle` (°), a contact `closed`, a button
 * `pressed`, a counter `count` and `rate` (and `power`, if it meters energy), a number `value`,
 * a thermostat `target`, `temperature` and `active`, a cover
 * `position` (%, 0 is closed), and a sensor one channel for each quantity that its chip measures.
 */
export const channelSchema = z.object({
  /** Its key in the `values` of a state, such as `temperature`. */
  name: channelNameSchema,
  /** A binary channel is 0 or 1, and a total only rises. */
  type: z.enum(["binary", "gauge", "total"]),
  /** Such as `°C`; empty if there is none. */
  unit: z.string().max(16),
  /** The number of decimal places that are worth showing. */
  decimals: z.int().min(0).max(6),
  /** The range that an output accepts, or that a sensor can measure. */
  min: z.number().optional(),
  /** The upper end of that range. */
  max: z.number().optional(),
  /** The distance between two values of a number, counted from `min`. */
  step: z.number().optional(),
  /** The name that its owner gave it. */
  displayName: displayNameSchema.optional(),
  /** Whether it is left out wherever the device is shown. Rules can still read it. */
  hidden: z.boolean().optional(),
  /** A binary channel's words for 0 and 1, if its device's class has its own, such as `dry` and `wet`. */
  words: z.array(z.string().max(16)).length(2).optional(),
});
export type Channel = z.infer<typeof channelSchema>;

/** The icons that a tile can have besides those of the classes. */
const OTHER_ICONS = [
  "air",
  "battery",
  "bell",
  "car",
  "clock",
  "compass",
  "computer",
  "distance",
  "energy",
  "fish",
  "humidity",
  "internet",
  "lock",
  "mail",
  "pet",
  "plant",
  "pressure",
  "screen",
  "sound",
  "sun",
  "temperature",
  "water",
  "weight",
  "wind",
] as const;

export type DeviceIconName = DeviceClass | (typeof OTHER_ICONS)[number];

export const deviceIcons: readonly DeviceIconName[] = [...deviceClasses, ...OTHER_ICONS].sort();

/** How a tile looks. A device has these settings, and a view's item can replace them. */
export const tileLabelsSchema = z.object({
  icon: z.enum(deviceIcons).optional().describe("The icon of its tile, such as bell or battery"),
  show: z
    .string()
    .regex(/^(last-event|[a-z][a-z0-9_]{0,31})$/, "must be a channel such as humidity, or last-event")
    .optional()
    .describe("The channel that its tile shows, or last-event for when it was last used or triggered"),
});
export type TileLabels = z.infer<typeof tileLabelsSchema>;

/** A device without its wiring. */
export const deviceInfoSchema = z.object({
  /** Unique in the mesh. Paths, rules and roles refer to the device by it. */
  name: deviceNameSchema,
  /** Its name in MQTT topics and Home Assistant, if that differs. Renaming a device keeps it. */
  topicName: dnsLabelSchema.optional(),
  /** The name that people see. */
  displayName: displayNameSchema,
  /** The room that it is shown in. */
  room: displayNameSchema.optional(),
  /** The id of the node that it is wired to. */
  node: nodeIdSchema,
  /** Decides which channels and commands it has. */
  kind: deviceKindSchema,
  /** One of `classesByKind`. Later releases may add more. */
  class: z.string().max(32).optional(),
  /** Whether a person is asked before a command is sent. */
  confirm: z.boolean().optional(),
  /** An output's first channel is the one that commands set. */
  channels: z.array(channelSchema).max(16),
  /** Whether it is a switch that turns itself off after a short pulse. */
  momentary: z.boolean().optional(),
  /** After how long an output goes off by itself, because of its time limit or the length of its pulse. */
  longestOnSeconds: z.number().optional(),
  /** The name of its interlock: a group of outputs on one node, of which at most one is on. */
  interlock: z.string().optional(),
  /** The quantity that the device meters, if it is a meter. */
  meter: meterSchema.optional(),
  /** Where a sensor without a chip gets its values from. With `api`, its state has a value for as long as that is fresh. */
  source: z.enum(["api", "command"]).optional(),
  /** The formula of a sensor that computes its value from other devices. */
  formula: anyFormulaSchema.optional(),
  /** Whether a reported value stays until the next one, however old it is. */
  neverStale: z.boolean().optional(),
  /** How long a reported value counts, if its sensor sets that. */
  freshForSeconds: z.number().optional(),
  /** How often a sensor is read. */
  intervalSeconds: z.number().optional(),
  /** Whether it is a virtual switch or a number, which only stores a value. */
  virtual: z.boolean().optional(),
  /** Whether it is reached through the MQTT broker. */
  mqtt: z.boolean().optional(),
  /** Whether it is an output on MQTT without a timer. It gets no thermostat or block until its owner has accepted that. */
  lacksTimer: z.boolean().optional(),
  /** What a thermostat reads and switches. */
  thermostat: z
    .object({
      sensor: deviceNameSchema,
      output: deviceNameSchema,
      mode: z.enum(["heat", "cool"]),
      hasSchedule: z.boolean(),
      /** The second output of a thermostat that both heats and cools. `output` is then its heater. */
      cooler: deviceNameSchema.optional(),
      /** Whether it has `pid`, and so the channel `power` (%). */
      isProportional: z.boolean().optional(),
    })
    .optional(),
  /** What a cover can do besides opening and closing. A door with a single button can do neither. */
  cover: z.object({ canPosition: z.boolean(), canStop: z.boolean() }).optional(),
  /** The thermostat rule or sequence that this device stands for. Only that rule can change its settings or delete it. */
  definedByRule: dnsLabelSchema.optional(),
  /** Set on the sensor that stands for its node. Nobody can add, change or delete it. */
  isNode: z.literal(true).optional(),
});
export type DeviceInfo = z.infer<typeof deviceInfoSchema> & {
  /** Only inside the peer, where `name` is the device's id: its present name, if that differs. */
  readonly renamedTo?: string;
};

/** `online` comes first, so that a node's name alone means whether it is online. */
const NODE_CHANNELS: Channel[] = [
  { name: "online", type: "binary", unit: "", decimals: 0, words: ["offline", "online"] },
  { name: "temperature", type: "gauge", unit: "°C", decimals: 1 },
  { name: "load", type: "gauge", unit: "", decimals: 2 },
  { name: "memory", type: "gauge", unit: "%", decimals: 0 },
  { name: "disk", type: "gauge", unit: "%", decimals: 1 },
  { name: "cpu", type: "gauge", unit: "%", decimals: 0 },
  { name: "power", type: "binary", unit: "", decimals: 0, words: ["low", "ok"] },
  { name: "throttled", type: "binary", unit: "", decimals: 0, words: ["no", "yes"] },
];

/**
 * The sensors that stand for nodes. Each has its node's name or, if an added device has that, a name such as `pi-a-node`.
 *
 * @param nodes of several with one name, the first gets it
 * @param isTaken whether an added device has a name
 * @returns the sensors by name
 */
export function nodeDevicesOf(
  nodes: readonly { readonly id: string; readonly name: string }[],
  isTaken: (name: string) => boolean,
): Map<string, DeviceInfo> {
  const devices = new Map<string, DeviceInfo>();
  const shared = { kind: "sensor", channels: NODE_CHANNELS, intervalSeconds: 10, isNode: true } as const;
  // Nodes whose own names are free come first, so that another's longer name cannot displace them.
  const ordered = nodes.toSorted((one, other) => Number(isTaken(one.name)) - Number(isTaken(other.name)));
  for (const { id: node, name: displayName } of ordered) {
    const name = [displayName, `${displayName.slice(0, 58)}-node`].find(
      (each) => !isTaken(each) && !devices.has(each),
    );
    if (name !== undefined) devices.set(name, { name, displayName, node, ...shared });
  }
  return devices;
}

/** The raised alarm of a rule whose condition reads a device. It has no readings, because its viewer may not see the rule's other devices. */
export const deviceAlarmSchema = z.object({
  rule: dnsLabelSchema,
  title: z.string().max(120),
  severity: z.enum(["info", "warning", "critical"]),
  /** When the alarm was raised. */
  since: timestampSchema,
});
export type DeviceAlarm = z.infer<typeof deviceAlarmSchema>;

/** The cause of an output's last change. */
export const actorSchema = z.object({
  type: z.enum(["user", "rule", "mqtt", "timer", "restart", "stop"]),
  /** The name of the user or rule. A timer is named `schedule` if it is a thermostat's. */
  name: z.string().max(128).optional(),
  /** Set if `name` is a thermostat device. Its type is then `rule`. */
  isThermostat: z.literal(true).optional(),
  /** Likewise, set if `name` is a sequence. */
  isSequence: z.literal(true).optional(),
});
export type Actor = z.infer<typeof actorSchema>;

/** The kinds of reason for an output's value. Later releases may add more. */
export const reasonSources = [
  "stop",
  "old-card",
  "block",
  "trip",
  "time-limit",
  "interlock",
  "shortest-time",
  "command",
  "fallback",
  "thermostat",
  "standing",
  "schedule",
  "sequence",
  "override",
  "restart",
  "default",
] as const;
export type ReasonSource = (typeof reasonSources)[number];

const reasonTextSchema = z.string().max(300);

/** Why an output has its value. */
export const reasonSchema = z.object({
  /** One of `reasonSources`. */
  source: z.string().max(32),
  /** Completes "On: " or "Off: ", as in "set by ann". */
  text: reasonTextSchema,
  /** When the reason expires. */
  until: timestampSchema.optional(),
  /**
   * The reason that would otherwise apply. During an emergency stop, the one that will switch the output on once the stop
   * is cleared.
   */
  overruled: z.object({ text: reasonTextSchema, value: z.number() }).optional(),
});
export type Reason = z.infer<typeof reasonSchema>;

export const pressSchema = z.enum(["short", "long", "double"]);
export type Press = z.infer<typeof pressSchema>;

/** What a device reads or has been set to, and why. */
export const deviceStateSchema = z.object({
  /** `stopped`: the emergency stop holds the output. `unknown`: not read yet, or its node is out of reach. */
  status: z.enum(["ok", "failed", "stopped", "unknown"]),
  /** By channel. Empty if the status is `failed` or `unknown`, so that a failed read is never a number. Also empty for a servo without a signal. */
  values: z.record(channelNameSchema, z.number()),
  /** When the values were read or set, or the failure was seen. A contact or button has none from a restart until it changes. */
  at: timestampSchema.optional(),
  /** When each channel that is older than `at` was read, because a report may leave channels out. */
  channelsAt: z.record(channelNameSchema, timestampSchema).optional(),
  /** The time of the oldest sensor reading that a formula's value rests on. Limits on a reading's age apply to this. */
  inputsAt: timestampSchema.optional(),
  /**
   * What a counter has counted, without its start count. Where the count jumps, because it is set or restored, this
   * starts again at zero. For a sensor with `meter`, the sum of its total's plausible rises.
   */
  consumed: z.number().optional(),
  /** How much of `consumed` came from wrong readings. Since `consumed` must not fall, it stands still until that much has been used. */
  excess: z.number().optional(),
  /** Only in the state whose reading has shown an earlier one to be too high: by how much, and when that was counted. */
  takenBack: z.object({ amount: z.number(), countedAt: timestampSchema }).optional(),
  /** How much the device's first total has risen since midnight in the mesh's time zone. Absent while the clock is not set. */
  today: z.number().optional(),
  /** The same for its other totals, by channel. */
  channelsToday: z.record(channelNameSchema, z.number()).optional(),
  /** Why the status is not `ok`. */
  problem: z.string().max(500).optional(),
  /** What needs attention although the device works: a sensor keeps failing briefly, or an output is alone in its interlock. */
  warning: z.string().max(500).optional(),
  /** Set on the `unknown` state after an edit that makes the next values incomparable with the last. */
  isReset: z.literal(true).optional(),
  /** How a button was pressed. Only the state that completes the press has it. */
  press: pressSchema.optional(),
  /** Who or what last changed an output. */
  changedBy: actorSchema.optional(),
  /** When an output, contact or button last changed, if that is known. */
  changedAt: timestampSchema.optional(),
  /** When a timed command, the maximum on-time or a thermostat's override ends. */
  until: timestampSchema.optional(),
  /** Only for an output that has values. */
  reason: reasonSchema.optional(),
  /** Set while an output is paused, or switched off against its thermostat or standing rule, even if it is blocked too. */
  isKeptOff: z.literal(true).optional(),
  /** Only for a device that can be blocked or can trip. A thermostat shows that of its output. */
  protection: protectionSchema.optional(),
  /** The last values of a virtual device whose node is out of reach. Nothing can change them meanwhile, so rules still use them. */
  lastValues: z.record(channelNameSchema, z.number()).optional(),
  /** What a device had when its node, which is out of reach, was last heard. It is only for showing. */
  lastKnown: z.object({ values: z.record(channelNameSchema, z.number()), at: timestampSchema }).optional(),
  /** Only for a thermostat. */
  thermostat: z
    .object({
      /** `manual` holds a target, and `auto` follows the schedule. */
      mode: z.enum(["off", "manual", "auto"]),
      /** Also `off` while a rule or an override keeps it off. */
      activity: z.enum(["off", "idle", "heating", "cooling"]),
    })
    .optional(),
  /** Only while a dimmer or servo fades: the value that it is heading for, and when it gets there. */
  fade: z.object({ to: z.number(), until: timestampSchema }).optional(),
  /** A sequence's current or last run. Absent before the first one since its node started. */
  sequence: z
    .object({
      /** Different for each run. */
      run: z.string().max(64),
      /** `stopped`: by a command. `interrupted`: by anything else, which `warning` names. */
      phase: z.enum(["running", "finished", "stopped", "interrupted"]),
      /** How many of its waits are over. */
      stage: z.int().min(0),
      /** Whether the rule that started it saw its trigger happen. */
      onset: z.enum(["live", "late", "resumed"]),
    })
    .optional(),
  /** A cover's `position` is missing from `values` while it is not known. */
  cover: z
    .object({
      motion: z.enum(["opening", "closing", "stopped"]),
      /** The position that it is moving to. */
      target: z.number().optional(),
    })
    .optional(),
});
export type DeviceState = z.infer<typeof deviceStateSchema>;

/** Sets an output. */
export interface DeviceCommand {
  /**
   * A number is in the unit of the device's first channel: 0 or 1 for a switch. A dimmer goes `on` at its last level.
   * Only a thermostat takes `manual` and `auto`, and only a cover `open`, `close` and `stop`.
   */
  readonly value: number | "on" | "off" | "toggle" | "manual" | "auto" | "open" | "close" | "stop";
  /** Returns the output to off after this time or, with `off`, to its earlier state. A thermostat returns to its earlier target. */
  readonly forSeconds?: number | undefined;
  /** Fades a dimmer or servo to the value in this time. */
  readonly overSeconds?: number | undefined;
  /** For a sequence, so that it moves no door which the rule that starts it may not move. By default `live`. */
  readonly onset?: Onset | undefined;
  /**
   * Marks a rule's "on" that lasts only for a while, and the "off" that ends it. Such rules share an output: it stays on until the
   * last of them has finished.
   */
  readonly isShared?: boolean | undefined;
  /** The blocking rules that the same rule's other steps can release, as a valve does for its pump. The command waits for those. */
  readonly waitsFor?: readonly string[] | undefined;
}
