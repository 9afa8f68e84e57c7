import { type ContractSuite, refusal, WITHIN_MS } from "@pi-controller/hosts/testing";
import { describe, expect, it } from "vitest";
import { machineActions } from "./index.ts";

export const contractSuite: ContractSuite = (machine) => {
  const host = machine.rootClient(machineActions);

  describe("the activity LED", () => {
    it("blinks for the given time", async () => {
      await host.blinkLed(3);
      expect(await host.isBlinking()).toBe(true);
      await expect.poll(() => host.isBlinking(), { timeout: WITHIN_MS }).toBe(false);
    });

    it("can be told to blink again while it blinks, and to stop", async () => {
      await host.blinkLed(600);
      await host.blinkLed(600);
      expect(await host.isBlinking()).toBe(true);
      await host.blinkLed(0);
      expect(await host.isBlinking()).toBe(false);
    });

    it("refuses to blink for more than ten minutes", async () => {
      expect((await refusal(host.blinkLed(601))).code).toBe("INVALID_ARGUMENT");
    });
  });
};
