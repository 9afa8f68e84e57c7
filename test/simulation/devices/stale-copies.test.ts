// A node that was off or cut off still has a device that has moved since.
import {
  cancelDeviceChange,
  createDevice,
  deleteDevice,
  getDevice,
  resetDevice,
  setDevice,
  updateDevice,
} from "@pi-controller/devices/contract";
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

async function heal(home: Home): Promise<void> {
  home.mesh.hub.healAll();
  await home.mesh.connectAll();
  await home.run(GONE_MS);
}

async function discardConflict(home: Home, at = 0): Promise<void> {
  const [conflict] = (await home.feature(at).conflicts?.()) ?? [];
  await home.finish(conflict?.discard(contextOf()) ?? expect.unreachable());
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

  it("keeps the value that it was given elsewhere", async () => {
    const home = await Home.start(3);
    await home.add("limit", { kind: "number", min: 0, max: 30 }, 1);
    await home.set("limit", 25);
    const bringBack = await takeDown(home, 1);
    await move(home, "limit", 2);
    await home.set("limit", 5);
    await moveBack(home, "limit");
    await bringBack();
    expect((await home.state("limit")).values).toEqual({ value: 5 });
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
  await discardConflict(home);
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

it("a return keeps the trip that the stale copy has got meanwhile", async () => {
  const home = await homeWithPump();
  await home.set("pump", "on");
  const bringBack = await cutOff(home, 1);
  await move(home, "pump", 2);
  await moveBack(home);
  await home.run(UNTIL_TRIPPED_MS);
  await bringBack();
  expect((await home.state("pump")).protection?.trip?.cause).toBe("time-limit");
});

it("a return lists the room that the stale copy has got meanwhile, until it is given again", async () => {
  const home = await homeWithPump();
  const bringBack = await cutOff(home, 1);
  await move(home, "pump", 2);
  await home.call(updateDevice, { name: "pump", room: "Shed" });
  await moveBack(home);
  await home.call(updateDevice, { name: "pump", room: "Cellar" }, { at: 1 });
  await bringBack();
  expect(await home.problems(1)).toMatchObject([
    { text: expect.stringContaining("room: from Shed to Cellar") },
  ]);
  await home.call(updateDevice, { name: "pump", room: "Cellar" });
  await home.run(1_000);
  expect(await home.problems(1)).toEqual([]);
});

it("a return that has no new labels keeps the room that the stale copy has got meanwhile", async () => {
  const home = await homeWithPump();
  const bringBack = await cutOff(home, 1);
  await move(home, "pump", 2);
  await moveBack(home);
  await home.call(updateDevice, { name: "pump", room: "Cellar" }, { at: 1 });
  await bringBack();
  const { room } = await home.call(getDevice, { name: "pump" });
  expect([room, await home.problems(1)]).toEqual(["Cellar", []]);
});

it("a counter keeps the pulses that it counted while its move back to a node was refused", async () => {
  const home = await Home.start(3);
  await home.add("water", WATER, 1);
  const bringBack = await cutOff(home, 1);
  await move(home, "water", 2);
  await pulse(home, 2, 3);
  await home.call(updateDevice, { name: "water", node: nodeIdOf(1), gpio: 20, ...PENDING });
  await home.call(createDevice, { name: "lamp", node: nodeIdOf(1), kind: "switch", gpio: 20 }, { at: 1 });
  await bringBack();
  await pulse(home, 1, 1);
  await home.call(deleteDevice, { name: "lamp" });
  await home.run(GONE_MS);
  const { settings, state } = await home.call(getDevice, { name: "water" });
  expect([settings.gpio, state.values["count"]]).toEqual([20, 8]);
});

describe("discarding a lost return", () => {
  it.each([
    ["keeps what was counted elsewhere, and since", {}, 8],
    ["keeps the count that a user has given the stale copy", { startCount: 100 }, 102],
  ])("%s", async (_claim, edit, count) => {
    const home = await Home.start(3);
    await home.add("water", { ...WATER, gpio: 21 }, 1);
    const bringBack = await cutOff(home, 1);
    await home.call(updateDevice, { name: "water", node: nodeIdOf(2), gpio: WATER.gpio });
    await pulse(home, 2, 3);
    await home.call(updateDevice, { name: "water", node: nodeIdOf(1), gpio: 20, ...PENDING });
    await home.call(updateDevice, { name: "water", ...edit, gpio: WATER.gpio }, { at: 1 });
    await bringBack();
    await pulse(home, 1, 1);
    await discardConflict(home);
    await home.run(GONE_MS);
    expect((await home.state("water")).values["count"]).toBe(count);
  });

  it.each([
    ["keeps the value that was set elsewhere", { initial: 1 }, 28],
    ["does not bring a value into another range", { max: 26 }, 25],
  ])("%s", async (_claim, edit, value) => {
    const home = await Home.start(3);
    await home.add("limit", { kind: "number", min: 0, max: 30 }, 1);
    await home.set("limit", 25);
    const bringBack = await cutOff(home, 1);
    await move(home, "limit", 2);
    await home.set("limit", 28);
    await moveBack(home, "limit");
    await home.call(updateDevice, { name: "limit", ...edit }, { at: 1 });
    await bringBack();
    await discardConflict(home);
    await home.run(GONE_MS);
    expect((await home.state("limit")).values).toEqual({ value });
  });
});

describe("a return that has lost to an edit of the stale copy", () => {
  async function lostReturn(): Promise<Home> {
    const home = await homeWithPump();
    const bringBack = await cutOff(home, 1);
    await move(home, "pump", 2);
    await home.set("pump", "on");
    await home.run(UNTIL_TRIPPED_MS);
    await moveBack(home);
    await home.call(updateDevice, { name: "pump", gpio: 22 }, { at: 1 });
    await bringBack();
    return home;
  }

  it("still brings its trip", async () => {
    const home = await lostReturn();
    expect((await home.state("pump")).protection?.trip?.cause).toBe("time-limit");
  });

  it.each<[string, (home: Home) => Promise<unknown>]>([
    ["edited", (home) => home.call(updateDevice, { name: "pump", maxOnSeconds: 200 })],
    ["rid of the conflict", (home) => discardConflict(home)],
  ])("leaves the device running when that is reset, and then %s", async (_what, change) => {
    const home = await lostReturn();
    await home.call(resetDevice, { name: "pump" });
    await home.set("pump", "on");
    await change(home);
    await home.run(GONE_MS);
    const { protection, values } = await home.state("pump");
    expect([values, protection?.trip, await home.feature().conflicts?.()]).toEqual([
      { on: 1 },
      undefined,
      [],
    ]);
  });
});

it("cancelling a failed edit of a device that has returned unseen leaves it on its node", async () => {
  const home = await homeWithPump();
  const bringBack = await switchOff(home, 1);
  await move(home, "pump", 2);
  await moveBack(home);
  await home.run(1_000);
  home.mesh.hub.partition([[nodeIdOf(0)], [nodeIdOf(1), nodeIdOf(2)]]);
  await bringBack();
  const lamp = { name: "lamp", node: nodeIdOf(1), kind: "switch", gpio: 22 } as const;
  await home.call(createDevice, lamp, { at: 1 });
  await home.call(updateDevice, { name: "pump", gpio: 22, ...PENDING });
  await heal(home);
  const { pending } = await home.call(getDevice, { name: "pump" });
  expect(pending).toMatchObject({ change: "update", state: "failed" });
  await home.call(cancelDeviceChange, { name: "pump" });
  await home.run(GONE_MS);
  expect(await placesOf(home)).toEqual([nodeIdOf(1)]);
  await expectNothingPending(home);
});

it("an edit of a copy that a move has left behind does not delete the device on its new node", async () => {
  const home = await homeWithPump();
  const bringBack = await cutOff(home, 1);
  await move(home, "pump", 2);
  await home.call(updateDevice, { name: "pump", gpio: 22 }, { at: 1 });
  await bringBack();
  await home.call(updateDevice, { name: "pump", node: nodeIdOf(1), gpio: 23 });
  await home.run(GONE_MS);
  expect(await placesOf(home)).toContain(nodeIdOf(2));
});

it("refuses to keep a copy that a move has left behind, which would delete the device on its new node", async () => {
  const home = await homeWithPump();
  const bringBack = await cutOff(home, 1);
  await move(home, "pump", 2);
  await home.call(updateDevice, { name: "pump", gpio: 22 }, { at: 1 });
  await bringBack();
  await expect(discardConflict(home)).rejects.toThrow("Delete its copy on");
  await home.call(deleteDevice, { name: "pump", node: nodeIdOf(1) });
  await home.run(GONE_MS);
  expect([await placesOf(home), await home.feature().conflicts?.()]).toEqual([[nodeIdOf(2)], []]);
});

it("a return brings its trip to a node whose first arrival its author has not seen", async () => {
  const home = await Home.start(3);
  await home.add("pump", PUMP, 0);
  const bringBack = await switchOff(home, 1);
  await home.call(updateDevice, { name: "pump", node: nodeIdOf(1), ...PENDING });
  await home.run(1_000);
  home.mesh.hub.partition([[nodeIdOf(0)], [nodeIdOf(1), nodeIdOf(2)]]);
  await bringBack();
  await move(home, "pump", 0);
  await home.set("pump", "on");
  await home.run(UNTIL_TRIPPED_MS);
  await home.call(setDevice, { name: "pump", value: "off" }, { at: 1 });
  await moveBack(home);
  await heal(home);
  expect((await home.state("pump")).protection?.trip?.cause).toBe("time-limit");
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
  await heal(home);
  await bringBack();
  expect(await placesOf(home)).toEqual([nodeIdOf(2)]);
});

it("a move that has lost leaves no copy, even if its conflict was discarded while its node was off", async () => {
  const home = await homeWithPump();
  home.kill(1);
  home.mesh.hub.partition([[nodeIdOf(0)], [nodeIdOf(2)]]);
  await home.run(GONE_MS);
  await move(home, "pump", 0);
  await home.run(1_000);
  await home.call(updateDevice, { name: "pump", node: nodeIdOf(2) }, { at: 2 });
  const bringWinnerBack = await switchOff(home, 2);
  await home.begin(1);
  await heal(home);
  const bringLoserBack = await switchOff(home, 0);
  await bringWinnerBack();
  const bringWinnerBackAgain = await switchOff(home, 2);
  await home.call(updateDevice, { name: "pump", node: nodeIdOf(2), gpio: 22, ...PENDING }, { at: 1 });
  await discardConflict(home, 1);
  await bringWinnerBackAgain();
  await bringLoserBack();
  expect(await placesOf(home)).toEqual([nodeIdOf(2)]);
});
