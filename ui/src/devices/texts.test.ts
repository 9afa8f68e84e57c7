import type { DeviceState } from "@pi-controller/device-model";
import { describe, expect, it } from "vitest";
import { device } from "./devices.fixture.ts";
import { byRoom, matching } from "./rooms.ts";
import { offInText, summaryOf } from "./texts.ts";

const thermometer = device("air", {
  kind: "sensor",
  channels: [{ name: "temperature", type: "gauge", unit: "°C", decimals: 1 }],
});

describe("summaryOf", () => {
  it.each<[DeviceState, string]>([
    [{ status: "ok", values: { on: 1 } }, "active On"],
    [{ status: "ok", values: { on: 0 } }, "idle Off"],
    [{ status: "ok", values: {} }, "unknown Unknown"],
    [{ status: "stopped", values: { on: 0 } }, "stopped Stopped"],
    [{ status: "failed", values: { on: 0 } }, "failed Failed"],
    [{ status: "unknown", values: { on: 0 } }, "unknown Unknown"],
  ])("calls a switch off only if that is known: %j", (state, expected) => {
    const { look, text } = summaryOf(device("pump"), state);
    expect(`${look} ${text}`).toBe(expected);
  });

  it.each([
    [21.449, "21.4 °C"],
    [-0.04, "0.0 °C"],
  ])("shows the reading %d as %s", (temperature, text) => {
    expect(summaryOf(thermometer, { status: "ok", values: { temperature } }).text).toBe(text);
  });
});

it("tells a servo that is not driven from one that is out of reach", () => {
  const servo = device("vent", { kind: "servo" });
  expect(summaryOf(servo, { status: "ok", values: {} }).look).toBe("idle");
  expect(summaryOf(servo, { status: "unknown", values: {} }).look).toBe("unknown");
});

it.each([
  [1_797_000, "off in 30 min"],
  [3_599_000, "off in 1 h"],
  [61_000, "off in 1 min"],
  [44_200, "off in 45 s"],
  [-2_000, "off in 0 s"],
])("shows %d ms of a timer as %s", (remainingMs, text) => {
  expect(offInText(remainingMs)).toBe(text);
});

describe("rooms", () => {
  const devices = [
    thermometer,
    device("lamp-10", { room: "Küche" }),
    device("lamp-2", { room: "Küche" }),
    device("pump", { room: "Garden" }),
  ];

  it("are sorted as people count, with devices that have no room last", () => {
    expect(byRoom(devices).map((room) => [room.name, ...room.devices.map(({ name }) => name)])).toEqual([
      ["Garden", "pump"],
      ["Küche", "lamp-2", "lamp-10"],
      [undefined, "air"],
    ]);
  });

  it.each([
    ["KUCHE 10", ["lamp-10"]],
    ["temp", ["air"]],
    ["(", []],
  ])("are searched for %j", (search, names) => {
    expect(matching(devices, search).map(({ name }) => name)).toEqual(names);
  });
});
