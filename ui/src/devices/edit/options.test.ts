import { expect, it } from "vitest";
import { settingsOf, valuesOf } from "./draft.ts";
import { optionsOf } from "./options.ts";

it.each([
  ["a new pump", "trip", "pump", true],
  ["a pump from before trips existed", "off", "pump", false],
  ["a new light", "off", "light", true],
])("shows that afterMaxOn of %s defaults to %s", (_what, fallback, deviceClass, tripsByDefault) => {
  const options = optionsOf(
    "switch",
    { class: deviceClass, maxOnSeconds: "10m" },
    { isRegulated: false, tripsByDefault },
  );
  expect(options.find(({ setting }) => setting === "afterMaxOn")).toMatchObject({ fallback });
});

it.each([
  { kind: "dimmer", maxOnSeconds: 60, afterMaxOn: "trip" },
  { kind: "thermostat", riseWithinSeconds: 1_800, minRise: 0.2 },
] as const)("saves the trip settings of a $kind unchanged", (settings) => {
  expect(settingsOf(settings.kind, valuesOf(settings))).toEqual(settings);
});

it("drops afterMaxOn when the time limit is cleared", () => {
  expect(settingsOf("switch", { maxOnSeconds: " ", afterMaxOn: "trip" })).toEqual({ kind: "switch" });
});
