import { expect, it } from "vitest";
import { sensorClass } from "./sensor-classes.ts";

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
] as const)("gives the %s %s in %s the class %s", (name, type, unit, expected) => {
  expect(sensorClass({ name, type, unit })).toBe(expected);
});
