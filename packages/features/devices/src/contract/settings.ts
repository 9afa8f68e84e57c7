import {
  channelNameSchema,
  channelSchema,
  type DeviceKind,
  deviceClasses,
  deviceInfoSchema,
  deviceKindSchema,
  formulaSchema,
  meterSchema,
  sensorSourceSchema,
  textWithFormulasSchema,
  tileLabelsSchema,
} from "@pi-controller/device-model";
import {
  bcmSchema,
  deviceFilesSchema,
  expanderChipSchema,
  serialPortsSchema,
} from "@pi-controller/hardware/schemas";
import { displayNameSchema, dnsLabelSchema } from "@pi-controller/schema";
import * as z from "zod";
import { coverSettingsSchema } from "./cover.ts";
import { thermostatSettingsSchema } from "./thermostat.ts";

/** The longest timed command, and the highest `maxOnSeconds`. */
export const MAX_DURATION_SECONDS = 7 * 24 * 3_600;
/** The longest time for which a block can be lifted. */
export const MAX_LIFT_SECONDS = 3_600;
export const MAX_DEVICES_PER_NODE = 256;
export const MAX_CHANNELS = 16;
/** How often one sensor publishes reported values. Faster reports are merged, and the newest value of each channel wins. */
export const REPORT_RATE = { burst: 20, perSecond: 5 } as const;

export const durationSecondsSchema = z.number().min(0.05).max(MAX_DURATION_SECONDS);
const amountSchema = z.number().min(-1e12).max(1e12);
const unitSchema = displayNameSchema.max(12, "must have at most 12 characters");
const pulseWidthSchema = z.int().min(100).max(5_000);

/** A reading becomes `reading * scale + offset`. */
export const calibrationSchema = z.strictObject({
  offset: amountSchema.optional(),
  scale: amountSchema.refine((scale) => scale !== 0, "must not be 0").optional(),
  /** Replaces the chip's unit, as when an ADC measures soil moisture. */
  unit: unitSchema.optional(),
});
export type Calibration = z.infer<typeof calibrationSchema>;

/** How one channel is shown. The unit, type and decimals define it, which only a sensor with a `source` can do. */
const channelSettingsSchema = z.strictObject({
  displayName: displayNameSchema.optional(),
  /** Leaves it out of lists, history and metrics. Rules can still read it. */
  hidden: z.boolean().optional(),
  unit: unitSchema.optional(),
  type: channelSchema.shape.type.optional(),
  decimals: channelSchema.shape.decimals.optional(),
});

