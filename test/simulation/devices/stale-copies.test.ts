// A node that was off or cut off still has a device that has moved since.
import { cancelDeviceChange, getDevice, setDevice, updateDevice } from "@pi-controller/devices/contract";
import { contextOf, nodeIdOf } from "@pi-controller/pins/testing";
import { describe, expect, it } from "vitest";
import { Home } from "./home.ts";
import {
  cutOff,
  expectNothingPending,
  expectToRunOnceUnblocked,
  GONE_MS,
  homeWithBlockedPump,
  move,
  pulse,
  switchOff,
  WATER,
} from "./moves.ts";

const PENDING = { allowPending: true } as const;
const PUMP = { kind: "switch", gpio: 17, afterRestart: "on", maxOnSeconds: 100, afterMaxOn: "trip" } as const;
const UNTIL_TRIPPED_MS = 110_000;

async function homeWithPump(): Promise<Home> {
  const home = await Home.start(3);
  await home.add("pump", PUMP, 1);
  return home;
}

function moveBack(home: Home, name = "pump") {
  return home.call(updateDevice, { name, node: nodeIdOf(1), ...PENDING });
}

async function placesOf(home: Home): Promise<string[]> {
  const { duplicates = [], node } = await home.call(getDevice, { name: "pump" });
  return [node, ...duplicates];
}

describe.each([
  ["off", switchOff],
  ["cut off", cutOff],
])("a device that is moved away and back while its node is %s", (_outage, takeDown) => {
  async function trippedElsewhere() {
    const home = await homeWithPump();
    const bringBack = await takeDown(home, 1);
    await move(home, "pump", 2);
    await home.set("pump", "on");
    await home.run(UNTIL_TRIPPED_MS);
    await home.call(updateDevice, { name: "pump", room: "Cellar" });
    await moveBack(home);
    return { home, bringBack };
  }

  it.each<[string, number, (home: Home) => Promise<unknown>]>([
    ["arrives", 1, async () => {}],
    ["is edited", 1, (home) => home.call(updateDevice, { name: "pump", gpio: 22, icon: "fan", ...PENDING })],
    ["is moved on", 0, (home) => move(home, "pump", 0)],
    ["has its return cancelled", 2, (home) => home.call(cancelDeviceChange, { name: "pump" })],
  ])("keeps the trip and the room that it has got elsewhere if it %s", async (_what, node, change) => {
    const { home, bringBack } = await trippedElsewhere();
    await change(home);
    await bringBack();
    expect(await home.call(getDevice, { name: "pump" })).toMatchObject({
      room: "Cellar",
      state: { values: { on: 0 }, protection: { trip: { cause: "time-limit" } } },
    });
    expect([await placesOf(home), await home.feature().conflicts?.()]).toEqual([[nodeIdOf(node)], []]);
  });

  it("is never without its block", async () => {
    const home = await homeWithBlockedPump(1);
    const bringBack = await takeDown(home, 1);
    await move(home, "pump", 2);
    await moveBack(home);
    expect(await bringBack()).toEqual([]);
    await expectToRunOnceUnblocked(home, "pump");
    await expectNothingPending(home);
  });

  it("keeps what it has counted elsewhere", async () => {
    const home = await Home.start(3);
    await home.add("water", WATER, 1);
    const bringBack = await takeDown(home, 1);
    await move(home, "water", 2);
    await pulse(home, 2, 3);
    await moveBack(home, "water");
    await bringBack();
    expect((await home.state("water")).values["count"]).toBe(6);
  });
});

it("an edit of a device that has returned unseen keeps the trip that it has got since", async () => {
  const home = await homeWithPump();
  const bringBack = await switchOff(home, 1);
  await move(home, "pump", 2);
  await moveBack(home);
  await home.run(1_000);
  home.mesh.hub.partition([[nodeIdOf(0)], [nodeIdOf(1), nodeIdOf(2)]]);
  await bringBack();
  await home.call(setDevice, { name: "pump", value: "on" }, { at: 1 });
  await home.run(UNTIL_TRIPPED_MS);
  await home.call(updateDevice, { name: "pump", gpio: 22, ...PENDING });
  home.mesh.hub.healAll();
  await home.mesh.connectAll();
  await home.run(GONE_MS);
  const { settings, state } = await home.call(getDevice, { name: "pump" });
  expect([settings.gpio, state.protection?.trip?.cause]).toEqual([22, "time-limit"]);
});

it("discarding a return that has lost to an edit of the stale copy keeps that edit, and the trip", async () => {
  const home = await homeWithPump();
  const bringBack = await cutOff(home, 1);
  await move(home, "pump", 2);
  await home.set("pump", "on");
  await home.run(UNTIL_TRIPPED_MS);
  await moveBack(home);
  await home.call(updateDevice, { name: "pump", gpio: 22 }, { at: 1 });
  await bringBack();
  const [conflict] = (await home.feature().conflicts?.()) ?? [];
  await home.finish(conflict?.discard(contextOf()) ?? expect.unreachable());
  await home.run(GONE_MS);
  expect(await home.call(getDevice, { name: "pump" })).toMatchObject({
    node: nodeIdOf(1),
    settings: { gpio: 22 },
    state: { protection: { trip: { cause: "time-limit" } } },
  });
});

it("a node that was cut off during a move lets go of a copy that has tripped since", async () => {
  const home = await homeWithPump();
  await home.set("pump", "on");
  const bringBack = await cutOff(home, 1);
  await move(home, "pump", 2);
  await home.run(UNTIL_TRIPPED_MS);
  await bringBack();
  expect(await placesOf(home)).toEqual([nodeIdOf(2)]);
  await expectNothingPending(home);
});

it("a refused move off a node that is off keeps the edit that was waiting for that node", async () => {
  const home = await homeWithPump();
  const bringBack = await switchOff(home, 1);
  await home.call(updateDevice, { name: "pump", maxOnSeconds: 5, ...PENDING });
  home.machine(2).definitionsFile.isFull = true;
  await expect(move(home, "pump", 2)).rejects.toMatchObject({ code: "RESOURCE_EXHAUSTED" });
  await bringBack();
  expect(await home.call(getDevice, { name: "pump" })).toMatchObject({
    node: nodeIdOf(1),
    settings: { maxOnSeconds: 5 },
  });
});

it("a move that has lost leaves no copy, even if the winning one was edited since", async () => {
  const home = await homeWithPump();
  home.kill(1);
  home.mesh.hub.partition([[nodeIdOf(0)], [nodeIdOf(2)]]);
  await home.run(GONE_MS);
  await move(home, "pump", 0);
  await home.run(1_000);
  await home.call(updateDevice, { name: "pump", node: nodeIdOf(2) }, { at: 2 });
  home.mesh.hub.healAll();
  home.mesh.hub.partition([[nodeIdOf(0)], [nodeIdOf(1), nodeIdOf(2)]]);
  await home.begin(1);
  await home.mesh.connectAll();
  await home.run(GONE_MS);
  const bringBack = await switchOff(home, 2);
  await home.call(updateDevice, { name: "pump", gpio: 22, ...PENDING }, { at: 1 });
  home.mesh.hub.healAll();
  await home.mesh.connectAll();
  await home.run(GONE_MS);
  await bringBack();
  expect(await placesOf(home)).toEqual([nodeIdOf(2)]);
});
