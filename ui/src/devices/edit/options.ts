import { capitalized, classesOf, type DeviceKind, wordsOfClass } from "@pi-controller/device-model";
import {
  type DeviceSettings,
  settingDefaults as defaults,
  deviceSettingsSchema,
  isHazardousClass,
  isOutput,
  type SettingName,
} from "@pi-controller/devices/contract";
import { defaultStaleSeconds } from "@pi-controller/devices/mqtt";
import { afterRestartOf, reliesOnOffRule, unattendedMsOf } from "@pi-controller/devices/unattended";
import { exactDuration } from "../texts.ts";
import {
  acceptedSettings,
  FOREVER,
  inputWiringOf,
  lacksPrerequisite,
  NEVER,
  settingsOf,
  typedAddressOf,
  type Values,
} from "./draft.ts";
import type { Choices, Option } from "./option.ts";
import { classLabel } from "./presets.ts";
import { scriptOptions } from "./script-options.ts";

export type { Option };

/** What decides a device's defaults, apart from its own settings. */
export interface OptionContext {
  /** Whether a thermostat switches this output, or a rule can block it. */
  readonly isRegulated: boolean;
  /** See `Device.hasOffRule`. */
  readonly hasOffRule?: boolean;
  /** False for a device that was added before trips existed. */
  readonly tripsByDefault: boolean;
}

/**
 * The options of a kind of device, apart from its names and wiring.
 *
 * @param values they decide some defaults, and which options apply
 */
export function optionsOf(kind: DeviceKind, values: Values, context: OptionContext): readonly Option[] {
  const accepted = acceptedSettings(kind, values);
  return [
    ...ownOptions(kind, values, context.tripsByDefault),
    ...scriptOptions(kind, values),
    unattendedOption(kind, values, context),
    CONFIRM,
  ].filter(({ setting }) => accepted.includes(setting) && !lacksPrerequisite(setting, values));
}

function ownOptions(kind: DeviceKind, values: Values, tripsByDefault: boolean): readonly Option[] {
  if (kind === "sequence") return [];
  if (isOutput(kind)) return outputOptions(kind, values, tripsByDefault);
  if (kind === "cover") return coverOptions(values);
  if (kind === "number") return numberOptions();
  if (kind === "thermostat") return thermostatOptions(values);
  if (kind === "sensor") return sensorOptions(values);
  return inputOptions(kind, values);
}

const AS_FOUND = ["", "As it is found, where that is safe"] as const;

/** The settings that decide an output's defaults. Undefined for a half-typed limit or interlock, either of which makes it fail safe. */
function decidingSettings(kind: DeviceKind, values: Values): DeviceSettings | undefined {
  const { interlock, maxOnSeconds, pulseMs } = values;
  const deciding = settingsOf(kind, { class: values.class, interlock, maxOnSeconds, pulseMs });
  return deviceSettingsSchema.safeParse(deciding).data;
}

function defaultAfterRestart(kind: DeviceKind, values: Values): string {
  if (values.source === "mqtt") return AS_FOUND[0];
  if (values.virtual === "true") return "last";
  const settings = decidingSettings(kind, values);
  return settings === undefined ? "off" : afterRestartOf(settings);
}

function unattendedOption(
  kind: DeviceKind,
  values: Values,
  { hasOffRule = false, isRegulated }: OptionContext,
): Option {
  const settings = decidingSettings(kind, values);
  const defaultMs = settings === undefined ? 0 : unattendedMsOf({ settings }, { isRegulated });
  const awaitsOffRule = hasOffRule && settings !== undefined && reliesOnOffRule(settings);
  const isLeftOn = values.source === "mqtt" && defaultMs > 0 && !awaitsOffRule;
  return {
    setting: "unattendedSeconds",
    label: "Time on after a crash",
    advanced: true,
    unit: "s",
    fallback: isLeftOn || defaultMs === Infinity ? "forever" : String(defaultMs / 1_000),
    hint:
      values.source === "mqtt"
        ? "This needs the device’s own timer, and lasts at least a minute. With forever, a restart also leaves it on."
        : "How long it may stay on if Pi-Controller crashes or hangs: 0, a time such as 10m, or forever.",
  };
}

const CONFIRM: Option = {
  setting: "confirm",
  label: "Before each command",
  advanced: true,
  fallback: "false",
  choices: [
    ["false", "Don’t ask"],
    ["true", "Ask to confirm"],
  ],
};

const METER: Option = {
  setting: "meter",
  label: "Meter type",
  fallback: "",
  hint: "A meter shows daily totals, and fits Home Assistant’s energy dashboard.",
  choices: [
    ["", "Not specified"],
    ["energy", "Energy"],
    ["gas", "Gas"],
    ["water", "Water"],
  ],
};

const PULLS: Choices = [
  ["up", "Pull-up: wired to ground"],
  ["down", "Pull-down: wired to 3.3 V"],
  ["none", "None"],
];
const INPUT_LEVELS: Choices = [
  ["true", "Pin low"],
  ["false", "Pin high"],
];