/** A broker drops the connection for a wildcard or an invalid character, and `$share/` would hide the real topic. */
const topicSchema = z
  .string()
  .max(200)
  .regex(
    /^(?!\$(?!SYS\/))[^+#\p{Cc}\p{Cs}\p{NChar}]+$/u,
    "must be a name or topic without +, # or a leading $",
  );
const wordSchema = z.union([z.string().min(1).max(200), z.number(), z.boolean()]);

/** The fields of `mqtt` that say where a device is. It has exactly one of them. */
export const mqttPresets = ["zigbee2mqtt", "tasmota", "shelly", "esphome", "topic"] as const;
export type MqttPreset = (typeof mqttPresets)[number];

export const mqttAddressSchema = z
  .strictObject({
    /** The friendly name in Zigbee2MQTT. */
    zigbee2mqtt: topicSchema,
    /** A Tasmota device's topic. */
    tasmota: topicSchema,
    /** A Shelly's MQTT prefix. */
    shelly: topicSchema,
    /** An ESPHome entity's topic, without `/state`. */
    esphome: topicSchema,
    /** Any other topic that has the state. */
    topic: topicSchema,
    /** Zigbee2MQTT's base topic. */
    baseTopic: topicSchema,
    /** One of several relays, endpoints or buttons. */
    part: z.union([
      z.int().min(0).max(999),
      z
        .string()
        .regex(/^(?!-|\d{4,}$)[\w:-]{1,40}$/, "must be a number from 0 to 999, or a name such as left"),
    ]),
    /** Where the value is in JSON, such as `ENERGY.Power`. */
    field: z.string().min(1).max(128),
    /** Where an output with `topic` takes commands. */
    commandTopic: topicSchema,
    /** Where a cover with `topic` takes a position from 0 (closed) to 100. */
    positionTopic: topicSchema,
    /** A topic that says `online` or `offline`. */
    availabilityTopic: topicSchema,
    payloadOn: wordSchema,
    payloadOff: wordSchema,
    payloadStop: wordSchema,
    stateOn: wordSchema,
    stateOff: wordSchema,
    /** A dimmer's number for 100 %. */
    maxLevel: z.int().min(1).max(65_535),
    short: wordSchema,
    long: wordSchema,
    double: wordSchema,
    /** Whether to set the device's own timer. With `false`, the owner accepts that an output which fails safe has none. */
    timer: z.boolean(),
    /** It disconnects between reports, so being offline is no fault. */
    sleeps: z.boolean(),
  })
  .partial();
export type MqttAddress = z.infer<typeof mqttAddressSchema>;

export function mqttPresetOf(address: MqttAddress): MqttPreset {
  return mqttPresets.find((preset) => address[preset] !== undefined) ?? "topic";
}

/** The settings of all kinds in one flat object, which suits flags and YAML. `settingsOfKind` says which ones apply. */
export const deviceSettingsSchema = z.strictObject({
  kind: deviceKindSchema.describe("What kind of device it is"),
  displayName: displayNameSchema.optional().describe("The name that people see, such as Garden pump"),
  room: displayNameSchema.optional().describe("The room that it is shown in"),
  class: z
    .enum(deviceClasses)
    .optional()
    .describe("What it is, such as light, valve, door or motion; it chooses words and icons"),
  ...tileLabelsSchema.shape,
  confirm: z.boolean().optional().describe("Ask a person before operating it"),
  channels: z
    .record(channelNameSchema, channelSettingsSchema)
    .optional()
    .describe("Names or hides channels; for a sensor with a source, also their unit, type and decimals"),

  source: deviceInfoSchema.shape.source.describe(
    "Connects it through a command, or a sensor also through the API",
  ),
  formula: formulaSchema
    .optional()
    .describe("Computes a sensor's value from other devices, such as collector - tank"),
  paths: z
    .record(channelNameSchema, z.string().min(1).max(128))
    .optional()
    .describe("Where each channel is in a report or a command's output, such as power=ENERGY.Power"),
  ranges: z
    .record(channelNameSchema, z.string().min(1).max(64))
    .optional()
    .describe("The values that each channel accepts after calibration, such as humidity=0..100"),
  command: z
    .string()
    .max(4_096)
    .regex(/^[^\0]*$/, "must not contain a NUL character")
    .regex(/\S/, "must not be empty")
    .optional()
    .describe(
      "A shell command that prints its values or presses, or sets it; it runs in the sandbox of jobs",
    ),
  stream: z
    .boolean()
    .optional()
    .describe("The command keeps running, and prints or reads a line for each value"),
  text: textWithFormulasSchema
    .min(1)
    .max(500)
    .optional()
    .describe(
      "A text for an output's command to show, with formulas in braces, such as CPU {pi-a.temperature}",
    ),
  timeoutSeconds: z
    .number()
    .min(1)
    .max(600)
    .optional()
    .describe("The longest time that the command may take"),
  busDevices: z
    .array(
      z
        .string()
        .regex(
          /^(i2c-\d{1,2}:0x[0-7][0-9a-f]|spi-\d{1,2}\.\d)$/,
          "must be a device such as i2c-1:0x48 or spi-0.0",
        ),
    )
    .max(16)
    .optional()
    .describe("The I2C and SPI devices that the command uses, such as i2c-1:0x48"),
  serialPorts: serialPortsSchema
    .optional()
    .describe("The serial ports that the command opens, such as /dev/ttyUSB0"),
  deviceFiles: deviceFilesSchema
    .optional()
    .describe("The device files that the command opens, such as /dev/i2c-1 or /dev/cec0"),
  gpios: z
    .array(bcmSchema)
    .max(28)
    .optional()
    .describe("The GPIOs that the command claims. It gets the header's GPIO chip for them"),
  ...sensorSourceSchema.partial().shape,
  gpio: sensorSourceSchema.shape.gpio.describe(
    "The GPIO that it is wired to, such as 17, or the pin of its expander",
  ),
  expander: expanderChipSchema.optional().describe("The I/O expander that has its pin, at bus and address"),
  mqtt: mqttAddressSchema.optional().describe("Where it is on the MQTT broker, such as tasmota=boiler"),
  activeLow: z.boolean().optional().describe("A low level means on, closed or pressed"),

  afterRestart: z
    .enum(["off", "on", "last"])
    .optional()
    .describe(
      "An output's state after a restart. By default last if it has a class and need not fail safe, and otherwise off",
    ),
  maxOnSeconds: durationSecondsSchema.optional().describe("The longest time that an output stays on"),
  afterMaxOn: z
    .enum(["trip", "off"])
    .optional()
    .describe(
      "Whether reaching the longest time on keeps it off until a person resets it, or only switches it off",
    ),
  unattendedSeconds: z
    .union(
      [z.int().min(0).max(MAX_DURATION_SECONDS), z.enum(["forever"])],
      "must be a whole number of seconds, or forever",
    )
    .optional()
    .describe("How long an output may stay on after the peer has crashed or hung, or forever"),
  pulseMs: z
    .int()
    .min(50)
    .max(60_000)
    .optional()
    .describe("Makes a switch momentary, with this pulse; also a door's pulse"),
  interlock: dnsLabelSchema.optional().describe("A group of this node's outputs, of which at most one is on"),
  deadTimeMs: z
    .int()
    .min(0)
    .max(600_000)
    .optional()
    .describe("The pause between two outputs of an interlock, or before a shutter reverses"),
  powerMilliwatts: z.number().min(0).max(100_000).optional().describe("What it draws from the board"),
  frequencyHz: z.number().min(1).max(100_000).optional().describe("A dimmer's PWM frequency"),
  minPulseMicroseconds: pulseWidthSchema.optional().describe("A servo's pulse width at 0°"),
  maxPulseMicroseconds: pulseWidthSchema.optional().describe("A servo's pulse width at its largest angle"),
  maxAngle: z.int().min(1).max(360).optional().describe("A servo's largest angle, in degrees"),
  releaseWhenOff: z
    .boolean()
    .optional()
    .describe("A servo that is off gets no signal, instead of the one for 0°. This stops a continuous servo"),

  pull: z.enum(["up", "down", "none"]).optional().describe("An input's pull resistor"),
  debounceMs: z.number().min(0).max(10_000).optional().describe("How long an input must be stable"),
  unit: unitSchema
    .optional()
    .describe("The unit of a counter, a number or a sensor with a source, such as L or kWh"),
  meter: meterSchema.optional().describe("What a counter, or a sensor's first total, meters"),
  maxPerHour: z
    .number()
    .min(1e-6)
    .max(1e12)
    .optional()
    .describe("The most that a sensor's meter can count in an hour; a steeper rise is a wrong reading"),
  unitsPerPulse: z.number().min(1e-6).max(1e6).optional().describe("How much one pulse counts"),
  startCount: z.number().min(0).max(1e12).optional().describe("Sets a counter to this value"),
  ratePer: z.enum(["second", "minute", "hour"]).optional().describe("The time unit of a counter's rate"),

  intervalSeconds: z.number().min(0.1).max(86_400).optional().describe("How often it reports a reading"),
  calibration: z
    .record(channelNameSchema, calibrationSchema)
    .optional()
    .describe("An offset, a scale and a unit for each channel that needs them"),

  virtual: z
    .boolean()
    .optional()
    .describe("Makes a switch virtual: it has no pin, and only stores its state"),
  min: amountSchema.optional().describe("The lowest value of a number, or target of a thermostat"),
  max: amountSchema.optional().describe("The highest value of a number, or target of a thermostat"),
  step: z.number().min(1e-6).max(1e12).optional().describe("The distance between two values of a number"),
  initial: amountSchema.optional().describe("A number's value until someone sets it; by default min"),
  ...thermostatSettingsSchema.shape,
  ...coverSettingsSchema.shape,
});
export type DeviceSettings = z.infer<typeof deviceSettingsSchema>;
export type SettingName = keyof DeviceSettings;

const labels = ["kind", "displayName", "room", "icon", "show", "channels"] as const;
const common = [...labels, "gpio"] as const;
const onExpander = ["expander", "bus", "address"] as const;
const output = [...common, "confirm", "afterRestart", "unattendedSeconds", "powerMilliwatts"] as const;
const input = [...common, "activeLow", "pull", "debounceMs"] as const;
const script = [
  "source",
  "command",
  "timeoutSeconds",
  "deviceFiles",
  "busDevices",
  "serialPorts",
  "gpios",
] as const;
const outputScript = [...script, "stream", "text"] as const;

/** The settings that only a command gives these kinds. */
export const scriptSettings: Readonly<Partial<Record<DeviceKind, readonly SettingName[]>>> = {
  switch: outputScript,
  dimmer: outputScript,
  contact: [...script, "stream", "intervalSeconds"],
  button: [...script, "intervalSeconds"],
};

/** The settings that each kind accepts. Its file in `kinds/` says which ones it requires. */
export const settingsOfKind: Readonly<Record<DeviceKind, readonly SettingName[]>> = {
  switch: [
    ...output,
    ...outputScript,
    "mqtt",
    ...onExpander,
    "class",
    "activeLow",
    "maxOnSeconds",
    "afterMaxOn",
    "pulseMs",
    "interlock",
    "deadTimeMs",
    "virtual",
  ],
  dimmer: [
    ...output,
    ...outputScript,
    "mqtt",
    "class",
    "activeLow",
    "maxOnSeconds",
    "afterMaxOn",
    "frequencyHz",
    "interlock",
    "deadTimeMs",
  ],
  servo: [...output, "minPulseMicroseconds", "maxPulseMicroseconds", "maxAngle", "releaseWhenOff"],
  contact: [...input, ...(scriptSettings.contact ?? []), "mqtt", ...onExpander, "class"],
  button: [...input, ...(scriptSettings.button ?? []), "mqtt", ...onExpander],
  counter: [...input, "unit", "meter", "unitsPerPulse", "startCount", "ratePer", "intervalSeconds"],
  sensor: [
    ...common,
    "mqtt",
    "meter",
    "chip",
    "bus",
    "address",
    "chipSelect",
    "serial",
    "shuntOhms",
    "referenceVolts",
    "intervalSeconds",
    "calibration",
    ...script,
    "stream",
    "formula",
    "paths",
    "ranges",
    "maxPerHour",
    "class",
    "unit",
    "staleAfterSeconds",
  ],
  sequence: [...labels, "confirm"],
  number: [...labels, "confirm", "min", "max", "step", "unit", "initial"],
  thermostat: [...labels, "confirm", ...thermostatSettingsSchema.keyof().options, "min", "max"],
  cover: [
    ...input,
    "mqtt",
    ...onExpander,
    ...coverSettingsSchema.keyof().options,
    "class",
    "confirm",
    "deadTimeMs",
    "pulseMs",
  ],
};

const sourced = [
  ...labels,
  "source",
  "paths",
  "ranges",
  "class",
  "unit",
  "meter",
  "maxPerHour",
  "calibration",
] as const;

/** The settings that a sensor accepts, by where its values come from. */
export const settingsOfSource: Readonly<
  Record<NonNullable<DeviceSettings["source"]> | "chip" | "formula" | "mqtt", readonly SettingName[]>
> = {
  chip: [...labels, ...sensorSourceSchema.keyof().options, "intervalSeconds", "calibration"],
  formula: [...labels, "formula", "class", "unit", "meter", "maxPerHour"],
  mqtt: [...sourced.filter((name) => name !== "source"), "mqtt", "staleAfterSeconds"],
  api: [...sourced, "staleAfterSeconds"],
  command: [...new Set([...sourced, ...script]), "stream", "intervalSeconds", "staleAfterSeconds"],
};

const WITHOUT_PIN: readonly SettingName[] = [
  ...labels,
  "class",
  "confirm",
  "afterRestart",
  "maxOnSeconds",
  "afterMaxOn",
  "pulseMs",
  "interlock",
  "deadTimeMs",
];

/** The settings that a device with a command accepts. An output lacks `unattendedSeconds`, since the output guard cannot reach it. */
export function settingsWithScript(kind: DeviceKind): readonly SettingName[] {
  if (kind === "sensor") return settingsOfSource.command;
  return settingsOfKind[kind].filter(
    (name) => WITHOUT_PIN.includes(name) || scriptSettings[kind]?.includes(name),
  );
}

/** Where a sensor's values come from. Undefined for a chip. */
export function originOf({
  formula,
  mqtt,
  source,
}: Pick<DeviceSettings, "formula" | "mqtt" | "source">):
  | Exclude<keyof typeof settingsOfSource, "chip">
  | undefined {
  if (formula !== undefined) return "formula";
  return mqtt === undefined ? source : "mqtt";
}

/** The defaults of omitted settings. `activeLow` is false for outputs, and for inputs true unless they are pulled down. See also `wiringOfClass`. */
export const settingDefaults = {
  /** Long enough for a relay to open, and for a shutter's motor to stop before it reverses. */
  deadTimeMs: 500,
  /** The most that software PWM can do, so that a dimmer works on any pin. */
  frequencyHz: 100,
  minPulseMicroseconds: 1_000,
  maxPulseMicroseconds: 2_000,
  maxAngle: 180,
  pull: "up",
  debounceMs: { contact: 50, button: 20, counter: 1 },
  /** About as long as a person presses a door's button. */
  doorPulseMs: 500,
  unitsPerPulse: 1,
  ratePer: "minute",
  intervalSeconds: { counter: 10, sensor: 30 },
  /** Of a sensor with the source `api`. */
  staleAfterSeconds: 900,
  /** Of a sensor's command. */
  timeoutSeconds: 15,
  /** Of a channel that its sensor's owner defines. */
  decimals: { gauge: 2, total: 3 },
  number: { min: 0, max: 100, step: 1 },
  thermostat: {
    mode: "heat",
    hysteresis: 1,
    minOnSeconds: 60,
    minOffSeconds: 60,
    overrideSeconds: 1_800,
    onStale: "off",
    minRise: 0.5,
    deadBand: 2,
    cycleSeconds: 600,
  },
} as const;

/**
 * The wiring that a contact's class implies. Motion and presence sensors drive their output high, unlike a switch to ground.
 * Undefined for other classes, and if the settings say how the sensor is wired.
 */
export function wiringOfClass(
  settings: DeviceSettings,
): Pick<DeviceSettings, "activeLow" | "pull"> | undefined {
  const { activeLow, expander, pull = expander === undefined ? "down" : "none" } = settings;
  const drivesHigh = settings.class === "motion" || settings.class === "occupancy";
  return drivesHigh && activeLow === undefined && pull !== "up" ? { activeLow: false, pull } : undefined;
}

export { isHazardousClass } from "@pi-controller/device-model";

/** Whether the kind has an output controller. See also `commandsOf`. */
export function isOutput(kind: DeviceKind): kind is "switch" | "dimmer" | "servo" {
  return kind === "switch" || kind === "dimmer" || kind === "servo";
}
