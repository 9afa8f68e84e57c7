import { describe, expect, it } from "vitest";
import { type Situation, STOPPED, statusFor, unreachable } from "./claim-status.ts";
import type { Claim } from "./wanted.ts";

const NO_NODE: Situation = { kind: "pending", reason: "NoNodeFits", message: "No node has GPIO17 free" };

describe.each([
  ["GPIOPin", { state: "high" }],
  ["PWMController", { active: true, currentDutyCycle: 40, currentFrequency: 1_000 }],
  ["I2CDevice", { connected: true, lastResponse: "2026-01-01T00:00:00.000Z" }],
])("the last observed values of a %s", (kind, observed) => {
  const claim = { kind, object: { status: { ...observed, assignedNode: "pi-a" } } } as unknown as Claim;
  const kept = (situation: Situation, assignedNode: string | undefined) => {
    const status = statusFor(claim, situation, {
      assignedNode,
      generation: 1,
      now: "2026-01-02T00:00:00.000Z",
    });
    return Object.keys(observed).filter((field) => status[field] !== undefined);
  };

  it("are cleared when it has no node or no reservation", () => {
    expect(kept(NO_NODE, undefined)).toEqual([]);
    expect(kept(unreachable("pi-a"), undefined)).toEqual([]);
    expect(kept(STOPPED, "pi-a")).toEqual([]);
  });

  it("are kept while its node is not responding", () => {
    expect(kept(unreachable("pi-a"), "pi-a")).toEqual(Object.keys(observed));
  });
});
