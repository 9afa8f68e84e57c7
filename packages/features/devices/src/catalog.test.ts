import { expect, it } from "vitest";
import { deleteDevice } from "./contract/index.ts";
import { DeviceMesh } from "./testing/device-mesh.ts";

const VIRTUAL = { kind: "switch", virtual: true } as const;

it.each(["a", "b"])("tells the observers on node %s only of the device that has changed", async (node) => {
  const home = await DeviceMesh.start({ away: VIRTUAL, guests: VIRTUAL }, { nodes: 2 });
  const told: string[][] = [];
  home.directory(node).observe((changed) => told.push([...changed]));
  await home.add("holiday", VIRTUAL);
  await home.update("away", { room: "Hall" });
  await home.mesh.call(deleteDevice, { name: "guests" });
  await home.run();
  expect(told).toEqual([["holiday"], ["away"], ["guests"]]);
});

it("tells observers of the sensor of a node that has joined", async () => {
  const home = await DeviceMesh.start();
  const told = new Set<string>();
  home.directory().observe((changed) => changed.forEach((name) => told.add(name)));
  expect(home.directory().get("b")).toBeUndefined();
  await home.mesh.add("b");
  await home.run();
  expect([...told]).toEqual(["b"]);
});
