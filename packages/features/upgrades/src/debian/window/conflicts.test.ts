import { TEST_PASSWORD } from "@pi-controller/feature/testing";
import { describeResourceContract, type Variant } from "@pi-controller/feature/testing/resource-contract";
import { describe, expect, it } from "vitest";
import { listDebianUpdates, scheduleDebianUpdates, unscheduleDebianUpdates } from "../../contract/debian.ts";
import { startUpdateMesh } from "../testing/update-mesh.ts";

async function start() {
  const { mesh } = await startUpdateMesh(["a", "b", "c"]);
  const window = { days: ["sun" as const], at: "12:00", password: TEST_PASSWORD };
  return {
    mesh,
    save: (at: string, hours: Variant) =>
      hours === undefined
        ? mesh.call(unscheduleDebianUpdates, {}, { at })
        : mesh.call(scheduleDebianUpdates, { ...window, hours }, { at }),
    read: async (at: string) => (await mesh.call(listDebianUpdates, {}, { at })).window?.hours as Variant,
    conflicts: async (at: string) => (await mesh.peer(at).features["updates"]?.conflicts?.()) ?? [],
  };
}

describeResourceContract("the window for Debian's updates", async () => {
  const resource = await start();
  return {
    ...resource,
    conflicts: async (at) =>
      (await resource.conflicts(at)).map((conflict) => ({
        ...conflict,
        restore: async (call) => conflict.restore?.(call, TEST_PASSWORD),
      })),
  };
});

describe("a window that was removed on one side of a split", () => {
  async function withRemoval() {
    const resource = await start();
    const { mesh, save } = resource;
    await save("a", 1);
    mesh.partition(["b"]);
    await save("a", undefined);
    await mesh.clock.advance(1_000);
    await save("b", 2);
    mesh.heal();
    await mesh.clock.advance(1_000);
    return resource;
  }

  it("stays removed against a later edit", async () => {
    expect(await (await withRemoval()).read("b")).toBeUndefined();
  });

  it("is not restored with a wrong password", async () => {
    const { conflicts, mesh } = await withRemoval();
    const [conflict] = await mesh.run(conflicts("c"));
    await expect(mesh.run(Promise.resolve(conflict?.restore?.(mesh.caller(), "wrong")))).rejects.toThrow(
      "The password is wrong",
    );
  });
});
