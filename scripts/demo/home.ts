// The devices, rules, view and job that a new mesh of `npm start` comes with. They leave the manual's example pins free.
import { setTimeout as sleep } from "node:timers/promises";
import { localTimeZone } from "../../packages/core/runtime/src/time-zone.ts";
import type { DeviceSettings } from "../../packages/features/devices/src/contract/index.ts";
import { type AskApi, bearer, type MeshAccess } from "../mesh-setup.ts";
import { DEMO_PINS } from "./pins.ts";
import { create, nodeOf } from "./requests.ts";

export type DemoDevice = DeviceSettings & { readonly name: string };

/** The header has too few pins that no example uses. */
const relayBoard = { expander: "mcp23017", address: 0x27 } as const;

export const heatingSchedule = [
  { at: "06:30", target: 21 },
  { at: "22:00", target: 18 },
];
export const SHUTTER_TRAVEL_SECONDS = 10;
export const HALL_LIGHT_SECONDS = 60;
export const STAIR_LIGHT_DELAY_SECONDS = 30;
export const KWH_PER_PULSE = 0.001;
export const METER_START_KWH = 4_200;

/** A thermostat comes after its sensor and its output. */
export const houseDevices: readonly DemoDevice[] = [
  // Closed while nothing drives its simulated pin.
  {
    name: "front-door",
    displayName: "Front door",
    room: "Hall",
    kind: "contact",
    class: "door",
    gpio: DEMO_PINS.door,
    pull: "down",
    activeLow: true,
  },
  { name: "hall-light", displayName: "Hall light", room: "Hall", kind: "switch", class: "light", gpio: 26 },
  {
    name: "stair-motion",
    displayName: "Stair motion",
    room: "Hall",
    kind: "contact",
    class: "motion",
    gpio: DEMO_PINS.motion,
  },
  {
    name: "stair-lamp",
    displayName: "Stair light",
    room: "Hall",
    kind: "switch",
    class: "light",
    ...relayBoard,
    gpio: 0,
  },
  {
    name: "floor-lamp",
    displayName: "Floor lamp",
    room: "Living room",
    kind: "dimmer",
    class: "light",
    gpio: 12,
    afterRestart: "last",
  },
  {
    name: "room-climate",
    displayName: "Climate",
    room: "Living room",
    kind: "sensor",
    chip: "bme280",
    address: 0x77,
    intervalSeconds: 10,
  },
  {
    name: "room-radiator",
    displayName: "Radiator",
    room: "Living room",
    kind: "switch",
    class: "heater",
    ...relayBoard,
    gpio: 1,
  },
  {
    name: "room-heating",
    displayName: "Heating",
    room: "Living room",
    kind: "thermostat",
    sensor: "room-climate",
    output: "room-radiator",
    schedule: heatingSchedule,
  },
  {
    name: "room-shutter",
    displayName: "Shutter",
    room: "Living room",
    kind: "cover",
    class: "shutter",
    ...relayBoard,
    openGpio: 2,
    closeGpio: 3,
    travelSeconds: SHUTTER_TRAVEL_SECONDS,
  },
  {
    name: "house-meter",
    displayName: "Electricity",
    room: "House",
    kind: "counter",
    gpio: DEMO_PINS.meter,
    meter: "energy",
    unit: "kWh",
    unitsPerPulse: KWH_PER_PULSE,
    startCount: METER_START_KWH,
    channels: { count: { displayName: "Energy" }, rate: { hidden: true } },
  },
  { name: "on-holiday", displayName: "Holiday", room: "House", kind: "switch", virtual: true },
];

export const greenhouseDevices: readonly DemoDevice[] = [
  {
    name: "sprinkler",
    displayName: "Sprinkler",
    room: "Greenhouse",
    kind: "switch",
    class: "valve",
    gpio: 16,
    maxOnSeconds: 1_800,
  },
  { name: "roof-vent", displayName: "Roof vent", room: "Greenhouse", kind: "servo", gpio: 13, maxAngle: 90 },
  {
    name: "greenhouse-air",
    displayName: "Air",
    room: "Greenhouse",
    kind: "sensor",
    chip: "dht22",
    gpio: 25,
    intervalSeconds: 10,
  },
];

const rules = [
  {
    name: "welcome-home",
    displayName: "Hall light when the door opens",
    when: { type: "change", device: "front-door", to: "off" },
    actions: [{ type: "set", device: "hall-light", value: "on", forSeconds: HALL_LIGHT_SECONDS }],
  },
  {
    name: "light-the-stairs",
    displayName: "Stair light while there is motion",
    while: { device: "stair-motion", is: "detected" },
    keep: [{ device: "stair-lamp", value: "on" }],
    offDelaySeconds: STAIR_LIGHT_DELAY_SECONDS,
  },
  {
    name: "save-on-holiday",
    displayName: "Less heating on holiday",
    while: { device: "on-holiday", is: "on" },
    keep: [{ device: "room-heating", value: 15 }],
  },
];

const view = {
  displayName: "Everyday",
  items: [
    { heading: "Lights" },
    "floor-lamp",
    "hall-light",
    "stair-lamp",
    { heading: "Climate" },
    "room-heating",
    "room-shutter",
    { chart: ["room-climate", "greenhouse-air"] },
  ],
};

const job = {
  name: "disk-report",
  command: ["df", "-h", "."],
  placement: { kind: "all" },
  schedule: { cron: "0 * * * *", missed: "skip" },
};

/**
 * Creates the demo through the API. What an interrupted start has already created stays as it is.
 *
 * @param house the first node's API
 * @param greenhouse that of the second node, or the first again
 * @throws Error if a request is refused
 */
export async function createDemoHome(house: AskApi, greenhouse: AskApi, access: MeshAccess): Promise<void> {
  const post = (ask: AskApi, path: string, body: object) => create(ask, access, `POST ${path}`, body);
  // Each node is asked itself, because the others may not have connected to it yet.
  const addDevices = async (ask: AskApi, devices: readonly object[]): Promise<void> => {
    const node = await nodeOf(ask);
    for (const device of devices) await post(ask, "devices", { ...device, node });
  };
  // A machine in UTC gives its mesh no zone, and the thermostat's schedule needs one.
  await create(house, access, "PUT mesh/time-zone", { timeZone: localTimeZone() });
  await Promise.all([addDevices(house, houseDevices), addDevices(greenhouse, greenhouseDevices)]);
  // A shutter's position is unknown until it has run to an end.
  await post(house, "devices/room-shutter/state", { value: "open" });
  await post(house, "devices/floor-lamp/state", { value: 60 });
  await post(greenhouse, "devices/roof-vent/state", { value: 30 });
  for (const rule of rules) await post(house, "rules", rule);
  await post(house, "jobs", job);
  // The view's chart needs a device of the other node.
  const hasArrived = async () =>
    (await house("/api/v2/devices/greenhouse-air", { headers: bearer(access) })).status === 200;
  for (let tries = 0; tries < 150 && !(await hasArrived()); tries++) await sleep(200);
  await create(house, access, "PUT views/everyday", view);
}
