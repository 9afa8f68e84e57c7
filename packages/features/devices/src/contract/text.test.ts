import type { Actor, Channel, DeviceState } from "@pi-controller/device-model";
import { expect, it } from "vitest";
import { kindAdvice } from "./kind-advice.ts";
import { describeActor, describeState, describeToday } from "./text.ts";

const gauge = (name: string, unit: string): Channel => ({ name, type: "gauge", unit, decimals: 1 });
const channels: Channel[] = [
  gauge("target", "°C"),
  gauge("temperature", "°C"),
  gauge("angle", "°"),
  gauge("rate", "/min"),
  { ...gauge("index", ""), displayName: "UV" },
  { ...gauge("raw", "V"), hidden: true },
  { name: "on", type: "binary", unit: "", decimals: 0 },
  { name: "count", type: "total", unit: "L", decimals: 0 },
];
const deadTime = { source: "interlock", text: "", until: "soon", overruled: { text: "", value: 1 } };

it.each<[string, Partial<DeviceState>]>([
  ["failed", { status: "failed", values: { on: 1 } }],
  ["idle", { values: { raw: 1 } }],
  [
    "21.0 °C, 90.0°, 2.0/min, UV 3.0, on",
    { values: { temperature: 21, angle: 90, rate: 2, index: 3, on: 1 } },
  ],
  ["switching on", { reason: deadTime }],
  ["off", { reason: { ...deadTime, source: "command" } }],
  ["off", { reason: { ...deadTime, until: undefined } }],
  ["off", { reason: { ...deadTime, overruled: undefined } }],
  [
    "heating at 17.0 °C, target 18.0 °C",
    { thermostat: { mode: "auto", activity: "heating" }, values: { temperature: 17, target: 18 } },
  ],
  ["off", { thermostat: { mode: "off", activity: "off" }, values: { target: 18 } }],
  ["opening", { cover: { motion: "opening", target: 100 } }],
  ["closing", { cover: { motion: "closing" } }],
  ["closing to 40 %", { cover: { motion: "closing", target: 40 } }],
  ["position unknown", { cover: { motion: "stopped" } }],
])("says '%s' for %j", (text, state) => {
  expect(describeState({ channels, state: { status: "ok", values: { on: 0 }, ...state } })).toBe(text);
});

it("gives the status of a device whose channels are all hidden", () => {
  expect(describeState({ channels: [], state: { status: "ok", values: {} } })).toBe("ok");
});

it("gives today's consumption in the unit of the total", () => {
  const state = { status: "ok", values: {}, today: 120 } as const;
  expect(describeToday({ channels, state })).toBe("120 L");
  expect(describeToday({ channels: [], state })).toBeUndefined();
  expect(describeToday({ channels, state: { ...state, today: undefined } })).toBeUndefined();
});

it.each<[string, Actor]>([
  ["a user", { type: "user" }],
  ["rule", { type: "rule" }],
  ["thermostat frost", { type: "rule", name: "frost", isThermostat: true }],
  ["MQTT", { type: "mqtt" }],
  ["time limit", { type: "timer" }],
  ["restart", { type: "restart" }],
  ["a stop of outputs", { type: "stop" }],
])("names an actor as %s", (text, actor) => {
  expect(describeActor(actor)).toBe(text);
});

it.each([
  ["switch", undefined],
  ["toaster", undefined],
  ["Light", "switch or dimmer, with class: light"],
  ["motion_sensor", "contact, with class: motion"],
  ["door sensor", "contact or cover, with class: door"],
  ["door", "contact or cover, with class: door"],
  ["PIR detector", "contact, with class: motion"],
  ["input-number", "number"],
])("advises for the kind %s: %s", (kind, advice) => {
  expect(kindAdvice(kind)).toBe(advice);
});
