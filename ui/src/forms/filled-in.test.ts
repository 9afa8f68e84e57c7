import { describe, expect, it } from "vitest";
import { amountIn, filledIn, numberIn } from "./filled-in.ts";

describe("filledIn", () => {
  it("omits empty values, but keeps zero and false", () => {
    const values = { name: "pi", label: "", cursor: null, outcome: undefined, limit: 0, all: false };
    expect(filledIn(values)).toStrictEqual({ name: "pi", limit: 0, all: false });
  });
});

it.each([
  ["21,5", 21.5],
  [" 21.5\u00a0", 21.5],
  ["−18,5", -18.5],
  ["２１．５", 21.5],
  ["0,001", 0.001],
  ["1,000", "1,000"],
  ["1.000,5", "1.000,5"],
  ["1,2,3", "1,2,3"],
  ["Infinity", "Infinity"],
  [" ", ""],
])("numberIn reads %j as %j", (text, expected) => {
  expect(numberIn(text)).toBe(expected);
});

it("amountIn accepts only the field's own unit", () => {
  expect(["50 %", "50", "50 Hz"].map((text) => amountIn(text, "%"))).toEqual([50, 50, "50 Hz"]);
});
