import type { StepContext } from "@pi-controller/operations";
import { expect, it } from "vitest";
import type { InstalledPeer } from "./contract/machine-state.ts";
import { type StepParts, upgradeSteps } from "./steps.ts";

const INPUT = { version: "0.2.0", sha256: "0".repeat(64), bytes: 80, healthyWithinMs: 10_000 };
const CONTEXT = { operation: "1" } as StepContext;

function stepsOn(installed: Partial<InstalledPeer>, isSimulated = false) {
  const host = { installedPeer: async () => ({ upgrade: null, ...installed }) };
  const [fetch, install] = upgradeSteps({ host, isSimulated } as unknown as StepParts);
  return { fetch, install };
}

it("fails before installing if the package was put on hold after planning", async () => {
  await expect(stepsOn({ isHeld: true }).fetch?.run(INPUT, CONTEXT)).rejects.toThrow("apt-mark unhold");
});

it("lets a simulated node repeat the same upgrade", async () => {
  expect(await stepsOn({ version: "0.2.0" }, true).install?.isDone?.(INPUT, CONTEXT)).toBe(true);
  expect(await stepsOn({ version: "0.1.0" }, true).install?.isDone?.(INPUT, CONTEXT)).toBe(false);
  expect(await stepsOn({ version: "0.2.0" }).install?.isDone?.(INPUT, CONTEXT)).toBe(false);
});
