// Devices that are moved to a node that is down.
import {
  cancelDeviceChange,
  createDevice,
  deleteDevice,
  getDevice,
  listDevices,
  updateDevice,
} from "@pi-controller/devices/contract";
import { contextOf, nodeIdOf } from "@pi-controller/pins/testing";
import { createRule } from "@pi-controller/rules/contract";
import { NEEDS_PENDING } from "@pi-controller/schema/save-pending";
import { describe, expect, it, vi } from "vitest";
import { Home } from "./home.ts";
import {
  cutOff,
  expectNothingPending,
  expectToRunOnceUnblocked,
  homeWithBlockedPump,
  move,
  OUTAGES,
  pulse,
  switchOff,
  WATER,
  watchExposure,
} from "./moves.ts";

const PENDING = { allowPending: true } as const;
const AIR = { kind: "sensor", chip: "ds18b20", serial: "28-0316a279b1ff" } as const;

function moveLater(home: Home, name = "pump") {
  return home.call(updateDevice, { name, node: nodeIdOf(2), gpio: 22, ...PENDING });
}

it("keeps the block of an output whose move is taken back before its rules are", async () => {
  const home = await homeWithBlockedPump(1);
  await switchOff(home, 2);
  const bringBack = await cutOff(home, 1);
  await moveLater(home);
  const follow = vi.spyOn(home.rules(), "follow").mockResolvedValue([]);
  await home.call(cancelDeviceChange, { name: "pump" });
  follow.mockRestore();
  home.removeNode(2);
  expect(await bringBack()).toEqual([]);
});

it("the rules of a pending move follow if its new node comes back just before they are saved", async () => {
  const home = await homeWithBlockedPump(1);
  const bringBack = await cutOff(home, 2);
  const rules = home.rules();
  const follow = rules.follow.bind(rules);
  vi.spyOn(rules, "follow").mockImplementation(async (...change) => {
    home.mesh.hub.healAll();
    await home.mesh.peer(0).connect(nodeIdOf(2));
    return follow(...change);
  });
  expect([(await moveLater(home)).warnings, await bringBack()]).toEqual([undefined, []]);
  await expectToRunOnceUnblocked(home, "pump");
  await expectNothingPending(home);
});

it("a room that a device gets on its former node during a move is listed until it is given again", async () => {
  const home = await Home.start(3);
  await home.add("pump", { kind: "switch", gpio: 17 }, 1);
  const bringBack = await cutOff(home, 1);
  await moveLater(home);
  await home.call(updateDevice, { name: "pump", room: "Cellar" }, { at: 1 });
  await bringBack();
  expect(await home.problems(1)).toMatchObject([
    { text: expect.stringContaining("room: from none to Cellar") },
  ]);
  await home.call(updateDevice, { name: "pump", room: "Cellar" });
  await home.run(1_000);
  expect(await home.problems(1)).toEqual([]);
});

describe.each(OUTAGES)("a move to a node that is %s", (_outage, takeDown) => {
  it("never leaves the output without its block", async () => {
    const home = await homeWithBlockedPump(1);
    const lapses = watchExposure(home, 1);
    const bringBack = await takeDown(home, 2);
    const { node, pending, warnings } = await moveLater(home);
    expect([node, pending?.change, warnings]).toEqual([nodeIdOf(2), "move-in", undefined]);
    expect([await bringBack(), lapses]).toEqual([[], []]);
    await expectToRunOnceUnblocked(home, "pump");
    await expectNothingPending(home);
  });

  it("returns to its old node and pin when it is cancelled", async () => {
    const home = await homeWithBlockedPump(1);
    const lapses = watchExposure(home, 1);
    const bringBack = await takeDown(home, 2);
    await moveLater(home);
    await home.call(cancelDeviceChange, { name: "pump" });
    expect(lapses).toEqual([]);
    await expectToRunOnceUnblocked(home, "pump");
    expect(await bringBack()).toEqual([]);
    await expectNothingPending(home);
    expect(await home.call(getDevice, { name: "pump" })).toMatchObject({
      node: nodeIdOf(1),
      settings: { gpio: 17 },
    });
  });

  it("takes the thermostat along, with that one's block and target", async () => {
    const home = await Home.start(3);
    await home.add("air", AIR);
    await home.add("wet", { kind: "switch", virtual: true });
    await home.add("pump", { kind: "switch", gpio: 17 });
    await home.add("room", { kind: "thermostat", sensor: "air", heat: "pump", target: 10, minOffSeconds: 0 });
    await home.addRule("dry-run", { while: { device: "wet", is: "off" }, block: ["room"] });
    await home.set("room", 25);
    const bringBack = await takeDown(home, 2);
    expect([(await moveLater(home)).warnings, await bringBack()]).toEqual([undefined, []]);
    await home.set("wet", "on");
    await home.run(120_000);
    expect((await home.state("pump")).values).toEqual({ on: 1 });
  });
});

