import { expect, it } from "vitest";
import { checkTemplateDevice } from "./check-template-device.ts";
import type { DeviceSettings } from "./contract/index.ts";

function check(settings: DeviceSettings, ...others: DeviceSettings[]): void {
  const entry = { ...settings, name: "plug" };
  checkTemplateDevice(entry, [entry, ...others.map((other) => ({ ...other, name: "other" }))]);
}

const own = { topic: "{node}/state", commandTopic: "{node}/set" };

it.each<[string, DeviceSettings]>([
  ["mqtt.tasmota", { kind: "switch", mqtt: { tasmota: "plug" } }],
  ["mqtt.zigbee2mqtt", { kind: "dimmer", mqtt: { zigbee2mqtt: "{node}-2" } }],
  ["mqtt.shelly", { kind: "cover", mqtt: { shelly: "2-{node}" } }],
  ["mqtt.commandTopic", { kind: "switch", mqtt: { ...own, commandTopic: "set" } }],
  ["mqtt.positionTopic", { kind: "cover", mqtt: { ...own, positionTopic: "position" } }],
])("refuses an output whose %s two nodes could share", (field, settings) => {
  expect(() => check(settings)).toThrow(`${field}: must have the node's name`);
});

it("accepts an output whose topics have the node's name, and an input without it", () => {
  expect(() => check({ kind: "switch", mqtt: own })).not.toThrow();
  expect(() => check({ kind: "contact", mqtt: { topic: "hall" } })).not.toThrow();
});

it("refuses a topic that a node's name could make too long", () => {
  expect(() => check({ kind: "contact", mqtt: { topic: `{node}/${"a".repeat(190)}` } })).toThrow(
    "mqtt.topic",
  );
});

it("refuses an output that must fail safe, and has no timer", () => {
  expect(() => check({ kind: "switch", class: "heater", mqtt: own })).toThrow("mqtt.timer");
  const thermostat = { kind: "thermostat", sensor: "air", output: "plug" } as const;
  expect(() => check({ kind: "switch", mqtt: own }, thermostat)).toThrow("mqtt.timer");
});
