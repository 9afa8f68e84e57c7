import { gpioModeSchema } from "@pi-controller/pins/contract";
import { describe, expect, it } from "vitest";
import {
  formatKernelGap,
  formatKernelTime,
  formatTerm,
  modeText,
  remainingMs,
  remainingText,
  valueText,
} from "./texts.ts";

describe("modeText", () => {
  it.each([
    [{ kind: "output" }, "output, starts low"],
    [{ kind: "output", drive: "open-drain", activeLow: true }, "output, open-drain, active low, starts low"],
    [
      { kind: "input", pull: "up", edges: "both", debounceMs: 5 },
      "input, pull-up, both edges, debounced 5 ms",
    ],
    [{ kind: "pwm", method: "hardware", frequencyHz: 50 }, "hardware PWM"],
    [{ kind: "i2c" }, "I2C device"],
  ])("describes %j", (mode, text) => {
    expect(modeText(gpioModeSchema.parse(mode))).toBe(text);
  });
});

describe("formatTerm", () => {
  it.each([
    [250, "250 ms"],
    [1_500, "1500 ms"],
    [90_000, "90 s"],
    [60_000, "1 min"],
    [7_200_000, "2 h"],
    [86_400_000, "1 d"],
  ])("formats %i ms", (ms, text) => {
    expect(formatTerm(ms)).toBe(text);
  });
});

describe("valueText", () => {
  it.each([
    [{ level: "high" } as const, "high"],
    [{ dutyCycle: 0.42 }, "42 %"],
    [{ dutyCycle: 0.42, frequencyHz: 50 }, "42 % at 50 Hz"],
  ])("describes %j", (value, text) => {
    expect(valueText(value)).toBe(text);
  });
});

describe("remainingMs", () => {
  it("counts down from the owner's report, never below zero", () => {
    expect(remainingMs({ remainingMs: 10_000 }, 1_000, 4_000)).toBe(7_000);
    expect(remainingMs({ remainingMs: 10_000 }, 1_000, 90_000)).toBe(0);
    expect(remainingMs({ remainingMs: null }, 1_000, 4_000)).toBeNull();
  });
});

describe("remainingText", () => {
  it.each([
    [null, null, "Until released"],
    [60_000, 7_000, "Expires in 7 s unless renewed"],
    [60_000, 0, "Expired, unless renewed"],
    [60_000, null, "Until the lease expires (time unknown)"],
  ])("describes a lease of %s with %s left", (ttlMs, leftMs, text) => {
    expect(remainingText({ ttlMs }, leftMs)).toBe(text);
  });
});

describe("formatKernelTime", () => {
  it("keeps the microseconds that a float would lose", () => {
    expect(formatKernelTime("9007199254740993123")).toBe("9007199254.740993 s");
    expect(formatKernelTime("1500")).toBe("0.000001 s");
  });
});

describe("formatKernelGap", () => {
  it.each([
    ["1000000", "1250000", "250 µs"],
    ["0", "12345678", "12.3 ms"],
    ["9007199254740993123", "9007199258790993123", "4.05 s"],
  ])("formats the gap from %s to %s", (from, to, text) => {
    expect(formatKernelGap(from, to)).toBe(text);
  });
});
