// Moving devices, and changes that wait for a node, with real pins and rules.
import { createDevice, deleteDevice, getDevice, updateDevice } from "@pi-controller/devices/contract";
import { contextOf, nodeIdOf } from "@pi-controller/pins/testing";
import { createRule, listRules } from "@pi-controller/rules/contract";
import { describe, expect, it } from "vitest";
import { Home } from "./home.ts";
import {
  expectToRunOnceUnblocked,
  GONE_MS,
  homeWithBlockedPump,
  move,
  pulse,
  WATER,
  watchExposure,
} from "./moves.ts";

describe("a moved output", () => {
  it("takes its rules along, and is never without its block", async () => {
    const home = await homeWithBlockedPump(1);
    const lapses = [watchExposure(home, 1), watchExposure(home, 2)];
    expect((await move(home, "pump", 2)).warnings).toBeUndefined();
    expect([lapses.flat(), home.eventsOf("tripped")]).toEqual([[], []]);
    await expectToRunOnceUnblocked(home, "pump");
  });

  it("does so off a dead node, which drops both when it is back", async () => {
    const home = await homeWithBlockedPump(1);
    home.kill(1);
    await home.run(GONE_MS);
    expect((await move(home, "pump", 2)).warnings).toBeUndefined();
    await expectToRunOnceUnblocked(home, "pump");
    await home.begin(1);
    await home.mesh.connectAll();
    await home.run(GONE_MS);
    expect(await home.call(getDevice, { name: "pump" }, { at: 1 })).toMatchObject({ node: nodeIdOf(2) });
    expect((await home.call(listRules, {})).items.map(({ pending, runsOn }) => [runsOn, pending])).toEqual([
      [nodeIdOf(2), undefined],
      [nodeIdOf(2), undefined],
    ]);
  });

  it("is not left unblocked on a node that already has a share of the blocking rule", async () => {
    const home = await Home.start(2);
    await home.add("pump", { kind: "switch", gpio: 17 });
    await home.add("valve", { kind: "switch", gpio: 18 }, 1);
    await home.add("dry", { kind: "switch", virtual: true });
    await home.set("dry", "on");
    await home.addRule("dry-run", { while: { device: "dry", is: "on" }, block: ["pump", "valve"] });
    const lapses = watchExposure(home, 1);
    await move(home, "pump", 1);
    expect([lapses, (await home.state("pump")).protection?.trip]).toEqual([[], undefined]);
  });

  it("stays tripped, with a warning, if its block cannot follow", async () => {
    const home = await homeWithBlockedPump(1);
    await home.add("spare", { kind: "switch", virtual: true });
    await home.addRule("frost", { while: { device: "spare", is: "on" }, block: ["pump"] });
    await home.call(deleteDevice, { name: "spare" });
    const { state, warnings } = await move(home, "pump", 2);
    expect(state.protection?.trip?.cause).toBe("lost-rule");
    expect(warnings).toEqual([
      expect.stringContaining("The rule frost did not follow"),
      "pump stays off, because it lacks the block of frost. Do not reset it before that is back: it would run unprotected",
    ]);
  });

  it("stays tripped if it was", async () => {
    const home = await Home.start(2);
    await home.add("pump", { kind: "switch", class: "pump", gpio: 17, maxOnSeconds: 5, afterMaxOn: "trip" });
    await home.add("wanted", { kind: "switch", virtual: true });
    await home.addRule("water", {
      while: { device: "wanted", is: "on" },
      keep: [{ device: "pump", value: "on" }],
    });
    await home.set("wanted", "on");
    await home.run(10_000);
    expect((await move(home, "pump", 1)).state.protection?.trip?.cause).toBe("time-limit");
  });

  it("takes its thermostat along, with that one's block and target", async () => {
    const home = await Home.start(2);
    await home.add("air", { kind: "sensor", chip: "ds18b20", serial: "28-0316a279b1ff" });
    await home.add("heater", { kind: "switch", gpio: 17 });
    await home.add("window", { kind: "switch", virtual: true });
    await home.add("room", { kind: "thermostat", sensor: "air", heat: "heater", target: 10 });
    await home.addRule("airing", { while: { device: "window", is: "on" }, block: ["room"] });
    await home.set("room", 25);
    await home.run(2_000);
    expect((await move(home, "heater", 1)).warnings).toBeUndefined();
    await home.run(120_000);
    expect(await home.state("heater")).toMatchObject({
      values: { on: 1 },
      protection: { rules: ["airing"] },
    });
  });
});

