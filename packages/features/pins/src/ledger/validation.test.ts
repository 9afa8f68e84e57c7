import { reservationRequestSchema } from "@pi-controller/hardware/schemas";
import type { MeshError } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import { modeOf } from "../testing/ledger.fixture.ts";
import { keepOf, validateRequest, valueFits } from "./validation.ts";

const requestOf = (changes: object) =>
  reservationRequestSchema.parse({
    node: "node-of-tests",
    resource: "GPIO18",
    mode: { kind: "output" },
    ...changes,
  });

function fieldsOf(changes: object): readonly string[] {
  try {
    validateRequest(requestOf(changes));
  } catch (error) {
    const { code, details } = error as MeshError;
    expect(code).toBe("INVALID_ARGUMENT");
    return details.fields?.map(({ field }) => field) ?? [];
  }
  return [];
}

const input = { mode: { kind: "input" } };
const i2c = { resource: "i2c-1:0x48", mode: { kind: "i2c" } };

describe("validateRequest", () => {
  it.each([
    ["an onExpire level for an input", { ...input, onExpire: "high" }, ["onExpire"]],
    ["an onExpire level for a bus device", { ...i2c, onExpire: "low" }, ["onExpire"]],
    ["a watchdog for an input", { ...input, watchdogMs: 100 }, ["watchdogMs"]],
    ["a watchdog for a bus device", { ...i2c, watchdogMs: 100 }, ["watchdogMs"]],
    ["keep for an input", { ...input, keep: true }, ["keep"]],
    [
      "several problems at once",
      { ...input, keep: true, onExpire: "low", watchdogMs: 60 },
      ["onExpire", "watchdogMs", "keep"],
    ],
  ])("rejects %s, and names the field", (_case, changes, fields) => {
    expect(fieldsOf(changes)).toEqual(fields);
  });

  it.each([
    ["a queued request without a lease", { ttlMs: null, waitMs: 1_000 }],
    ["preemption together with a wait", { preempt: true, waitMs: 1_000 }],
    ["a watchdog within the lease", { ttlMs: 1_000, watchdogMs: 999 }],
    ["a watchdog longer than a lease that is renewed", { ttlMs: 1_000, watchdogMs: 30_000 }],
    ["a watchdog without a lease", { ttlMs: null, watchdogMs: 3_600_000 }],
    ["onExpire hold for an input", { ...input, onExpire: "hold", keep: false }],
    ["more power than a pin can supply", { powerMilliwatts: 5_000 }],
  ])("accepts %s", (_case, changes) => {
    expect(fieldsOf(changes)).toEqual([]);
  });
});

describe("keepOf", () => {
  it("defaults to true only for reservations without a lease", () => {
    expect(keepOf(requestOf({ ttlMs: null }))).toBe(true);
    expect(keepOf(requestOf({ ttlMs: null, keep: false }))).toBe(false);
    expect(keepOf(requestOf({}))).toBe(false);
    expect(keepOf(requestOf({ keep: true }))).toBe(true);
  });

  it("is false for an input", () => {
    expect(keepOf(requestOf({ ...input, ttlMs: null }))).toBe(false);
  });
});

describe("valueFits", () => {
  it.each([
    [{ kind: "output" }, { level: "high" }, undefined],
    [{ kind: "output" }, { dutyCycle: 0.5 }, "value.level"],
    [{ kind: "pwm" }, { dutyCycle: 0.5, frequencyHz: 50 }, undefined],
    [{ kind: "pwm" }, { frequencyHz: 50 }, undefined],
    [{ kind: "pwm" }, { level: "high" }, "value.level"],
    [{ kind: "input" }, { level: "high" }, "value"],
    [{ kind: "i2c" }, { level: "high" }, "value"],
    [{ kind: "spi" }, { dutyCycle: 1 }, "value"],
  ] as const)("for mode %j and value %j, reports the invalid field %s", (mode, value, field) => {
    const error = valueFits(modeOf(mode), value);
    expect(error?.details.fields?.map((problem) => problem.field)).toEqual(field && [field]);
    if (field !== undefined) expect(error?.code).toBe("INVALID_ARGUMENT");
  });
});
