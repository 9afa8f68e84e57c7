import type { EmergencyStop } from "@pi-controller/hardware/schemas";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { stopsCollection } from "../collections.ts";
import type { GpioQuota } from "../contract/schemas/safety.ts";
import { author, codeOf, OwnerFixture } from "../testing/owner.fixture.ts";
import { firstReleaseSettings, policyCollection, quotasCollection } from "./first-release-settings.ts";

const stop: EmergencyStop = {
  id: "fire",
  cause: "user",
  by: "ada",
  reason: "",
  since: "2026-01-01T00:00:00.000Z",
};
const quota: GpioQuota = { namespace: "default", pins: 1 };

describe("settings from the first release", () => {
  let machine: OwnerFixture;
  beforeEach(async () => {
    machine = new OwnerFixture();
    await machine.begin();
  });
  afterEach(() => machine.cleanUp());

  const legacy = () => machine.documents.mesh;
  const policy = {
    onUnderVoltage: "stop",
    onOverTemperature: "nothing",
    clear: "by-hand",
    boardMilliwatts: 7,
  } as const;

  /** A disk on which the first release has written all three, and no release since. */
  async function updated(): Promise<void> {
    // Stopped before the write, so that it behaves like an earlier release and does nothing.
    await machine.finish(machine.settings.stop());
    await machine.finish(
      legacy().transact((transaction) => {
        transaction.put(stopsCollection, stop.id, stop);
        transaction.put(quotasCollection, quota.namespace, quota);
        transaction.put(policyCollection, "mesh", policy);
      }),
    );
    await machine.restart();
  }

  it("remain in effect after an upgrade, and can be changed", async () => {
    await updated();
    expect(machine.settings.stops()).toEqual([stop]);
    expect(machine.limits.quotaStore.all().map(({ spec }) => spec)).toEqual([quota]);
    expect(machine.limits.policy()).toEqual(policy);
    expect(await codeOf(machine.reserve({ resource: "GPIO17" }))).toBe("FAILED_PRECONDITION");
    await machine.finish(machine.settings.clearStops(author()));
    expect(await codeOf(machine.reserve({ resource: "GPIO17" }))).toBe("ok");
    expect(await codeOf(machine.reserve({ resource: "GPIO18" }))).toBe("RESOURCE_EXHAUSTED");
    await machine.restart();
    expect(machine.settings.stops()).toEqual([]);
    expect(machine.limits.quotaStore.all().map(({ spec }) => spec)).toEqual([quota]);
  });

  it("leave the mesh document once they are signed, so that no node imports a cleared stop", async () => {
    await updated();
    await machine.finish(machine.settings.clearStops(author()));
    await machine.finish(machine.limits.quotaStore.save(quota, author()));
    await machine.finish(machine.limits.policyStore.save(policy, author()));
    expect(firstReleaseSettings(legacy())).toEqual([]);
  });

  it("are not accepted if written after the upgrade, even across restarts", async () => {
    await updated();
    await machine.finish(
      legacy().transact((transaction) => {
        transaction.delete(stopsCollection, stop.id);
        transaction.put(quotasCollection, quota.namespace, { ...quota, pins: 100 });
        transaction.put(quotasCollection, "plant", { namespace: "plant", pins: 0 });
        transaction.put(stopsCollection, "forged", { ...stop, id: "forged" });
      }),
    );
    await machine.settle();
    for (let start = 0; start < 2; start++) {
      expect(machine.settings.stops()).toEqual([stop]);
      expect(machine.limits.quotaStore.all().map(({ spec }) => spec)).toEqual([quota]);
      await machine.restart();
    }
  });

  it("only restrict on a node that never had them, such as one that joins later", async () => {
    await machine.finish(legacy().collection(quotasCollection).put("plant", { namespace: "plant", pins: 0 }));
    await machine.settle();
    await machine.restart();
    expect(machine.limits.quotaStore.all().map(({ spec }) => spec)).toEqual([]);
    expect(machine.limits.quotaOf("plant")?.pins).toBe(0);
  });
});
