import type { Device } from "@pi-controller/devices/contract";
import { expect, it } from "vitest";
import { describeDowntime } from "./device-remarks.ts";

function output(displayName: string, on: number, afterRestart?: string): Device {
  const state = { status: "ok", values: { on } };
  return {
    displayName,
    kind: "switch",
    channels: [{ name: "on" }],
    settings: { gpio: 17, afterRestart },
    state,
  } as unknown as Device;
}

it("says which devices go off, and which come back", () => {
  const devices = [
    output("Heater", 1),
    output("Pump", 1, "last"),
    output("Fan", 0, "on"),
    output("Lamp", 0, "last"),
  ];
  expect(describeDowntime(devices, "restart")).toEqual([
    expect.stringMatching(/stay off .*: Heater\.$/),
    expect.stringMatching(/come back on .*: Pump\.$/),
    expect.stringMatching(/are off now, .*: Fan\.$/),
    expect.stringMatching(/unavailable .*: Lamp\.$/),
  ]);
});

it("says that an upgrade switches no device", () => {
  expect(describeDowntime([output("Heater", 1), output("Fan", 0, "on")], "upgrade")).toEqual([
    expect.stringMatching(/stay on, .*: Heater\.$/),
    expect.stringMatching(/unavailable .*: Fan\.$/),
  ]);
});

it("shortens a long list to fit an operation's remark", () => {
  const devices = Array.from({ length: 100 }, (_, index) => output(`Garden lamp ${index}`, 1));
  expect(describeDowntime(devices, "shutdown")).toEqual([expect.stringMatching(/^.{1,480} and \d+ more\.$/)]);
});

const pulledOn = (device: Device): Device => ({ ...device, bootWarning: "GPIO17 is pulled down" });
const withSettings = (device: Device, settings: Partial<Device["settings"]>): Device => ({
  ...device,
  settings: { kind: device.kind, ...settings },
});

it.each([
  ["shutdown", /^Warning: .* shuts down, and stay on\. .*: Heater, Pump, Fan\.$/],
  ["restart", /^Warning: .* while their Pi boots: Heater, Pump, Fan\.$/],
] as const)(
  "warns of devices that a %s can switch on, instead of saying that they go off",
  (action, warning) => {
    const devices = [output("Heater", 1), output("Pump", 1, "last"), output("Fan", 0)].map(pulledOn);
    expect(describeDowntime(devices, action)).toEqual([
      expect.stringMatching(warning),
      expect.stringMatching(/are switched on (after|when) .*: Pump\.$/),
      expect.stringMatching(/are off (after|when) .*: Heater\.$/),
      expect.stringMatching(/unavailable .*: Fan\.$/),
    ]);
  },
);

it("does not promise that a shutter stops if its relays are pulled on", () => {
  const moving = { kind: "cover", cover: { canStop: true }, state: { cover: { motion: "opening" } } };
  const shutter = { ...output("Shutter", 0), ...moving } as unknown as Device;
  expect(describeDowntime([shutter], "shutdown").join()).toContain("They stop");
  expect(describeDowntime([pulledOn(shutter)], "shutdown").join()).not.toContain("They stop");
});

it("does not warn of pull resistors in an upgrade, which resets no pin", () => {
  expect(describeDowntime([pulledOn(output("Heater", 1))], "upgrade")).toEqual([
    expect.stringMatching(/^These devices stay on/),
  ]);
});

it("says that active-low outputs depend on the Pi's supply during a shutdown", () => {
  const devices = [
    withSettings(output("Heater", 0), { gpio: 5, activeLow: true }),
    withSettings(output("Valve", 0), { gpio: 1, expander: "pcf8574", activeLow: true }),
    withSettings({ ...output("Door", 0), kind: "contact" }, { gpio: 6, activeLow: true }),
    output("Lamp", 0),
  ];
  expect(describeDowntime(devices, "shutdown").at(-1)).toMatch(/3\.3 V off: Heater, Valve\.$/);
  expect(describeDowntime(devices, "restart").join()).not.toContain("3.3 V");
});

it("names the devices on MQTT that can stay on", () => {
  const devices = [
    withSettings(output("Lamp", 1), { mqtt: { topic: "lamp" } }),
    withSettings(output("Pump", 1), { class: "pump", mqtt: { topic: "pump" } }),
    withSettings(output("Boiler", 1), { class: "heater", mqtt: { tasmota: "boiler" } }),
  ];
  expect(describeDowntime(devices, "shutdown")).toEqual([
    expect.stringMatching(/go off, .*: Pump, Boiler\.$/),
    expect.stringMatching(/can stay on .*: Lamp\.$/),
    expect.stringMatching(/broker goes down first: Pump\.$/),
  ]);
  expect(describeDowntime(devices, "upgrade").slice(0, 2)).toEqual([
    expect.stringMatching(/^These devices stay on.*: Boiler\.$/),
    expect.stringMatching(/come back on .*: Pump\.$/),
  ]);
});
