// The things that people own, such as a fan or a garage door, each with its kind and settings.
import { capitalized, classesOf, type DeviceClass, type DeviceKind } from "@pi-controller/device-model";
import type { Chip } from "@pi-controller/sensors/contract";
import { folded } from "../rooms.ts";
import { ON_MQTT, type Values } from "./draft.ts";

export interface Preset {
  readonly label: string;
  readonly kind: DeviceKind;
  readonly values: Values;
  /** Other names and part numbers that the search finds it by. */
  readonly keywords: string;
}

type ByClass = Readonly<Partial<Record<DeviceClass, string>>>;

const detectors: ByClass = {
  door: "Door contact",
  window: "Window contact",
  garage: "Garage door contact",
  gate: "Gate contact",
  motion: "Motion sensor (PIR)",
  occupancy: "Presence sensor (radar)",
  leak: "Water leak sensor",
  smoke: "Smoke detector",
  gas: "Gas detector",
  rain: "Rain sensor",
  level: "Float switch",
  flow: "Flow switch",
  problem: "Fault contact",
};

const classLabels: Readonly<Partial<Record<DeviceKind, ByClass>>> = {
  switch: { outlet: "Power outlet" },
  dimmer: { light: "Dimmable light", fan: "Variable fan", pump: "Variable pump", heater: "Variable heater" },
  contact: detectors,
  sensor: detectors,
  cover: { window: "Window opener", garage: "Garage door", door: "Door opener" },
};

const classKeywords: ByClass = {
  light: "lamp bulb led strip",
  outlet: "plug socket",
  fan: "ventilation extractor blower",
  pump: "pond pool well aquarium",
  valve: "solenoid sprinkler irrigation watering",
  heater: "boiler radiator heating",
  cooler: "fridge air conditioner peltier",
  siren: "buzzer alarm horn beeper",
  motion: "movement hc-sr501 am312",
  occupancy: "mmwave ld2410 rcwl-0516",
  leak: "flood",
  smoke: "fire flame",
  gas: "mq-2 carbon monoxide",
  level: "tank water level",
  shutter: "roller",
  blind: "curtain shade",
};

export function classLabel(kind: DeviceKind, deviceClass: string): string {
  return (
    Object.entries(classLabels[kind] ?? {}).find(([each]) => each === deviceClass)?.[1] ??
    capitalized(deviceClass)
  );
}

function preset(label: string, kind: DeviceKind, keywords: string, values: Values = {}): Preset {
  return { label, kind, keywords, values };
}

const PULSED: readonly DeviceClass[] = ["garage", "gate", "door"];

function ofClasses(kind: DeviceKind, keywords: string): Preset[] {
  return classesOf(kind).map((each) =>
    preset(classLabel(kind, each), kind, `${keywords} ${classKeywords[each] ?? ""}`, {
      class: each,
      ...(kind === "cover" && PULSED.includes(each) && { drive: "pulse", confirm: "true" }),
    }),
  );
}

const BY_COMMAND: Values = { source: "command" };

/** The most general presets, which are offered when a search finds nothing. */
const RELAY = preset("Relay", "switch", "output gpio mosfet ssr transistor");
const CONTACT = preset("Any contact", "contact", "input gpio reed limit switch binary tilt vibration beam");
const SCRIPTED = preset(
  "Sensor read by a command",
  "sensor",
  "script python serial usb ping internet battery ups distance ultrasonic hc-sr04 weight scale hx711 dust pm2.5",
  BY_COMMAND,
);
const ON_BROKER = preset(
  "Zigbee, Tasmota, Shelly or other MQTT device",
  "switch",
  "zigbee2mqtt esphome sonoff wled smart plug wifi wireless",
  ON_MQTT,
);
export const generalPresets: readonly Preset[] = [RELAY, CONTACT, SCRIPTED, ON_BROKER];

