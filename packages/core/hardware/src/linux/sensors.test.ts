import { describe, expect, it } from "vitest";
import { decodeThrottling, parseThrottlingBits } from "./sensors.ts";

describe("throttling flags", () => {
  it("are read from vcgencmd and from sysfs", () => {
    expect(parseThrottlingBits("throttled=0x50005\n")).toBe(0x50005);
    expect(parseThrottlingBits("50005")).toBe(0x50005);
    expect(() => parseThrottlingBits('error=1 error_msg="Command not registered"')).toThrow(
      "throttling flags",
    );
  });

  it("decode each bit as documented", () => {
    const flagsOf = (bits: number) =>
      Object.entries(decodeThrottling(bits)).flatMap(([flag, set]) => (set ? [flag] : []));
    expect([0, 1, 2, 3, 16, 18].map((bit) => flagsOf(1 << bit))).toEqual([
      ["underVoltage"],
      ["frequencyCapped"],
      ["throttled"],
      ["softTemperatureLimit"],
      ["underVoltageOccurred"],
      ["throttledOccurred"],
    ]);
    expect(flagsOf(0)).toEqual([]);
  });
});