describe("a move", () => {
  async function placesOf(home: Home): Promise<string[]> {
    await home.run(GONE_MS);
    const { duplicates = [], node } = await home.call(getDevice, { name: "pump" });
    return [node, ...duplicates];
  }

  it.each([
    ["new", 2],
    ["old", 1],
  ])("changes nothing if the card of its %s node is full", async (_which, node) => {
    const home = await homeWithBlockedPump(1);
    const lapses = [watchExposure(home, 1), watchExposure(home, 2)];
    home.machine(node).definitionsFile.isFull = true;
    await expect(move(home, "pump", 2)).rejects.toMatchObject({
      code: "RESOURCE_EXHAUSTED",
      message: expect.not.stringContaining("pending"),
    });
    home.machine(node).definitionsFile.isFull = false;
    expect([await placesOf(home), await home.problems(), lapses.flat()]).toEqual([[nodeIdOf(1)], [], []]);
    await expectToRunOnceUnblocked(home, "pump");
  });

  it("never leaves the device out of a node's list", async () => {
    const home = await homeWithBlockedPump(1);
    const lacking: number[] = [];
    for (const node of [0, 1, 2])
      home.directory(node).observe(() => {
        if (home.directory(node).get("pump") === undefined) lacking.push(node);
      });
    await move(home, "pump", 2);
    expect([await placesOf(home), lacking]).toEqual([[nodeIdOf(2)], []]);
  });

  it.each([0, 2])("leaves one device if node %i is asked for another move at once", async (at) => {
    const home = await Home.start(3);
    await home.add("pump", { kind: "switch", gpio: 17 }, 1);
    const moveTo = (node: number, from: number) =>
      home.mesh.peer(from).procedures.call(updateDevice, { name: "pump", node: nodeIdOf(node) }, contextOf());
    await home.finish(Promise.allSettled([moveTo(2, 0), moveTo(0, at)]));
    expect(await placesOf(home)).toHaveLength(1);
  });

  it("that has lost to one on the other side of a split leaves one device, and is listed", async () => {
    const home = await homeWithBlockedPump(1);
    const lapses = [0, 2].map((node) => watchExposure(home, node));
    home.kill(1);
    home.mesh.hub.partition([[nodeIdOf(0)], [nodeIdOf(2)]]);
    await home.run(GONE_MS);
    await move(home, "pump", 0);
    await home.run(1_000);
    await home.call(updateDevice, { name: "pump", node: nodeIdOf(2) }, { at: 2 });
    home.mesh.hub.healAll();
    await home.mesh.connectAll();
    expect([await placesOf(home), lapses.flat()]).toEqual([[nodeIdOf(2)], []]);
    expect(await home.feature().conflicts?.()).toMatchObject([{ lost: { content: { gpio: 17 } } }]);
  });
});

describe("an output that is moved", () => {
  const name = "pump";
  const change = (home: Home) => move(home, name, 2);

  it("stays off if a person is keeping it off against a rule", async () => {
    const home = await homeWithBlockedPump(1);
    await home.set("dry", "off");
    await home.run(2_000);
    await home.set("pump", "off");
    const { warnings } = await change(home);
    await home.run(10_000);
    expect([(await home.state(name)).values, warnings]).toEqual([
      { on: 0 },
      [expect.stringContaining("until you reset it")],
    ]);
  });

  it("stays off if it was paused while it was blocked", async () => {
    const home = await homeWithBlockedPump(1);
    await home.set("pump", "off", 3_600);
    await change(home);
    await home.set("dry", "off");
    await home.run(10_000);
    const { protection, values } = await home.state(name);
    expect([values, protection?.trip?.cause]).toEqual([{ on: 0 }, "kept-off"]);
  });

  it("does not trip for an off that overrides nothing", async () => {
    const home = await Home.start(3);
    await home.add("pump", { kind: "switch", gpio: 17 }, 1);
    await home.add("air", { kind: "sensor", chip: "ds18b20", serial: "28-0316a279b1ff" });
    await home.add("room", { kind: "thermostat", sensor: "air", heat: "pump", target: 10 }, 1);
    await home.run(60_000);
    await home.set("pump", "off");
    await change(home);
    await home.run(10_000);
    expect((await home.state(name)).protection?.trip).toBeUndefined();
  });
});

it("an output that is moved off a dead node gets the block that was still waiting for that node", async () => {
  const home = await Home.start(2);
  await home.add("air", { kind: "sensor", chip: "ds18b20", serial: "28-0316a279b1ff" });
  await home.add("pump", { kind: "switch", gpio: 17 }, 1);
  await home.add(
    "room",
    { kind: "thermostat", sensor: "air", heat: "pump", target: 25, minOffSeconds: 0 },
    1,
  );
  await home.add("dry", { kind: "switch", virtual: true });
  await home.set("dry", "on");
  home.kill(1);
  await home.run(GONE_MS);
  await home.call(createRule, {
    name: "dry-run",
    while: { device: "dry", is: "on" },
    block: ["room"],
    allowPending: true,
  });
  const lapses = watchExposure(home, 0);
  expect([(await move(home, "pump", 0)).warnings, lapses]).toEqual([undefined, []]);
});

