// The house that the benchmarks use: 20 devices and 10 rules in five rooms. No GPIO is used twice, so it also fits on one node.
import type { createDevice } from "@pi-controller/devices/contract";
import type { createRule } from "@pi-controller/rules/contract";
import type * as z from "zod";

type Device = Omit<z.input<typeof createDevice.input>, "node">;
type Rule = z.input<typeof createRule.input>;

export const BOARD = "simulated-pi-4";

/** The devices of each room. A thermostat comes after its sensor and output. */
export const ROOMS: Readonly<Record<string, readonly Device[]>> = {
  Hall: [
    { name: "front-door", kind: "contact", class: "door", gpio: 5 },
    { name: "hall-motion", kind: "contact", class: "motion", gpio: 6 },
    { name: "doorbell", kind: "button", gpio: 12 },
    { name: "hall-light", kind: "switch", class: "light", gpio: 13 },
  ],
  "Living room": [
    { name: "living-air", kind: "sensor", chip: "bme280", address: 0x76 },
    { name: "reading-lamp", kind: "dimmer", gpio: 18 },
    { name: "shutter", kind: "cover", class: "shutter", openGpio: 16, closeGpio: 17, travelSeconds: 5 },
    { name: "holiday", kind: "switch", virtual: true },
  ],
  Greenhouse: [
    { name: "greenhouse-air", kind: "sensor", chip: "bme280", address: 0x77 },
    { name: "heater", kind: "switch", class: "heater", gpio: 19 },
    { name: "fan", kind: "switch", class: "fan", gpio: 20 },
    { name: "frost-guard", kind: "thermostat", sensor: "greenhouse-air", output: "heater", target: 8 },
  ],
  Cellar: [
    { name: "freezer", kind: "sensor", chip: "sht3x" },
    { name: "leak", kind: "contact", class: "leak", gpio: 21 },
    { name: "water", kind: "counter", meter: "water", unit: "L", gpio: 22 },
    { name: "siren", kind: "switch", class: "siren", gpio: 23 },
  ],
  Garden: [
    { name: "daylight", kind: "sensor", chip: "bh1750" },
    { name: "pump", kind: "switch", class: "pump", gpio: 24, maxOnSeconds: 900 },
    { name: "valve", kind: "switch", class: "valve", gpio: 25 },
    { name: "garden-light", kind: "switch", class: "light", gpio: 26 },
  ],
};

const TIME_ZONE = "Europe/Berlin";

export const RULES: readonly Rule[] = [
  {
    name: "welcome",
    when: { type: "change", device: "front-door", to: "open" },
    actions: [{ type: "set", device: "garden-light", value: "on", forSeconds: 5 }],
  },
  {
    name: "hall-light",
    when: { type: "change", device: "hall-motion", to: "on" },
    if: { device: "daylight", below: 50 },
    actions: [{ type: "set", device: "hall-light", value: "on", forSeconds: 5 }],
  },
  {
    name: "doorbell",
    when: { type: "change", device: "doorbell", to: "pressed" },
    actions: [{ type: "alert", title: "Somebody is at the door" }],
  },
  {
    name: "leaving",
    when: { type: "change", device: "holiday", to: "on" },
    actions: [
      { type: "set", device: "reading-lamp", value: "off" },
      { type: "set", device: "shutter", value: "close" },
    ],
  },
  {
    name: "returning",
    when: { type: "change", device: "holiday", to: "off" },
    actions: [{ type: "set", device: "shutter", value: "open" }],
  },
  {
    name: "watering",
    when: { type: "time", at: "06:00", timeZone: TIME_ZONE },
    actions: [
      { type: "set", device: "valve", value: "on", forSeconds: 610 },
      { type: "wait", forSeconds: 5 },
      { type: "set", device: "pump", value: "on", forSeconds: 600 },
    ],
  },
  {
    name: "evening-lamp",
    when: { type: "time", at: "19:00", timeZone: TIME_ZONE },
    if: { device: "holiday", is: "on" },
    actions: [{ type: "set", device: "reading-lamp", value: "on", forSeconds: 7_200 }],
  },
  {
    name: "ventilation",
    while: { device: "greenhouse-air", above: 28, hysteresis: 2 },
    keep: [{ device: "fan", value: "on" }],
  },
  {
    name: "freezer-alarm",
    while: { device: "freezer", above: -12, hysteresis: 2, forSeconds: 10 },
    alert: { title: "The freezer is too warm", severity: "critical" },
  },
  {
    name: "leak-alarm",
    while: { device: "leak", is: "on" },
    keep: [{ device: "siren", value: "on" }],
    alert: { title: "Water in the cellar", severity: "critical" },
  },
];

/** The GPIOs of the contacts and the button. */
export const INPUT_GPIOS: readonly number[] = Object.values(ROOMS)
  .flat()
  .flatMap(({ gpio, kind }) =>
    gpio !== undefined && (kind === "contact" || kind === "button") ? [gpio] : [],
  );

/** The line of `simulated-pins` that makes the water meter count. */
export const RUNNING_WATER = "square GPIO22 1Hz";
