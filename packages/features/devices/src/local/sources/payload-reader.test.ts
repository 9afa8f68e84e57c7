import { parsePayload } from "@pi-controller/schema/payload";
import { expect, it } from "vitest";
import type { DeviceSettings } from "../../contract/index.ts";
import { describeMissing, describeRefusals, readPayload } from "./payload-reader.ts";

const plain: DeviceSettings = { kind: "sensor", unit: "°C" };
const solar: DeviceSettings = {
  kind: "sensor",
  channels: { power: { unit: "W" }, energy: { unit: "kWh", type: "total" } },
};

/** @returns the values, or why there are none */
function readOutput(
  settings: DeviceSettings,
  text: string,
  earlier = "",
): ReadonlyMap<string, number> | string {
  const fields = parsePayload(text);
  const reading = readPayload(settings, fields, readPayload(settings, parsePayload(earlier)));
  if (reading.values.size > 0) return reading.values;
  return describeRefusals(reading.refusals) || describeMissing(settings, fields, reading);
}

it.each([
  ["21.5\n", 21.5],
  ["-21,5 °C\r\n", -21.5],
  ["0", 0],
  ["2.5e1", 25],
  ["temp=48.3'C", 48.3],
  ['{"value": "7"}', 7],
  ['temp="21.5"', 21.5],
])("reads %j as one value", (output, value) => {
  expect(readOutput(plain, output)).toEqual(new Map([["value", value]]));
});

it.each([
  ["Connecting...\r\nPower = 5 W\r\nenergy=7,5\r\nvoltage=high", { power: 5, energy: 7.5 }],
  ['{\n"power": 5, "energy": 7, "status": {}}', { power: 5, energy: 7 }],
  ["source=/meter?a&b power=5 energy=7", { power: 5, energy: 7 }],
  ["ID=K&power=-9999&energy=7&action=updateraw&", { energy: 7 }],
  ["power=-9999&dateutc=2021-07-23 17:13:34", { power: -9999 }],
  ['{"power": null, "energy": 7}', { energy: 7 }],
  ['{"power": NaN, "energy": 7}', { energy: 7 }],
  ["power=5\renergy=7\r", { power: 5, energy: 7 }],
  ["power=5 W, energy=7,5 kWh", { power: 5, energy: 7.5 }],
  ["PASSKEY=AB&dateutc=2021-12-24+11:31:57&power=1e+3&energy=7%2C5", { power: 1_000, energy: 7.5 }],
  ['{"power":nan,"energy":7}', { energy: 7 }],
  ["power=5 kW;energy=7", { energy: 7 }],
  ["[1] connected\nenergy=7", { energy: 7 }],
  ["power=N/A\nenergy=7", { energy: 7 }],
])("reads the channels in %j", (output, values) => {
  expect(readOutput(solar, output)).toEqual(new Map(Object.entries(values)));
});

it.each([
  [" \n", "no fields"],
  ['{"status":503}', "no value"],
  ['{"error":{"number":5}}', "no value"],
  ["rssi=-60", "no value"],
  ["None", "no value that can be read"],
  ['{"error": 404}', "no value that can be read"],
  ["errno=5", "no value that can be read"],
  ["21.5\n22.5", "must be a number"],
  ["70 °F", "must be in °C"],
  ["1,500", "is ambiguous"],
  ["1e999", "must be a number"],
  ['{"value": 2', "invalid JSON"],
  ['{"value": [2, 3]}', "paths: value.0, value.1"],
])("explains why it cannot read %j", (output, problem) => {
  expect(readOutput(plain, output)).toContain(problem);
});

it("does not read a time as a number with a unit", () => {
  expect(readOutput({ kind: "sensor" }, "12h30")).toContain("must be a number");
});

it.each([
  ["980M", "1.2G", "had the unit M"],
  ["512", "1.2K", "had no unit"],
  ["temp=21", "wait=30", "no value"],
  ["21", '{"remaining":0}', "no value"],
])("after %j, refuses %j", (earlier, text, problem) => {
  expect(readOutput({ kind: "sensor" }, text, earlier)).toContain(problem);
});

