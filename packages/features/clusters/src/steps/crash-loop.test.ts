import type { K3sState } from "@pi-controller/hosts";
import { expect, it } from "vitest";
import { CrashLoopDetector } from "./crash-loop.ts";

type Observation = readonly [second: number, state: K3sState["state"], restarts: number];

/** @returns the second at which K3s is first reported as broken */
function brokenAt(...observations: readonly Observation[]): number | undefined {
  const detector = new CrashLoopDetector();
  return observations.find(
    ([second, state, restarts]) => detector.observe({ state, restarts }, second * 1_000) === "broken",
  )?.[0];
}

it("tolerates a slow start after a crash", () => {
  expect(brokenAt([0, "starting", 0], [10, "failed", 0], [15, "starting", 1], [600, "starting", 1])).toBe(
    undefined,
  );
});

it("tolerates quick crashes while the server is busy", () => {
  expect(brokenAt([0, "failed", 0], [20, "failed", 4], [40, "failed", 8], [300, "starting", 9])).toBe(
    undefined,
  );
});

it("gives up when restarts keep increasing, even if K3s briefly appears to run", () => {
  const loop = [0, 1, 2, 3].flatMap((restarts): Observation[] => [
    [restarts * 60, "running", restarts],
    [restarts * 60 + 55, "failed", restarts],
  ]);
  expect(brokenAt(...loop)).toBe(175);
});

it("does not count restarts from before the wait", () => {
  expect(brokenAt([0, "failed", 7], [5, "starting", 8], [90, "failed", 8])).toBe(undefined);
});

it("gives up when systemd no longer restarts it", () => {
  expect(brokenAt([0, "failed", 0], [44, "failed", 0], [45, "failed", 0])).toBe(45);
});
