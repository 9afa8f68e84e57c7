import { startSimulatedMachine } from "@pi-controller/hosts/testing";
import { machineActions } from "@pi-controller/machine/root";
import { upgradeActions } from "@pi-controller/upgrades/root";
import { describe, expect, it, onTestFinished } from "vitest";
import { allowList } from "./allow-list.ts";

describe("a simulated machine with the simulations of all features", () => {
  it("turns system partition protection on and off from the next boot", async () => {
    const machine = await startSimulatedMachine(allowList);
    onTestFinished(() => machine.stop());
    const host = machine.rootClient(machineActions);
    const on = { available: true, protected: true, afterRestart: true, problem: null };
    expect(await host.systemProtection()).toEqual(on);
    for (const isWanted of [false, true]) {
      await host.protectSystem(isWanted);
      expect(await host.systemProtection()).toEqual({ ...on, protected: !isWanted, afterRestart: isWanted });
      await machine.host.reboot();
      const after = { ...on, protected: isWanted, afterRestart: isWanted };
      await expect.poll(() => host.systemProtection()).toEqual(after);
    }
    expect((await machine.rootClient(upgradeActions).installedSystem()).hasSecond).toBe(true);
  });
});
