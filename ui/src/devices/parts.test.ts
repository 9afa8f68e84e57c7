import type { DeviceState } from "@pi-controller/device-model";
import type { Device } from "@pi-controller/devices/contract";
import { expect, it } from "vitest";
import { device } from "./devices.fixture.ts";
import { foldParts, troubleOf } from "./parts.ts";

const thermostat = {
  sensor: "air",
  output: "heater",
  cooler: "fridge",
  mode: "heat",
  hasSchedule: false,
} as const;
const climate = device("climate", { kind: "thermostat", room: "Shed", thermostat });
const watering = device("watering", { kind: "sequence", room: "Garden" });
const runBy = ["watering"];
const ON: DeviceState = { status: "ok", values: { on: 1 } };
const FAILED: DeviceState = { status: "failed", values: {} };

it.each([device("heater", { room: "Cellar" }), device("fridge"), device("air"), device("lawn", { runBy })])(
  "folds the part $name",
  (part) => {
    expect(foldParts([climate, watering, part])).toEqual([climate, watering]);
  },
);

it.each<[string, Device]>([
  ["a sensor with more readings", device("air", { channels: [...climate.channels, ...climate.channels] })],
  ["a sensor in another room", device("air", { room: "Hall" })],
  ["a light in a scene", device("lamp", { class: "light", runBy })],
  ["a part of a sequence that the user cannot see", device("lawn", { runBy: ["other"] })],
])("keeps the tile of %s", (_, other) => {
  expect(foldParts([climate, watering, other])).toContain(other);
});

function noteFor(whole: Device, ...states: DeviceState[]): string | undefined {
  const parts = states.map((state, index) => ({ device: device(`zone-${index + 1}`), state }));
  const [note] = troubleOf({ device: whole, state: whole.state }, parts).notes;
  return note?.filter((part) => typeof part === "string").join("");
}

it.each([climate, watering])("reports a failed part of a $kind", (whole) => {
  expect(noteFor(whole, FAILED)).toBe("Zone 1 has failed, and may be on");
});

it("puts a part's failure before other news", () => {
  expect(noteFor(watering, ON, FAILED)).toBe("Zone 2 has failed, and may be on (and 1 more)");
});

it("reports an open valve only while its sequence is not running", () => {
  expect([noteFor(watering, ON), noteFor({ ...watering, state: ON }, ON)]).toEqual([
    "Zone 1 is on",
    undefined,
  ]);
});
