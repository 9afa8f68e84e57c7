import type { Channel } from "@pi-controller/device-model";
import { describe, expect, it } from "vitest";
import { nextValue } from "./steps.ts";

const target: Channel = { name: "target", type: "gauge", unit: "°C", decimals: 1, min: 5.2, max: 30 };
const number: Channel = { name: "value", type: "gauge", unit: "", decimals: 1, min: 0.1, max: 1, step: 0.2 };

describe("the stepper", () => {
  it.each([
    [20, 19.5, 20.5],
    [20.2, 20, 20.5],
    [5.5, 5.2, 6],
    [30, 29.5, undefined],
    [3, undefined, 5.2],
  ])("takes the target %d down to %s and up to %s", (value, down, up) => {
    expect([nextValue(target, value, -1), nextValue(target, value, 1)]).toEqual([down, up]);
  });

  it.each([
    [0.1, undefined, 0.3],
    [0.7, 0.5, 0.9],
    [0.9, 0.7, undefined],
  ])("takes the number %d down to %s and up to %s", (value, down, up) => {
    expect([nextValue(number, value, -1), nextValue(number, value, 1)]).toEqual([down, up]);
  });
});
