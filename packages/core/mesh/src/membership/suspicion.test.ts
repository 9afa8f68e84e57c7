import { describe, expect, it } from "vitest";
import { confirmationsWanted, Suspicion, suspicionTimeoutMs } from "./suspicion.ts";

const LIMITS = { minimumMs: 2_000, maximumMs: 6_000 };

describe("suspicionTimeoutMs", () => {
  it("falls from the maximum to the minimum as confirmations arrive", () => {
    const silences = [0, 1, 2, 3].map((confirmations) => suspicionTimeoutMs(confirmations, 2, LIMITS));
    expect(silences[0]).toBe(6_000);
    expect(silences[1]).toBeGreaterThan(2_000);
    expect(silences[1]).toBeLessThan(4_000);
    expect(silences.slice(2)).toEqual([2_000, 2_000]);
  });

  it("is the minimum if no other peer could confirm", () => {
    expect(confirmationsWanted(1)).toBe(0);
    expect(suspicionTimeoutMs(0, 0, LIMITS)).toBe(2_000);
  });
});

describe("Suspicion", () => {
  const witnessed = (silentSinceMs: number) => {
    const suspicion = new Suspicion("suspect-0000", silentSinceMs, 0);
    suspicion.witnessed = true;
    suspicion.plan(0, LIMITS, 0);
    return suspicion;
  };

  it("schedules exactly one final probe before the verdict", () => {
    const suspicion = witnessed(1_000);
    expect(suspicion.due(2_600, 300)).toBeUndefined();
    expect(suspicion.due(2_700, 300)).toBe("last-chance");
    expect(suspicion.due(2_700, 300)).toBeUndefined();
    expect(suspicion.due(2_999, 300)).toBeUndefined();
    expect(suspicion.due(3_000, 300)).toBe("verdict");
  });

  it("delays the verdict if the final probe is late", () => {
    const suspicion = witnessed(1_000);
    expect(suspicion.due(5_000, 300)).toBe("last-chance");
    expect(suspicion.due(5_100, 300)).toBeUndefined();
    expect(suspicion.due(5_150, 300)).toBe("verdict");
  });

  it("waits longer if the suspicion is only second-hand", () => {
    const suspicion = new Suspicion("suspect-0000", 0, 0);
    suspicion.plan(0, LIMITS, 0);
    expect(suspicion.verdictAtMs).toBe(3_000);
    suspicion.witnessed = true;
    suspicion.plan(0, LIMITS, 0);
    expect(suspicion.verdictAtMs).toBe(2_000);
  });

  it("does not count the time for which this process was stalled", () => {
    const suspicion = witnessed(0);
    suspicion.discountStall(10_000, 10_500);
    suspicion.plan(0, LIMITS, 0);
    expect(suspicion.verdictAtMs).toBe(12_000);
  });
});
