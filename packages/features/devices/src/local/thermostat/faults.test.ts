import { expect, it } from "vitest";
import type { DeviceSettings } from "../../contract/index.ts";
import { infoOf } from "../../device-info.ts";
import { probe, recordOf, thermostat, virtualSwitch } from "../../testing/samples.ts";
import { faultOf } from "./faults.ts";

const temperature = { name: "temperature", type: "gauge", unit: "°C", decimals: 1 } as const;
const devices = [
  recordOf(probe, {
    name: "probe",
    channels: [{ ...temperature, name: "humidity", unit: "%" }, temperature],
  }),
  recordOf(virtualSwitch, { name: "heater" }),
].map((record) => infoOf(record, "a"));
const directory = {
  nameOf: (id: string) => id,
  get: (name: string) => devices.find((each) => each.name === name),
};
const faultWith = (settings: Partial<DeviceSettings>) =>
  faultOf(directory, recordOf({ ...thermostat, ...settings }, { channels: [temperature] }), "a");

it("judges a sensor by its temperature, even if that is not its first channel", () => {
  expect(faultWith({})).toBeUndefined();
});

it.each([
  [{ channel: "pressure" }, "probe no longer measures pressure"],
  [{ sensor: "heater" }, "heater no longer measures anything"],
])("suspends a thermostat with %j", (settings, problem) => {
  expect(faultWith(settings)).toEqual({ problem, suspends: true });
});
