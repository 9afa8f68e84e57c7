// Devices that are added, edited and deleted while their node is off.
import { createDevice, deleteDevice, updateDevice } from "@pi-controller/devices/contract";
import { reservePin } from "@pi-controller/pins/contract";
import { nodeIdOf } from "@pi-controller/pins/testing";
import { describe, expect, it } from "vitest";
import { Home } from "./home.ts";
import { expectNothingPending, switchOff } from "./moves.ts";

const PENDING = { allowPending: true } as const;

it("a deletion still reaches its node after the name is given to a device on another node that is off", async () => {
  const home = await Home.start(3);
  await home.add("pump", { kind: "switch", gpio: 17 }, 1);
  const returns = [await switchOff(home, 1), await switchOff(home, 2)];
  await home.call(deleteDevice, { name: "pump", force: true });
  await home.call(createDevice, { name: "pump", node: nodeIdOf(2), kind: "number", ...PENDING });
  for (const bringBack of returns) await bringBack();
  await expectNothingPending(home);
});

it("does not replace the pending change of a namesake on another node", async () => {
  const home = await Home.start(3, { isConnected: false });
  for (const node of [1, 2]) await home.add("pump", { kind: "switch", gpio: 17 }, node);
  await home.mesh.connectAll();
  for (const node of [1, 2]) await switchOff(home, node);
  const edit = (node: number) =>
    home.call(updateDevice, { name: "pump", node: nodeIdOf(node), gpio: 22, ...PENDING });
  await edit(1);
  await expect(edit(2)).rejects.toThrow("Cancel that first");
});

describe("a new device for a node that is off", () => {
  async function addOnReservedPin(ttlMs: number | null): Promise<unknown> {
    const home = await Home.start(2);
    const node = nodeIdOf(1);
    await home.call(reservePin, { node, resource: "GPIO17", mode: { kind: "input" }, ttlMs });
    await home.run(1_000);
    await switchOff(home, 1);
    return home.call(createDevice, { name: "lamp", node, kind: "switch", gpio: 17, ...PENDING });
  }

  it("is refused a pin that is reserved without an end", async () => {
    await expect(addOnReservedPin(null)).rejects.toMatchObject({
      details: { reason: "PIN_RESERVED", fields: [{ field: "gpio" }] },
    });
  });

  it("may have a pin whose reservation can end meanwhile", async () => {
    await expect(addOnReservedPin(60_000)).resolves.toMatchObject({ pending: { change: "create" } });
  });
});
