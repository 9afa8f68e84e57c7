import { expect, it } from "vitest";
import { valueText } from "./tables.ts";

it.each([
  ["low", "low"],
  [null, "safe state"],
] as const)("shows a pin at the level %s as %s after a stop, which may have been cleared", (level, text) => {
  expect(valueText({ level, dutyCycle: null, frequencyHz: null, stopped: true, fault: null })).toBe(text);
});