it.each([
  ["StatusSNS.ENERGY.Power", '{"StatusSNS":{"ENERGY":{"Power":5}},"power":"ON"}'],
  ["$.meters[1].power", '{"meters":[{"power":4},{"power":5}]}'],
  ["sds.pm2.5", '{"SDS":{"PM2.5":5}}'],
  ["ENERGY.Power", "power=5"],
])("reads a channel with the path %s from %s", (power, text) => {
  expect(readOutput({ ...solar, paths: { power } }, text)).toEqual(new Map([["power", 5]]));
});

it("does not take a device's field of the channel's name in place of a missing path", () => {
  expect(readOutput({ ...solar, paths: { power: "ENERGY.Power" } }, '{"POWER":1,"Time":5}')).toContain(
    "no value",
  );
});

it("does not quote the values of other fields", () => {
  expect(readOutput(solar, "PASSWORD=secret&tempf=70")).toMatch(/: PASSWORD, tempf$/);
});

it("reads a multipart form without its files", async () => {
  const form = new FormData();
  form.set("brood", "35");
  form.set("outside", "");
  form.set("photo", new Blob(["a=1"]), "hive.jpg");
  form.set("note", "a&b=c");
  expect(parsePayload(await new Response(form).text())).toEqual({ brood: "35", outside: "", note: "a&b=c" });
});

it.each<[string, Partial<DeviceSettings>]>([
  ["-9999", { unit: "°C" }],
  ["6553.5", { unit: "%" }],
  ["-999", { unit: "%" }],
  ["255", { channels: { humidity: { unit: "%" } } }],
  ["85", { unit: "°C", ranges: { value: "-20..50" } }],
])("refuses %s as out of range with %j", (text, settings) => {
  expect(readOutput({ kind: "sensor", ...settings }, text)).toContain("must be from");
});

it.each<[number, Partial<DeviceSettings>]>([
  [48_300, { unit: "°C", calibration: { value: { scale: 0.001 } } }],
  [1_600, { unit: "%", ranges: { value: "0 to 1600" } }],
])("accepts %d with %j", (value, settings) => {
  expect(readOutput({ kind: "sensor", ...settings }, String(value))).toEqual(new Map([["value", value]]));
});

it.each(["100", "5..1", "..5", "0..1..2", "a..b"])("refuses the range %s", (value) => {
  expect(() => readOutput({ ...plain, ranges: { value } }, "1")).toThrow("ranges.value");
});

it.each<[string, Partial<DeviceSettings>]>([
  ["-127.00", { unit: "°C" }],
  ["-127", { unit: "°C", ranges: { value: "-200..1000" } }],
  ["ds18b20=85", { unit: "°C", ranges: { value: "0..100" } }],
  ['{"0316A279B1FF":{"Temperature":85}}', { unit: "°C" }],
  ["-99.5", { unit: "°C" }],
  ["327.7", { unit: "°C" }],
  ["-196.6", { unit: "°F" }],
  ["185", { unit: "°F", mqtt: { esphome: "tank/sensor/dallas_1" } }],
  ["temperature=-127", {}],
  ["-127", { unit: "°C", calibration: { value: { offset: 0.5, scale: 1.02 } } }],
  ["-127", { unit: "°F", calibration: { value: { offset: 32, scale: 1.8 } } }],
  ["ds18b20=85000", { unit: "°C", calibration: { value: { scale: 0.001 } } }],
  ["655.35", { unit: "%" }],
  ["-3276.8", { unit: "hPa", mqtt: { zigbee2mqtt: "air" } }],
])("refuses the fault code %s with %j", (text, settings) => {
  expect(readOutput({ kind: "sensor", ...settings }, text)).toContain("faulty probe");
});

it.each<[number, string, Partial<DeviceSettings>]>([
  [85, "", { unit: "°C" }],
  [85, "45", { unit: "°C", mqtt: { topic: "sauna" } }],
  [85, "82", { unit: "°C", mqtt: { topic: "ds18b20" } }],
  [999, "995", { unit: "°C" }],
  [85.0625, "20", { unit: "°C", mqtt: { topic: "ds18b20" } }],
  [85, "20", { unit: "°F", mqtt: { topic: "ds18b20" } }],
  [-127, "20", { unit: "W" }],
  [-127, "20", { unit: "°C", calibration: { value: { scale: 0.1 } } }],
  [-127, "-125", { unit: "°C" }],
])("believes %d after %s with %j", (value, earlier, settings) => {
  expect(readOutput({ kind: "sensor", ...settings }, String(value), earlier)).toEqual(
    new Map([["value", value]]),
  );
});
