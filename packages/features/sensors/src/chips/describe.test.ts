import type { SensorSource } from "@pi-controller/device-model";
import { expect, it } from "vitest";
import { resolveSensor } from "./describe.ts";

it("fills in a chip's defaults, and accepts upper-case names and ids", () => {
  expect(resolveSensor({ chip: "INA219", address: 0x41, gpio: undefined })).toMatchObject({
    source: { chip: "ina219", bus: 1, address: 0x41, shuntOhms: 0.1 },
    claim: { type: "i2c", bus: 1, address: 0x41 },
  });
  expect(resolveSensor({ chip: "ds18b20", serial: "28-0316A279B1FF" }).source).toEqual({
    chip: "ds18b20",
    serial: "28-0316a279b1ff",
  });
});

it.each<[SensorSource, string]>([
  [{ chip: "bme208" }, "Did you mean “bme280”?"],
  [{ chip: "bme280", address: 76 }, "must be 0x76 or 0x77 for bme280, not 0x4c"],
  [{ chip: "bme280", gpio: 4 }, "does not apply to bme280, whose settings are bus, address"],
  [{ chip: "dht22" }, "is required for dht22"],
  [{ chip: "dht22", gpio: 40 }, "from 0 to 27"],
  [{ chip: "ds18b20" }, "serial: must be the sensor's id"],
  [{ chip: "ds18b20", serial: "../../../etc" }, "must be the sensor's id"],
  [{ chip: "mcp3008", chipSelect: 2 }, "does not exist on SPI bus 0"],
])("refuses %j", (source, message) => {
  expect(() => resolveSensor(source)).toThrow(message);
});
