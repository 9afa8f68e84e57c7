// Blocks and trips through restores, moves and lost files.
import {
  type DeviceSettings,
  deleteDevice,
  getDevice,
  resetDevice,
  setDevice,
  updateDevice,
} from "@pi-controller/devices/contract";
import { successorsAmong } from "@pi-controller/feature/backup";
import { contextOf, nodeIdOf } from "@pi-controller/pins/testing";
import { describe, expect, it } from "vitest";
import { Home } from "./home.ts";
import { pulse, WATER } from "./moves.ts";

const pump: DeviceSettings = { kind: "switch", class: "pump", gpio: 17, maxOnSeconds: 10 };
const awning: DeviceSettings = { kind: "cover", openGpio: 20, closeGpio: 21, travelSeconds: 5 };

async function withBlocks(nodes = 1): Promise<Home> {
  const home = await Home.start(nodes);
  await home.add("level", { kind: "number" });
  await home.add("pump", pump);
  await home.add("awning", awning);
  await home.addRule("flood", {
    while: { device: "level", above: 50 },
    block: ["pump", { device: "awning", value: "close" }],
  });
  await home.run(1_000);
  return home;
}

async function runToLimit(home: Home): Promise<void> {
  await home.set("pump", "on");
  await home.run(11_000);
}

async function backUp(home: Home, name: "devices" | "rules" = "devices"): Promise<unknown> {
  const part = home.backupPart(name);
  return part.schema.parse(JSON.parse(JSON.stringify(await part.save())));
}

async function restorePart(home: Home, saved: unknown, name: "devices" | "rules" = "devices"): Promise<void> {
  const { parts, procedures } = home.mesh.peer(0);
  const origin = { meshId: "m", node: nodeIdOf(0) };
  const request = {
    calls: procedures,
    context: contextOf(),
    origin,
    successorOf: successorsAmong(parts.nodes),
  };
  const { differences } = await home.backupPart(name).compare(saved, request);
  for (const difference of differences) if ("apply" in difference) await home.finish(difference.apply());
}

async function replaceNode(home: Home, saved: unknown): Promise<void> {
  for (const task of await home.backupPart("devices").takeOver(saved)) await home.finish(task.run());
}

describe.each([
  ["a partial restore", restorePart],
  ["a restore of the mesh", replaceNode],
])("%s", (_name, restore) => {
  it("trips the devices whose blocking rule is not restored yet", async () => {
    const home = await Home.start();
    await restore(home, await backUp(await withBlocks()));
    await expect(home.set("pump", "on")).rejects.toThrow("without the rule flood");
    await expect(home.set("awning", "open")).rejects.toThrow("without the rule flood");
  });

  it("ends that trip when the block is back", async () => {
    const [lost, home] = [await withBlocks(), await Home.start()];
    await restore(home, await backUp(lost));
    await restorePart(home, await backUp(lost, "rules"), "rules");
    expect((await home.state("pump")).reason?.text).toBe("nothing has set it");
    expect((await home.set("pump", "on")).values).toEqual({ on: 1 });
    await home.set("level", 60);
    await expect(home.set("pump", "on")).rejects.toThrow("blocked by rule flood");
  });

  it("advises no reset while a blocking rule is missing, even after a crash", async () => {
    const home = await Home.start();
    await restore(home, await backUp(await withBlocks()));
    await home.run(1_000);
    await home.crash();
    const problem = (await home.problems()).find(({ key }) => key === "trip pump");
    expect(problem?.text).toContain("flood");
    expect(JSON.stringify(problem)).not.toContain("reset");
    await expect(home.set("pump", "on")).rejects.toThrow("waits until its blocks are back");
  });

  it("lets a tripped pump wait for its block if it is reset too early", async () => {
    const [lost, home] = [await withBlocks(), await Home.start()];
    await runToLimit(lost);
    await restore(home, await backUp(lost));
    await home.call(resetDevice, { name: "pump" });
    await expect(home.set("pump", "on")).rejects.toThrow("without the rule flood");
    await restorePart(home, await backUp(lost, "rules"), "rules");
    expect((await home.set("pump", "on")).values).toEqual({ on: 1 });
  });

  it("keeps a trip from before the backup when the block is back", async () => {
    const [lost, home] = [await withBlocks(), await Home.start()];
    await runToLimit(lost);
    await restore(home, await backUp(lost));
    await restorePart(home, await backUp(lost, "rules"), "rules");
    await expect(home.set("pump", "on")).rejects.toThrow("time limit. Fix the cause, and then reset it");
  });

  it("keeps a trip", async () => {
    const [lost, home] = [await Home.start(), await Home.start()];
    await lost.add("pump", pump);
    await runToLimit(lost);
    await restore(home, await backUp(lost));
    expect(await home.call(getDevice, { name: "pump" })).toMatchObject({
      settings: pump,
      tripsByDefault: true,
      state: { protection: { trip: { cause: "time-limit" } } },
    });
  });

  it("does not make a pump trip that was saved without tripsByDefault", async () => {
    const home = await Home.start();
    await restore(home, [{ name: "pump", node: nodeIdOf(0), nodeName: "shed", settings: pump }]);
    await runToLimit(home);
    expect((await home.set("pump", "on")).values).toEqual({ on: 1 });
  });
});

