import { expect, it } from "vitest";
import { valueCell, valueText } from "./tables.ts";

it.each([
  ["low", "low"],
  [null, "safe state"],
] as const)("shows a pin at the level %s as %s after a stop, which may have been cleared", (level, text) => {
  expect(valueText({ level, dutyCycle: null, frequencyHz: null, stopped: true, fault: null })).toBe(text);
});

it.each([
  [true, "low (by a stop)"],
  [false, "low"],
])("a list shows a low pin whose stopped flag is %s as %s", (stopped, text) => {
  expect(valueCell({ level: "low", dutyCycle: null, frequencyHz: null, stopped, fault: null })).toBe(text);
});