/** By heading. */
export const presetGroups: Readonly<Record<string, readonly Preset[]>> = {
  "Switched on and off": [
    RELAY,
    ...ofClasses("switch", "relay"),
    preset("Door lock", "switch", "relay strike latch solenoid buzzer", { pulseMs: "3000", icon: "lock" }),
    preset(
      "Screen or display, by a command",
      "switch",
      "script python tv monitor hdmi cec oled lcd ssd1306",
      BY_COMMAND,
    ),
    preset("Chime", "switch", "relay doorbell bell gong buzzer", { pulseMs: "500", icon: "bell" }),
  ],
  Sensors: [
    preset(
      "Temperature or other chip",
      "sensor",
      "thermometer humidity weather soil moisture i2c spi 1-wire",
    ),
    preset("CO₂ sensor", "sensor", "air quality carbon dioxide mh-z19 senseair", {
      ...BY_COMMAND,
      unit: "ppm",
    }),
    preset("Sensor or meter on MQTT", "sensor", "zigbee tasmota shelly esphome", ON_MQTT),
    preset("Sensor fed through the API", "sensor", "http rest webhook curl", { source: "api" }),
    SCRIPTED,
    preset("Sensor computed by a formula", "sensor", "template average sum calculated", {
      source: "formula",
    }),
  ],
  "Buttons and detectors": [
    preset("Push button", "button", "input wall switch remote"),
    preset("Card reader, by a command", "button", "script python rfid nfc rc522 pn532 keypad", BY_COMMAND),
    preset("Doorbell", "button", "bell ring", { icon: "bell" }),
    ...ofClasses("contact", "sensor detector").map((each) =>
      each.label.endsWith("contact") ? { ...each, keywords: `${each.keywords} reed magnet switch` } : each,
    ),
    CONTACT,
  ],
  "Set to a level": [
    ...ofClasses("dimmer", "pwm speed"),
    preset("Any dimmer", "dimmer", "pwm motor brightness"),
    preset("Servo", "servo", "motor sg90 mg996r feeder flap"),
  ],
  "Shutters and doors": [...ofClasses("cover", "motor"), preset("Any cover", "cover", "motor actuator")],
  Meters: [
    preset("Water meter", "counter", "flow yf-s201", { meter: "water", unit: "L" }),
    preset("Gas meter", "counter", "", { meter: "gas", unit: "m³", unitsPerPulse: "0.01" }),
    preset("Electricity meter", "counter", "energy power s0 kwh", {
      meter: "energy",
      unit: "kWh",
      unitsPerPulse: "0.001",
    }),
    // The factors are those of the common weather station kits, and of a PC fan's two pulses a turn.
    preset("Rain gauge", "counter", "weather tipping bucket", {
      unit: "mm",
      unitsPerPulse: "0.2794",
      icon: "rain",
    }),
    preset("Wind speed", "counter", "weather anemometer sensor", {
      unit: "km",
      unitsPerPulse: "0.000667",
      ratePer: "hour",
    }),
    preset("Fan speed", "counter", "tachometer rpm", { unit: "rev", unitsPerPulse: "0.5" }),
    preset("Any pulse counter", "counter", "hall geiger"),
  ],
  "Without wires": [
    ON_BROKER,
    preset("Thermostat", "thermostat", "heating cooling climate humidistat pid"),
    preset("Sequence", "sequence", "scene timer programme program routine steps"),
    preset("Virtual switch", "switch", "holiday mode flag helper boolean", { virtual: "true" }),
    preset("Number for rules", "number", "limit setpoint helper variable"),
  ],
};

type NamedChip = Pick<Chip, "id" | "summary" | "title">;

function presetOfChip({ id, summary, title }: NamedChip): Preset {
  return preset(title, "sensor", `${id} ${summary}`, { chip: id });
}

/** Part numbers are typed with and without their hyphens. */
function wordsOf(text: string): string[] {
  const plain = folded(text);
  return `${plain.replace(/[-.]/g, "")} ${plain}`.split(/[^\p{L}\p{N}]+/u).filter(Boolean);
}

/**
 * The presets and chips in which each typed word starts a word, ignoring case, accents, hyphens and a plural.
 * If none has all the words, those that have the most are returned. Matches in the label come first.
 */
export function searchPresets(search: string, chips: readonly NamedChip[]): readonly Preset[] {
  const typed = folded(search)
    .replace(/[-.]/g, "")
    .split(/[^\p{L}\p{N}]+/u)
    .filter(Boolean)
    .map((word) => word.replace(/(\p{L}{3}ch)es$|(\p{L}{3})s$/u, "$1$2"));
  const countIn = (text: string): number => {
    const words = wordsOf(text);
    return typed.filter((start) => words.some((word) => word.startsWith(start))).length;
  };
  const scored = [...chips.map(presetOfChip), ...Object.values(presetGroups).flat()].map((each) => ({
    each,
    found: countIn(`${each.label} ${each.kind} ${each.keywords}`),
    inLabel: countIn(each.label),
  }));
  const most = Math.max(1, ...scored.map(({ found }) => found));
  return scored
    .filter(({ found }) => found === most)
    .sort((one, other) => other.inLabel - one.inLabel)
    .map(({ each }) => each);
}
