import { expect, it } from "vitest";
import { MAX_OUTCOMES } from "../contract/index.ts";
import { addOutcome, type StoredOutcome } from "./outcomes.ts";

it("keeps a rare failure among many other outcomes", () => {
  const outcomes: StoredOutcome[] = [];
  addOutcome(outcomes, 0, "failed", "The pump has failed");
  for (let atMs = 1; atMs <= 100; atMs++)
    addOutcome(outcomes, atMs, atMs % 2 === 0 ? "began" : "ended", undefined);
  expect([outcomes.length, outcomes[0]?.type, outcomes.at(-1)?.atMs]).toEqual([MAX_OUTCOMES, "failed", 100]);
});

it("counts repetitions in one entry", () => {
  const outcomes: StoredOutcome[] = [];
  for (const atMs of [1, 2, 3]) addOutcome(outcomes, atMs, "fired", undefined);
  expect(outcomes).toEqual([{ atMs: 3, type: "fired", reason: null, count: 3 }]);
});
