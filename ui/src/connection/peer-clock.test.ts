import { describe, expect, it } from "vitest";
import { ageOf } from "./peer-clock.ts";

describe("ageOf", () => {
  // A Pi whose clock started in 1970 because it has not synced with a time server yet.
  const clock = { reportedMs: 60_000, receivedAt: 1000 };

  it("uses the peer's clock, and keeps counting between responses", () => {
    expect(ageOf("1970-01-01T00:00:48.000Z", clock, 1000)).toBe(12_000);
    expect(ageOf("1970-01-01T00:00:48.000Z", clock, 4500)).toBe(15_500);
  });

  it("is never negative, and null when it never happened", () => {
    expect(ageOf("1970-01-01T00:02:00.000Z", clock, 1000)).toBe(0);
    expect(ageOf(null, clock, 1000)).toBeNull();
  });
});
