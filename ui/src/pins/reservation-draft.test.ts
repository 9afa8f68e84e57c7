import { MeshError } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import { emptyDraft, frequencyFor, type ReservationDraft, requestOf } from "./reservation-draft.ts";

const place = { node: "12D3KooWtest0001", resource: "GPIO18" };
const fieldsOf = (changes: Partial<ReservationDraft>): readonly string[] => {
  try {
    requestOf({ ...emptyDraft, ...changes }, place);
    return [];
  } catch (error) {
    if (!(error instanceof MeshError)) throw error;
    return (error.details.fields ?? []).map(({ field }) => field);
  }
};

describe("the default frequency", () => {
  const output = (minFrequencyHz: number, maxFrequencyHz: number) => ({
    gpio: 18,
    method: "software" as const,
    channel: "software-18",
    fixedFunction: false,
    minFrequencyHz,
    maxFrequencyHz,
  });
  it.each([
    ["the highest that software PWM supports", [output(0.1, 100)], 100],
    ["the usual one with hardware PWM", [output(0.1, 100), output(1, 5e6)], 1_000],
    ["the usual one if the capabilities are unknown", [], 1_000],
  ])("is %s", (_, pwm, expected) => expect(frequencyFor(pwm)).toBe(expected));
});

describe("requestOf", () => {
  it("requests an output with a lease by default", () => {
    expect(requestOf(emptyDraft, place)).toMatchObject({
      ...place,
      mode: { kind: "output", initial: "low" },
      ttlMs: 60_000,
      onExpire: "input",
      watchdogMs: null,
      waitMs: 0,
    });
  });

  it("omits output settings from an input", () => {
    const request = requestOf(
      { ...emptyDraft, kind: "input", onExpire: "high", watchdogMs: "500", keep: "yes" },
      place,
    );
    expect(request).toMatchObject({
      mode: { kind: "input", edges: "both" },
      onExpire: "input",
      watchdogMs: null,
    });
    expect(request.keep).toBeUndefined();
  });

  it("gives the limits of a duty cycle in percent", () => {
    expect(() => requestOf({ ...emptyDraft, kind: "pwm", dutyPercent: "150" }, place)).toThrow(
      "between 0 and 100",
    );
  });

  it("takes a duty cycle in percent and a wait in seconds", () => {
    const request = requestOf(
      { ...emptyDraft, kind: "pwm", dutyPercent: "7.5", frequencyHz: "50", waitSeconds: "1.5" },
      place,
    );
    expect(request.mode).toMatchObject({ kind: "pwm", dutyCycle: 0.075, frequencyHz: 50 });
    expect(request.waitMs).toBe(1_500);
  });

  it("requests a bus device without a choice of mode", () => {
    const request = requestOf({ ...emptyDraft, isLease: false }, { ...place, resource: "i2c-1:0x48" });
    expect(request).toMatchObject({ mode: { kind: "i2c" }, ttlMs: null, onExpire: "input" });
  });

  it.each<readonly [Partial<ReservationDraft>, string]>([
    [{ name: "Garden Pump" }, "name"],
    [{ namespace: "" }, "namespace"],
    [{ ttlMs: "soon" }, "ttlMs"],
    [{ ttlMs: "" }, "ttlMs"],
    [{ ttlMs: "10" }, "ttlMs"],
    [{ watchdogMs: "x" }, "watchdogMs"],
    [{ priority: "900" }, "priority"],
    [{ waitSeconds: "-1" }, "waitMs"],
    [{ powerMilliwatts: "much" }, "powerMilliwatts"],
    [{ kind: "pwm", dutyPercent: "101" }, "mode.dutyCycle"],
    [{ kind: "input", debounceMs: "-1" }, "mode.debounceMs"],
  ])("reports the invalid field in %j", (changes, field) => {
    expect(fieldsOf(changes)).toEqual([field]);
  });
});

describe("the safe transaction field", () => {
  const requestFor = (resource: string, safeBytes: string) =>
    requestOf({ ...emptyDraft, safeBytes, spiMode: "3", watchdogMs: "200" }, { ...place, resource });

  it("turns each group of typed bytes into one I2C write", () => {
    expect(requestFor("i2c-1:0x20", "12 00; 13 ff")).toMatchObject({
      safeTransaction: {
        operations: [
          { op: "write", bytes: [0x12, 0] },
          { op: "write", bytes: [0x13, 0xff] },
        ],
      },
      watchdogMs: 200,
    });
  });

  it("includes the settings of an SPI bus", () => {
    expect(requestFor("spi-0.0", "40").safeTransaction).toEqual({
      transfers: [{ bytes: [0x40] }],
      mode: 3,
      speedHz: 500_000,
    });
  });

  it("is left out if the field is empty", () => {
    expect(requestFor("i2c-1:0x20", " ")).not.toHaveProperty("safeTransaction");
  });

  it("is rejected unless it is hexadecimal", () => {
    expect(() => requestFor("i2c-1:0x20", "off")).toThrow("Invalid safe transaction");
  });
});
