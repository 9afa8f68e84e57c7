import { expect, it } from "vitest";
import { devicesInFormula, renameInFormula, renameInText } from "./formula-names.ts";

it.each([
  ["air", "shed-air"],
  ["air.humidity - outside-air", "shed-air.humidity - outside-air"],
  ["max('air', air-2)*air", "max(shed-air, air-2)*shed-air"],
  ["air(1) + stair", "air(1) + stair"],
])("renames a device in %s", (formula, renamed) => {
  expect(renameInFormula(formula, { from: "air", to: "shed-air" })).toBe(renamed);
});

it.each(["2m", "10", "not", "1e3", "a"])("keeps the new name %s a name", (to) => {
  expect(devicesInFormula(renameInFormula("air.value + 1", { from: "air", to }))).toEqual([to]);
});

it("renames a device only in the placeholders of a text", () => {
  expect(renameInText("air is { air } or {air + 1}, not {{air}}", { from: "air", to: "shed" })).toBe(
    "air is { shed } or {shed + 1}, not {{air}}",
  );
});
