import { describe, expect, it } from "vitest";
import { claimsOf, entryOf, ledgerOf } from "../testing/ledger.fixture.ts";
import { conflictOf, holdersInTheWay } from "./ledger.ts";

describe("claims", () => {
  it("conflict on the same key, which is reported", () => {
    expect(conflictOf(claimsOf("gpio:18", "pwm:pwm0"), claimsOf("gpio:12", "pwm:pwm0"))?.key).toBe(
      "pwm:pwm0",
    );
    expect(conflictOf(claimsOf("gpio:18"), claimsOf("gpio:12"))).toBeUndefined();
  });

  it("are compatible only when both are shared by the same bus", () => {
    const bus = claimsOf("gpio:2/i2c-1");
    expect(conflictOf(bus, claimsOf("gpio:2/i2c-1"))).toBeUndefined();
    expect(conflictOf(bus, claimsOf("gpio:2/i2c-3"))).toBeDefined();
    expect(conflictOf(bus, claimsOf("gpio:2"))).toBeDefined();
    expect(conflictOf(claimsOf("gpio:2"), bus)).toBeDefined();
  });

  it("of queued requests block nobody", () => {
    const holder = entryOf(1, { state: "granted" });
    const ledger = ledgerOf(holder, entryOf(2), entryOf(3, { state: "granted", resource: "GPIO4" }));
    expect(holdersInTheWay(ledger, claimsOf("gpio:18"))).toEqual([holder]);
  });
});