const OUTPUT_POLARITY: Option = {
  setting: "activeLow",
  label: "On means",
  fallback: "false",
  hint: "Many relay boards are active-low.",
  choices: [
    ["false", "Pin high"],
    ["true", "Pin low (active-low)"],
  ],
};

function coverOptions({ pull }: Values): readonly Option[] {
  return [
    {
      setting: "travelSeconds",
      label: "Travel time",
      unit: "s",
      fallback: "",
      placeholder: "Such as 25",
      hint: "How long it takes to open fully.",
    },
    { ...OUTPUT_POLARITY, label: "Relay on means" },
    {
      setting: "contactActiveLow",
      label: "Closed means",
      fallback: String(pull !== "down"),
      choices: INPUT_LEVELS,
    },
    {
      ...advanced("invertPosition", "Its own position 100 means", "false"),
      choices: [
        ["false", "Open"],
        ["true", "Closed"],
      ],
    },
    { ...advanced("closeTravelSeconds", "Time to close", "", "s"), hint: "By default, the travel time." },
    advanced("deadTimeMs", "Pause before reversing", defaults.deadTimeMs, "ms"),
    advanced("pulseMs", "Pulse", defaults.doorPulseMs, "ms"),
    { ...advanced("pull", "Pull resistor", defaults.pull), choices: PULLS },
    advanced("debounceMs", "Debounce time", defaults.debounceMs.contact, "ms"),
  ];
}

function sensorOptions({ mqtt, source }: Values): readonly Option[] {
  const classes = classesOf("sensor").map((each) => [each, classLabel("sensor", each)] as const);
  return [
    { setting: "unit", label: "Unit", fallback: "", hint: "Such as °C or W." },
    interval("sensor"),
    {
      setting: "staleAfterSeconds",
      label: "Values expire after",
      unit: "s",
      fallback: String(defaultStaleSeconds(source === "mqtt" ? typedAddressOf(mqtt) : {})),
      hint: "Rules stop trusting an older value. Type 1h, say, or never.",
      ...(source === "command" && { fallback: "", hint: "Type never if it prints only changes." }),
    },
    {
      ...advanced("paths", "Paths", ""),
      hint: "For nested JSON or other names, such as power=ENERGY.Power, energy=ENERGY.Total.",
    },
    {
      ...advanced("ranges", "Valid values", ""),
      hint: "Such as 0..100, or temperature=-20..50, humidity=0..100. Other values are refused.",
    },
    { ...METER, advanced: true },
    {
      ...advanced("maxPerHour", "Most per hour", ""),
      hint: "In the meter’s unit. A steeper rise is not counted.",
    },
    {
      ...advanced("class", "Detector type", ""),
      hint: "For a sensor that reports on or off.",
      choices: [["", "Not specified"], ...classes],
    },
  ];
}

function numberOptions(): readonly Option[] {
  const { min, max, step } = defaults.number;
  return [
    { setting: "min", label: "Lowest value", fallback: String(min) },
    { setting: "max", label: "Highest value", fallback: String(max) },
    { setting: "step", label: "Step", fallback: String(step) },
    { setting: "unit", label: "Unit", fallback: "", hint: "Such as °C or min." },
    { setting: "initial", label: "Initial value", fallback: "", hint: "By default, the lowest value." },
  ];
}

function thermostatOptions({ cool, heat, mode, pid }: Values): readonly Option[] {
  const { deadBand, hysteresis, minOffSeconds, minOnSeconds, minRise, onStale, overrideSeconds } =
    defaults.thermostat;
  const automatic = "Leave it empty for a default that suits the sensor.";
  const change = heat && cool ? "change" : cool || mode === "cool" ? "fall" : "rise";
  return [
    {
      setting: "deadBand",
      label: "Dead band",
      fallback: String(deadBand),
      hint: "The width of the band around the target in which neither output starts.",
    },
    {
      setting: "riseWithinSeconds",
      label: `Trip without a ${change} within`,
      unit: "s",
      fallback: "",
      hint: "Such as 30m. It catches a probe that has fallen out, and keeps the output off until a person resets it.",
    },
    {
      setting: "minRise",
      label: `Smallest ${change}`,
      fallback: String(minRise),
      hint: "In the unit of the sensor.",
    },
    heat && cool
      ? {
          ...advanced("hysteresis", "Hysteresis", ""),
          hint: "How far each output runs into the dead band. By default, to the target.",
        }
      : {
          ...advanced("hysteresis", "Hysteresis", hysteresis),
          hint: "The width of the band around the target.",
        },
    advanced("minOnSeconds", "Shortest time on", pid ? "" : minOnSeconds, "s"),
    advanced("minOffSeconds", "Shortest time off", pid ? "" : minOffSeconds, "s"),
    {
      ...advanced("overrideSeconds", "Manual override", overrideSeconds, "s"),
      hint: "How long it pauses after someone switches its output by hand.",
    },
    {
      ...advanced("onStale", "Without readings", onStale),
      choices: [
        ["off", "Switch off"],
        ["on", "Switch on"],
        ["keep", "Stay as it is"],
      ],
    },
    { ...advanced("staleAfterSeconds", "Readings expire after", "", "s"), hint: automatic },
    { ...advanced("min", "Lowest target", ""), hint: automatic },
    { ...advanced("max", "Highest target", ""), hint: automatic },
  ];
}