describe("a device whose new node is removed before it arrives", () => {
  async function strand(home: Home): Promise<Home> {
    await switchOff(home, 2);
    await moveLater(home);
    home.removeNode(2);
    await home.run(2_000);
    return home;
  }

  async function homeWithPump(): Promise<Home> {
    const home = await Home.start(3);
    await home.add("pump", { kind: "switch", gpio: 17 }, 1);
    return home;
  }

  it("is listed as a problem", async () => {
    const home = await strand(await homeWithPump());
    expect(await home.problems()).toMatchObject([
      { remedy: expect.stringContaining("pictl devices cancel pump") },
    ]);
  });

  it("returns to its old node and pin when the move is cancelled", async () => {
    const home = await strand(await homeWithPump());
    await home.call(cancelDeviceChange, { name: "pump" });
    expect(await home.call(getDevice, { name: "pump" })).toMatchObject({
      node: nodeIdOf(1),
      settings: { gpio: 17 },
    });
    await home.call(deleteDevice, { name: "pump" });
    await expectNothingPending(home);
  });

  it("can be moved to another node with its thermostat", async () => {
    const home = await homeWithPump();
    await home.add("air", AIR);
    await home.add(
      "room",
      { kind: "thermostat", sensor: "air", heat: "pump", target: 25, minOffSeconds: 0 },
      1,
    );
    await move(await strand(home), "pump", 0);
    await home.run(120_000);
    expect((await home.state("pump")).values).toEqual({ on: 1 });
    await expectNothingPending(home);
  });

  it("is never left without its block", async () => {
    const home = await strand(await homeWithBlockedPump(1));
    const lapses = watchExposure(home, 1);
    await home.call(cancelDeviceChange, { name: "pump" });
    await expect(home.set("pump", "on")).rejects.toThrow("dry-run");
    expect(lapses).toEqual([]);
  });

  it("brings its rules back with it", async () => {
    const home = await strand(await homeWithBlockedPump(1));
    expect(await home.call(cancelDeviceChange, { name: "pump" })).toEqual({ warnings: [] });
    await expectToRunOnceUnblocked(home, "pump");
    await expectNothingPending(home);
  });

  it("is never left without a block that was added while it was waiting", async () => {
    const home = await homeWithPump();
    await home.add("dry", { kind: "switch", virtual: true });
    await switchOff(home, 2);
    await moveLater(home);
    const blocking = { while: { device: "dry", is: "off" }, block: ["pump"] };
    await home.call(createRule, { name: "dry-run", ...blocking, ...PENDING });
    home.removeNode(2);
    const lapses = watchExposure(home, 1);
    await home.call(cancelDeviceChange, { name: "pump" });
    await home.run(2_000);
    expect(lapses).toEqual([]);
  });

  it("can be deleted with its grants", async () => {
    const home = await strand(await homeWithPump());
    await home.call(deleteDevice, { name: "pump" });
    await expectNothingPending(home);
    expect([...home.endedGrants]).toEqual(["devices/pump"]);
  });

  it("is no longer listed once another device takes its name", async () => {
    const home = await strand(await homeWithPump());
    await home.add("pump", { kind: "switch", gpio: 17 });
    await expectNothingPending(home);
  });
});

