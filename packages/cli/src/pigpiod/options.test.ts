import { expect, it } from "vitest";
import { type BridgeFlags, readOptions } from "./options.ts";

it("parses pins, ranges and devices", () => {
  expect(readOptions({ pins: "17, GPIO22,4-6,5", devices: "i2c-1,i2c-3:0x4A,spi-0.0" })).toEqual({
    pins: [17, 22, 4, 5, 6],
    devices: ["i2c-1", "i2c-3:0x4a", "spi-0.0"],
    port: 8888,
    keep: false,
    reportLeadMs: 50,
  });
});

it.for<[BridgeFlags, string]>([
  [{}, "--pins 17,22,27"],
  [{ pins: "17,,22" }, "--pins takes"],
  [{ pins: "6-4" }, "--pins takes"],
  [{ pins: "1-99999999999" }, "--pins takes"],
  [{ devices: "spi-0" }, "--devices takes"],
  [{ pins: "17", port: "65536" }, "--port takes"],
])("rejects %j", ([flags, message]) => {
  expect(() => readOptions(flags)).toThrow(message);
});