function outputOptions(kind: DeviceKind, values: Values, tripsByDefault: boolean): readonly Option[] {
  const isServo = kind === "servo";
  const isHazardous = isHazardousClass(values.class);
  return [
    {
      setting: "afterRestart",
      label: "After a restart",
      advanced: true,
      hint: "Applies after a reboot or power cut. An upgrade leaves the device as it is.",
      fallback: defaultAfterRestart(kind, values),
      choices: [
        ...(values.source === "mqtt" ? [AS_FOUND] : []),
        ["off", isServo ? "Not driven" : "Off"],
        ["on", isServo ? "At its largest angle" : "On"],
        ["last", "As it was before"],
      ],
    },
    OUTPUT_POLARITY,
    {
      setting: "maxOnSeconds",
      label: "Longest time on",
      advanced: !isHazardous,
      unit: "s",
      fallback: "",
      hint: "It turns itself off after this time, such as 90 or 10m.",
    },
    {
      setting: "afterMaxOn",
      label: "After that time",
      advanced: !isHazardous,
      fallback: tripsByDefault && isHazardous ? "trip" : "off",
      hint: "A trip sends an alert, and keeps it off until a person resets it.",
      choices: [
        ["trip", "Switch off and trip"],
        ["off", "Only switch off"],
      ],
    },
    {
      setting: "pulseMs",
      label: "Momentary pulse",
      advanced: true,
      unit: "ms",
      fallback: "",
      hint: "For a door opener or a bell.",
    },
    advanced("frequencyHz", "PWM frequency", defaults.frequencyHz, "Hz"),
    advanced("maxAngle", "Largest angle", defaults.maxAngle, "°"),
    {
      setting: "releaseWhenOff",
      label: "When it is off",
      fallback: "false",
      hint: "A continuous servo stops only without a signal. Any other then goes limp, and does not hum.",
      choices: [
        ["false", "Turn to 0°"],
        ["true", "End its signal"],
      ],
    },
    advanced("minPulseMicroseconds", "Shortest pulse", defaults.minPulseMicroseconds, "µs"),
    advanced("maxPulseMicroseconds", "Longest pulse", defaults.maxPulseMicroseconds, "µs"),
    advanced("powerMilliwatts", "Power from the board", "", "mW"),
  ];
}

const activeLabels = { contact: "Closed means", button: "Pressed means", counter: "A pulse means" } as const;

function inputOptions(kind: keyof typeof activeLabels, values: Values): readonly Option[] {
  const { activeLow, pull } = inputWiringOf(kind, values);
  const deviceClass = classesOf(kind).find((each) => each === values.class);
  const word = wordsOfClass({ kind, class: deviceClass })?.[1];
  const activeLabel = word === undefined ? activeLabels[kind] : `${capitalized(word)} means`;
  return [
    METER,
    { setting: "unit", label: "Unit", fallback: "", hint: "Such as L or kWh." },
    {
      setting: "unitsPerPulse",
      label: "Units per pulse",
      fallback: String(defaults.unitsPerPulse),
      hint: "It is printed on the meter.",
    },
    { setting: "pull", label: "Pull resistor", fallback: pull, choices: PULLS },
    { setting: "activeLow", label: activeLabel, fallback: activeLow, choices: INPUT_LEVELS },
    advanced("debounceMs", "Debounce time", defaults.debounceMs[kind], "ms"),
    advanced("startCount", "Starting count", 0),
    {
      ...advanced("ratePer", "Rate", defaults.ratePer),
      choices: [
        ["second", "Per second"],
        ["minute", "Per minute"],
        ["hour", "Per hour"],
      ],
    },
    ...(kind === "counter" ? [{ ...interval(kind), advanced: true }] : []),
  ];
}

function interval(kind: keyof typeof defaults.intervalSeconds): Option {
  return {
    setting: "intervalSeconds",
    label: "Reading interval",
    unit: "s",
    fallback: String(defaults.intervalSeconds[kind]),
  };
}

function advanced(setting: SettingName, label: string, fallback: number | string, unit?: string): Option {
  return { setting, label, fallback: String(fallback), advanced: true, ...(unit !== undefined && { unit }) };
}

/** An option's effective value for people, such as `30 s`; empty if it has none. */
export function optionText({ fallback, choices, unit }: Option, given: string | undefined): string {
  const value = given ?? fallback;
  if (value === "" || value === NEVER || value === FOREVER) return value;
  if (unit === "s" && Number(value) >= 60) return exactDuration(Number(value));
  if (unit === "ms" && Number(value) >= 1_000) return exactDuration(Number(value) / 1_000);
  return (
    choices?.find(([choice]) => choice === value)?.[1] ?? (unit === undefined ? value : `${value} ${unit}`)
  );
}
