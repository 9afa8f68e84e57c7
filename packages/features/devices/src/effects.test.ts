import { expect, it } from "vitest";
import { type DeviceSettings, operating } from "./contract/index.ts";
import { effectsOf } from "./effects.ts";
import { probe } from "./testing/samples.ts";

const reported = { kind: "sensor", source: "command", command: "date", channels: { value: {} } } as const;
const rule = { label: "the rule dry", inputs: ["tank"], outputs: ["pump"], rights: [operating("pump")] };

it.each<[Partial<DeviceSettings>, boolean, DeviceSettings]>([
  [{ channels: { value: { unit: "l" } } }, true, reported],
  [{ channels: { value: { decimals: 0 } } }, true, reported],
  [{ channels: { value: { type: "binary" } } }, true, reported],
  [{ channels: { level: {} } }, true, reported],
  [{ channels: { value: { displayName: "Level", hidden: true } } }, false, reported],
  [{ channels: { temperature: { displayName: "Water" } } }, false, probe],
])("knows whether %j affects the rules that read a sensor: %s", (change, isAffected, settings) => {
  const before = { name: "tank", node: "a", settings };
  const after = { ...before, settings: { ...settings, ...change } };
  expect(effectsOf({ before, after }, { devices: () => [], rules: () => [rule] })).toEqual(
    isAffected ? [rule] : [],
  );
});
