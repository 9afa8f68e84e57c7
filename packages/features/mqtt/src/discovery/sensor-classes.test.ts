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
  ["rate", "gauge", "m³/min", "volume_flow_rate"],
  ["rate", "gauge", "L/min", "volume_flow_rate"],
] as const)("maps the %s %s in %s to the device class %s", (name, type, unit, expected) => {
  expect(sensorClass({ name, type, unit }, { name: "meter", displayName: "Meter" })).toBe(expected);
});

it.each([
  ["m³", "meter", "Meter", "water"],
  ["ft³", "las-vegas", "Las Vegas", "water"],
  ["m³", "main-gas", "Meter", "gas"],
  ["ft³", "meter", "Gaszähler", "gas"],
  ["kWh", "gas", "Gas", "energy"],
])("maps a total in %s of %s, shown as %s, to the device class %s", (unit, name, displayName, expected) => {
  expect(sensorClass({ name: "count", type: "total", unit }, { name, displayName })).toBe(expected);
});

it.each([
  ["gas", "m³", "cellar", "gas"],
  ["gas", "L", "cellar", "gas"],
  ["gas", "kWh", "cellar", "energy"],
  ["water", "m³", "gasthaus", "water"],
] as const)("maps a meter for %s in %s, called %s, to the device class %s", (meter, unit, name, expected) => {
  expect(sensorClass({ name: "count", type: "total", unit }, { name, displayName: name, meter })).toBe(
    expected,
  );
});
