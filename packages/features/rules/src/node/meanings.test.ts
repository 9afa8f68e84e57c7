import { type DeviceInfo, ORIGINAL_NAMES } from "@pi-controller/device-model";
import { expect, it } from "vitest";
import { keep, specNamed } from "../testing/sample-rules.ts";
import { changedDevice, type Meanings, meaningsOf } from "./meanings.ts";

function meaningsWith(formula: string, { rain = "mm", temperature = "°C" } = {}): Meanings {
  const weather: DeviceInfo = {
    name: "weather",
    displayName: "weather",
    node: "node",
    kind: "sensor",
    channels: [
      { name: "humidity", type: "gauge", unit: "%", decimals: 0 },
      { name: "temperature", type: "gauge", unit: temperature, decimals: 0 },
      { name: "rain", type: "total", unit: rain, decimals: 0 },
    ],
  };
  const spec = specNamed("rule", keep({ device: "air", above: formula }));
  return meaningsOf({ get: (name) => (name === "weather" ? weather : undefined) }, spec);
}

it.each([
  ["weather.temperature * 2", { temperature: "°F" }],
  ["dewPoint(weather)", { temperature: "°F" }],
  ["today(weather)", { rain: "in" }],
])("a rule with %s notices the new unit %j", (formula, units) => {
  expect(changedDevice(meaningsWith(formula), meaningsWith(formula, units), ORIGINAL_NAMES)?.name).toBe(
    "weather",
  );
});
