// Rules look for pending changes at a start. That must not keep outputs waiting for longer than the emergency stop does.
import { createDevice, getDevice, setDevice } from "@pi-controller/devices/contract";
import { expect, it } from "vitest";
import { House } from "./house.ts";

const FROST = 12;

it("a mesh of one node runs its rules without a wait", async () => {
  const house = await House.start(1);
  await house.addThermostat("frost", FROST);
  await house.reboot({ runMs: 2_000 });
  expect(house.high).toEqual([FROST]);
});

it("a node that is alone runs its rules as soon as it has restored its pins", async () => {
  const house = await House.start();
  await house.addThermostat("frost", FROST);
  await house.reserve(16);
  await house.reboot({ alone: true, runMs: 14_000 });
  expect(house.high).toEqual([]);
  await house.run(2_000);
  expect(house.high).toEqual([FROST, 16]);
});

it("a node without wired outputs does not wait for the others", async () => {
  const house = await House.start();
  await house.call(createDevice, { name: "away", node: house.pi.id, kind: "switch", virtual: true });
  await house.reboot({ alone: true, runMs: 1_000 });
  await house.call(setDevice, { name: "away", value: "on" });
  expect((await house.call(getDevice, { name: "away" })).state.values).toEqual({ on: 1 });
});