it("does not trip a restored device whose blocking rule is still there", async () => {
  const home = await withBlocks();
  const saved = await backUp(home);
  await home.call(deleteDevice, { name: "pump" });
  await restorePart(home, saved);
  expect((await home.state("pump")).protection).toMatchObject({ rules: ["flood"] });
  expect(home.eventsOf("tripped")).toEqual([]);
});

it("keeps blocking a device that is moved away from a dead node", async () => {
  const home = await withBlocks(2);
  await home.set("level", 60);
  await home.run(60_000);
  home.kill(0);
  await home.run(60_000);
  await home.call(updateDevice, { name: "pump", node: nodeIdOf(1) }, { at: 1 });
  await expect(home.call(setDevice, { name: "pump", value: "on" }, { at: 1 })).rejects.toThrow("flood");
});

it("keeps a trip when the saved states are lost", async () => {
  const home = await withBlocks();
  await runToLimit(home);
  home.machine().statesFile.text = undefined;
  await home.crash();
  await expect(home.set("pump", "on")).rejects.toThrow("reached its time limit");
});

it("keeps a reset that has reached only the saved states before a crash", async () => {
  const home = await withBlocks();
  await runToLimit(home);
  const { text } = home.machine().definitionsFile;
  await home.call(resetDevice, { name: "pump" });
  home.machine().definitionsFile.text = text;
  await home.crash();
  expect((await home.set("pump", "on")).values).toEqual({ on: 1 });
});

it.each([
  ["field name", '"trip"', '"trap"'],
  ["content", '"cause"', '"pause"'],
  ["syntax", '"trip":', '"trip";'],
])("keeps a trip with a changed byte in its %s", async (_part, intact, damaged) => {
  const home = await withBlocks();
  await runToLimit(home);
  const file = home.machine().statesFile;
  file.text = file.text?.replace(intact, damaged);
  await home.crash();
  await expect(home.set("pump", "on")).rejects.toThrow("reached its time limit");
});

it.each<[string, DeviceSettings]>([
  ["tripsByDefault", pump],
  ["maxOnSeconds", { kind: "switch", gpio: 17, maxOnSeconds: 10 }],
])("does not run an output whose field %s has a damaged name", async (field, settings) => {
  const home = await Home.start();
  await home.add("pump", settings);
  await home.set("pump", "on");
  const file = home.machine().definitionsFile;
  file.text = file.text?.replace(field, `x${field.slice(1)}`);
  await home.crash();
  expect(await home.names()).toEqual([]);
  expect(home.pins().level(17)).not.toBe("high");
});

it("repairs a damaged file of devices from the mesh's copy, with totals, blocks and trips", async () => {
  const home = await withBlocks();
  await home.add("water", WATER);
  await pulse(home, 0, 3);
  await runToLimit(home);
  await home.end();
  home.machine().definitionsFile.text = "\0".repeat(100);
  await home.begin();
  await home.restart();
  expect(await home.names()).toEqual(["awning", "level", "pump", "water"]);
  expect((await home.state("water")).values["count"]).toBe(6);
  expect((await home.state("pump")).protection).toMatchObject({
    rules: ["flood"],
    trip: { cause: "time-limit" },
  });
});

describe("an unreadable file", () => {
  it.each(["definitionsFile", "statesFile"] as const)(
    "keeps outputs off, and loses no trip (%s)",
    async (file) => {
      const home = await withBlocks();
      await home.add("heater", { kind: "switch", gpio: 18 });
      await home.addRule("frost", {
        while: { device: "level", below: 5 },
        keep: [{ device: "heater", value: "on" }],
      });
      await runToLimit(home);
      home.machine()[file].isUnreadable = true;
      await home.crash();
      await home.run(60_000);
      expect(home.pins().level(18)).toBe("low");
      expect(await home.problems()).toContainEqual(expect.objectContaining({ key: "devices" }));
      home.machine()[file].isUnreadable = false;
      await home.until(() => home.pins().level(18) === "high");
      await expect(home.set("pump", "on")).rejects.toThrow("reached its time limit");
      expect(home.takeErrors()).toHaveLength(2);
    },
  );

  it("of rules trips what they protect, and they start once it is readable", async () => {
    const home = await withBlocks();
    home.machine().rulesFile.isUnreadable = true;
    await home.crash();
    await expect(home.set("pump", "on")).rejects.toThrow("lost the rule flood");
    expect(await home.problems()).toContainEqual(
      expect.objectContaining({ title: "The rule flood is not running" }),
    );
    home.machine().rulesFile.isUnreadable = false;
    await home.until(() => home.directory().stateOf("pump").protection?.rules.includes("flood") === true);
    expect(home.takeErrors()).toHaveLength(2);
  });
});

describe("the file of devices", () => {
  it("is not written by a restart", async () => {
    const home = await withBlocks();
    await runToLimit(home);
    const { writes } = home.machine().definitionsFile;
    await home.restart();
    expect(home.machine().definitionsFile.writes).toBe(writes);
  });
});