describe("a moved meter", () => {
  it("continues its total, its consumption and its day", async () => {
    const home = await Home.start(2);
    await home.add("water", { ...WATER, startCount: 100 });
    await pulse(home, 0, 3);
    await move(home, "water", 1);
    await pulse(home, 1, 1);
    expect(await home.state("water")).toMatchObject({ values: { count: 108 }, consumed: 8, today: 8 });
  });

  it("continues from its last known total if its node is dead, and says so", async () => {
    const home = await Home.start(2);
    await home.add("water", WATER, 1);
    await pulse(home, 1, 3);
    await home.run(60_000);
    home.kill(1);
    await home.run(GONE_MS);
    const { state, warnings } = await move(home, "water", 0);
    expect(state).toMatchObject({ values: { count: 6 }, consumed: 0 });
    expect(warnings).toEqual([expect.stringContaining("continues from its total of")]);
  });

  it("continues the running total of its formula", async () => {
    const home = await Home.start(2);
    await home.add("load", { kind: "number", initial: 36, unit: "kW" });
    await home.add("used", { kind: "sensor", formula: "energy(load) + 100" });
    await home.run(100_500);
    await move(home, "used", 1);
    await home.run(100_500);
    expect((await home.state("used")).values["value"]).toBeCloseTo(102, 0);
  });

  it("begins at a start count that is given with the move", async () => {
    const home = await Home.start(2);
    await home.add("water", WATER);
    await pulse(home, 0, 3);
    const moved = await home.call(updateDevice, { name: "water", node: nodeIdOf(1), startCount: 500 });
    expect(moved.state.values["count"]).toBe(500);
  });
});

describe("a node that returns", () => {
  /** Its outputs wait for the rules, which wait for the other nodes. */
  async function bootAfter(home: Home, change: () => Promise<unknown>): Promise<string[]> {
    home.kill(1);
    await home.run(GONE_MS);
    await change();
    home.machine(1).bootId = "second";
    const caughtUp = Promise.withResolvers<void>();
    home.caughtUp = caughtUp.promise;
    await home.begin(1);
    const switchedOn: string[] = [];
    home.directory(1).watchLocal((name, { values }) => {
      if (values["on"] === 1) switchedOn.push(name);
    });
    await home.mesh.connectAll();
    await home.run(20);
    caughtUp.resolve();
    await home.run(GONE_MS);
    return [...new Set(switchedOn)];
  }

  it("switches on no output that was deleted or told to stay off, and still restores an edited one", async () => {
    const home = await Home.start(2);
    for (const [index, name] of ["fan", "freezer", "heater"].entries())
      await home.add(name, { kind: "switch", gpio: 17 + index, afterRestart: "on" }, 1);
    const switchedOn = await bootAfter(home, async () => {
      await home.call(deleteDevice, { name: "heater", force: true });
      await home.call(updateDevice, { name: "fan", afterRestart: "off", allowPending: true });
      await home.call(updateDevice, { name: "freezer", unattendedSeconds: 600, allowPending: true });
    });
    expect(switchedOn).toEqual(["freezer"]);
  });

  it("starts a new thermostat only after the new block of its heater", async () => {
    const home = await Home.start(2);
    await home.add("air", { kind: "sensor", chip: "ds18b20", serial: "28-0316a279b1ff" });
    await home.add("window", { kind: "switch", virtual: true });
    await home.set("window", "on");
    const there = { node: nodeIdOf(1), allowPending: true };
    const switchedOn = await bootAfter(home, async () => {
      await home.call(createDevice, { name: "heater", kind: "switch", gpio: 17, ...there });
      await home.call(createRule, {
        name: "airing",
        while: { device: "window", is: "on" },
        block: ["heater"],
        allowPending: true,
      });
      await home.call(createDevice, {
        name: "room",
        kind: "thermostat",
        sensor: "air",
        heat: "heater",
        target: 25,
        minOffSeconds: 0,
        ...there,
      });
    });
    expect(switchedOn).toEqual([]);
    await home.set("window", "off");
    await home.run(120_000);
    expect((await home.state("heater")).values).toEqual({ on: 1 });
  });
});

describe("the last values of a node that is off", () => {
  async function homeWithSensor(): Promise<Home> {
    const home = await Home.start(2);
    await home.add(
      "air",
      { kind: "sensor", chip: "ds18b20", serial: "28-0316a279b1ff", intervalSeconds: 10 },
      1,
    );
    await home.run(70_000);
    home.readers.set("28-0316a279b1ff", async () => ({ temperature: 23 }));
    await home.run(60_000);
    return home;
  }

  it("are those that it has last published", async () => {
    const home = await homeWithSensor();
    home.kill(1);
    const { lastKnown, status, values } = await home.state("air");
    expect([status, values, lastKnown?.values]).toEqual(["unknown", {}, { temperature: 20 }]);
    expect(home.clock.now() - Date.parse(lastKnown?.at ?? "")).toBeGreaterThan(60_000);
  });

  it("are newer if this node has seen newer ones", async () => {
    const home = await homeWithSensor();
    await home.state("air");
    home.kill(1);
    expect((await home.state("air")).lastKnown?.values).toEqual({ temperature: 23 });
  });

  it("reach a watcher", async () => {
    const home = await homeWithSensor();
    await home.finish(
      new Promise((resolve) =>
        home.directory().watch(["air"], (_, { status }) => status === "ok" && resolve(null)),
      ),
    );
    home.kill(1);
    await home.run(GONE_MS);
    expect(home.directory().stateOf("air").lastKnown?.values).toEqual({ temperature: 23 });
  });
});
