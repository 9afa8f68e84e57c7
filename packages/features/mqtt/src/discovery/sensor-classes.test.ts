import { expect, it } from "vitest";
import { sensorClass, standardUnit } from "./sensor-classes.ts";

it.each([
  ["temperature", "gauge", "°F", "temperature"],
  ["temperature", "gauge", "C", undefined],
  ["humidity", "gauge", "%", "humidity"],
  ["a0", "gauge", "%", undefined],
  ["a0", "gauge", "bar", "pressure"],
  ["count", "total", "kWh", "energy"],
  ["count", "total", "mm", undefined],
  ["a0", "gauge", "kWh", undefined],
  ["rate", "gauge", "L/min", "volume_flow_rate"],
] as const)("maps the %s %s in %s to the device class %s", (name, type, unit, expected) => {
  expect(sensorClass({ name, type, unit })).toBe(expected);
});

it.each([
  ["m3", "m³"],
  ["m3/h", "m³/h"],
  ["l", "L"],
  ["l/min", "L/min"],
  ["kwh", "kWh"],
  ["KWH", "kWh"],
  ["mWh", "mWh"],
  ["MW", "MW"],
  ["eggs", "eggs"],
])("normalizes the unit %s to %s", (typed, standard) => {
  expect(standardUnit(typed)).toBe(standard);
});
