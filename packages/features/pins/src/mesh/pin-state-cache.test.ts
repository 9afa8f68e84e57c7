import { VirtualClock } from "@pi-controller/runtime/testing";
import { describe, expect, it } from "vitest";
import { observed } from "../testing/exchange.fixture.ts";
import { PinStateCache } from "./pin-state-cache.ts";

const id = "28a74bb7-01ARZ3NDEKTSV4RRFFQ69G5FAV";
const asOf = "2026-01-01T00:00:00.000Z";

describe("PinStateCache", () => {
  it("returns the last known state with its age when the owner is not responding", async () => {
    const clock = new VirtualClock();
    const cache = new PinStateCache({ clock });
    expect(cache.unknown(id, "dead")).toMatchObject({ status: "unknown", value: null });
    expect(cache.current(id, { observed, asOf }, "alive")).toMatchObject({
      status: "current",
      value: observed,
    });
    await clock.advance(5_000);
    expect(cache.unknown(id, "dead")).toMatchObject({
      status: "unknown",
      value: null,
      lastValue: observed,
      ageMs: 5_000,
    });
  });

  it("returns a fresh state with age 0, even on a busy machine", () => {
    let nowMs = 0;
    const cache = new PinStateCache({ clock: { monotonic: () => (nowMs += 100) } });
    const told = cache.current(id, { observed, asOf }, "alive");
    expect(told).toMatchObject({ status: "current", value: observed, ageMs: 0 });
  });

  it("truncates long fault messages", () => {
    const cache = new PinStateCache({ clock: new VirtualClock() });
    const fault = "x".repeat(1_000_000);
    const { value } = cache.current(id, { observed: { ...observed, fault }, asOf }, "alive");
    expect(value?.fault).toHaveLength(500);
    expect(cache.unknown(id, "dead").lastValue?.fault).toHaveLength(500);
  });
});
