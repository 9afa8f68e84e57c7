import { describe, expect, it } from "vitest";
import { remoteValue } from "./remote-value.ts";

const heard = { value: 42, asOf: "2026-01-01T00:00:00.000Z", ageMs: 3_000 };

describe("remoteValue", () => {
  it("is current if it is recent and its owner is alive", () => {
    expect(remoteValue(heard, "alive", 10_000)).toMatchObject({
      status: "current",
      value: 42,
      lastValue: 42,
    });
  });

  it.each(["dead", "left", "unknown"] as const)(
    "is unknown but keeps the last value if its owner is %s",
    (state) => {
      expect(remoteValue(heard, state, 10_000)).toEqual({
        status: "unknown",
        asOf: heard.asOf,
        ageMs: 3_000,
        membership: state,
        value: null,
        lastValue: 42,
      });
    },
  );

  it("is unknown if it is too old, even if its owner is alive", () => {
    expect(remoteValue({ ...heard, ageMs: 10_001 }, "alive", 10_000)).toMatchObject({
      status: "unknown",
      value: null,
    });
  });

  it("is unknown and has no last value if none was ever received", () => {
    expect(remoteValue(undefined, "alive", 10_000)).toMatchObject({
      status: "unknown",
      asOf: null,
      lastValue: null,
    });
  });
});