describe("a pending move", () => {
  it("does not bring back a device that was deleted before its node was removed", async () => {
    const home = await Home.start(3);
    await home.add("pump", { kind: "switch", gpio: 17 }, 1);
    const bringBack = await switchOff(home, 2);
    await moveLater(home);
    await bringBack();
    await home.call(deleteDevice, { name: "pump" });
    home.removeNode(2);
    await home.run(2_000);
    await expectNothingPending(home);
  });

  it("has to be allowed by the caller", async () => {
    const home = await homeWithBlockedPump(1);
    await switchOff(home, 2);
    await expect(move(home, "pump", 2)).rejects.toMatchObject({ details: NEEDS_PENDING });
    await expectToRunOnceUnblocked(home, "pump");
  });

  it.each([
    ["goes ahead", 2],
    ["is cancelled", 1],
  ])("from a node that is off too %s", async (_outcome, node) => {
    const home = await homeWithBlockedPump(1);
    const returns = [await switchOff(home, 2), await switchOff(home, 1)];
    await moveLater(home);
    if (node === 1) await home.call(cancelDeviceChange, { name: "pump" });
    for (const bringBack of returns) expect(await bringBack()).toEqual([]);
    await expectToRunOnceUnblocked(home, "pump");
    await expectNothingPending(home);
    expect((await home.call(getDevice, { name: "pump" })).node).toBe(nodeIdOf(node));
  });

  it("is the cause of what the old node says about the block that it keeps", async () => {
    const home = await homeWithBlockedPump(1);
    await switchOff(home, 2);
    await moveLater(home);
    await home.run(2_000);
    const problems = await home.problems(1);
    const { causes = [] } = problems.find(({ title }) => title.includes("is not working")) ?? {};
    expect(problems.filter(({ key }) => causes.includes(key))).toMatchObject([
      { title: "The rule dry-run has a pending change" },
    ]);
  });

  it("is refused for the input of a block that would end without it", async () => {
    const home = await homeWithBlockedPump(1);
    await home.add("float", { kind: "contact", gpio: 5 });
    await home.addRule("full", {
      while: { device: "float", is: "open" },
      block: ["pump"],
      whileUnknown: "allow",
    });
    await switchOff(home, 2);
    await expect(moveLater(home, "float")).rejects.toThrow("would stop blocking");
  });

  it("can be cancelled after the new node has refused it", async () => {
    const home = await homeWithBlockedPump(1);
    const bringBack = await cutOff(home, 2);
    await moveLater(home);
    await home.add("lamp", { kind: "switch", gpio: 22 }, 2);
    await bringBack();
    expect((await home.call(listDevices, {})).unlisted).toMatchObject([
      { pending: { change: "move-in", state: "failed" } },
    ]);
    await home.call(cancelDeviceChange, { name: "pump" });
    await expectToRunOnceUnblocked(home, "pump");
    await expectNothingPending(home);
  });

  describe.each<[string, (home: Home, name: string) => Promise<unknown>]>([
    ["an edit", (home, name) => home.call(updateDevice, { name, gpio: 23, ...PENDING })],
    ["its cancellation", (home, name) => home.call(cancelDeviceChange, { name })],
    ["a move to a third node", (home, name) => move(home, name, 0)],
  ])("that is followed by %s", (_what, change) => {
    async function stateAfterwards(home: Home, name: string) {
      const bringBack = await switchOff(home, 2);
      await moveLater(home, name);
      await change(home, name);
      await bringBack();
      return home.state(name);
    }

    it("keeps a meter's total", async () => {
      const home = await Home.start(3);
      await home.add("water", WATER, 1);
      await pulse(home, 1, 3);
      expect((await stateAfterwards(home, "water")).values["count"]).toBe(6);
    });

    it("keeps a paused output off", async () => {
      const home = await homeWithBlockedPump(1);
      await home.set("pump", "off", 3_600);
      expect((await stateAfterwards(home, "pump")).protection?.trip?.cause).toBe("kept-off");
    });
  });
});

it("creates a pending output that has arrived during an emergency stop once the stop is cleared", async () => {
  const home = await homeWithBlockedPump(1);
  const { gpio } = home.mesh.peer(0);
  const bringBack = await switchOff(home, 2);
  await home.call(createDevice, { name: "lamp", node: nodeIdOf(2), kind: "switch", gpio: 23, ...PENDING });
  await home.finish(gpio.stop(null, { reason: "Smoke" }, contextOf()));
  await bringBack();
  expect(JSON.stringify((await home.call(listDevices, {})).unlisted)).toContain("Clear the emergency stop");
  await home.finish(gpio.clear(null, contextOf()));
  await home.run(75_000);
  const { pending, state } = await home.call(getDevice, { name: "lamp" });
  expect([pending, state.values]).toEqual([undefined, { on: 0 }]);
});
