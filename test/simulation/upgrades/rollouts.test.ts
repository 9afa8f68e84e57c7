import { MINUTE_MS } from "@pi-controller/schema";
import { disableCatchUp, enableCatchUp, listUpgrades, type Rollout } from "@pi-controller/upgrades/contract";
import { afterEach, describe, expect, it } from "vitest";
import * as z from "zod";
import { UpgradeWorld } from "./upgrade-world.ts";

const SEED = 7;
const password = "correct horse battery";
let mesh: UpgradeWorld;
afterEach(() => mesh.end());

function machine(index: number) {
  const found = mesh.machines[index];
  const root = found && mesh.roots.get(found);
  if (found === undefined || root === undefined) throw new Error(`There is no machine ${index}`);
  return { machine: found, root };
}

function breakOn(version: string, ...indexes: readonly number[]): void {
  for (const index of indexes)
    mesh.defects.set(`${version} on ${machine(index).machine.name}`, "does not start");
}

/** Upgrades through the first machine, which therefore goes last. */
async function upgrade(version: string, rollout: Partial<Rollout> = {}) {
  const id = await mesh.upgradeTo(version, machine(0).machine, rollout);
  await mesh.until("it is over", () => (mesh.view(id)?.endedAt ?? null) !== null);
  await mesh.pass(10_000);
  return mesh.view(id);
}

const majors = () => mesh.versions.map((version) => version[0]).join("");

describe("an upgrade in batches", () => {
  it("changes one node alone, and then a whole batch at once", async () => {
    mesh = await UpgradeWorld.start(5, SEED);
    const seen = new Set<string>();
    mesh.onSecond = () => void seen.add(majors());
    const ended = await upgrade("2.0.0", { batchSize: 3 });
    expect(ended).toMatchObject({ state: "done" });
    const [, ...batch] = ended?.steps.filter(({ id }) => /^install\.[1-4]$/.test(id)) ?? [];
    const lastStart = Math.max(...batch.map(({ startedAt }) => Date.parse(startedAt ?? "")));
    expect(lastStart).toBeLessThan(Math.min(...batch.map(({ endedAt }) => Date.parse(endedAt ?? ""))));
    expect([...seen]).toEqual(expect.arrayContaining(["12111", "12222", "22222"]));
  });

  it("goes on after a tolerated failure, and only that node rolls back", async () => {
    mesh = await UpgradeWorld.start(5, SEED);
    breakOn("2.0.0", 2);
    const ended = await upgrade("2.0.0", { batchSize: 2, maxFailures: 1 });
    expect(majors()).toBe("22122");
    expect(ended).toMatchObject({
      state: "failed",
      problem: { message: expect.stringContaining(machine(2).machine.name) },
    });
  });

  it("stops at one failure too many, and keeps the nodes that work", async () => {
    mesh = await UpgradeWorld.start(5, SEED);
    breakOn("2.0.0", 2, 3);
    await upgrade("2.0.0", { batchSize: 2, maxFailures: 1 });
    expect(majors()).toBe("12111");
  });

  it("changes only the nodes with a label, and refuses one that no node has", async () => {
    mesh = await UpgradeWorld.start(3, SEED);
    await expect(upgrade("2.0.0", { labels: "room=lab" })).rejects.toThrow("labels");
    const naming = { name: "lab", labels: { room: "lab" } };
    const described = machine(2).machine.peer?.core.nodes.describeSelf(naming, { correlationId: "c" });
    await mesh.until(
      "it has the label",
      () =>
        machine(0)
          .machine.peer?.core.nodes.all()
          .some(({ name }) => name === "lab") === true,
    );
    await described;
    await upgrade("2.0.0", { labels: "room=lab" });
    expect(majors()).toBe("112");
  });
});

describe("catching up", () => {
  /** All nodes run 2.0.0 with catching up on, and then the given ones are switched off. */
  async function startWithOff(...indexes: readonly number[]) {
    mesh = await UpgradeWorld.start(5, SEED);
    await upgrade("2.0.0", { batchSize: 3 });
    await mesh.call(machine(0).machine, enableCatchUp, { password });
    await mesh.pass(5_000);
    for (const index of indexes) machine(index).root.powerOff();
    await mesh.pass(30_000);
  }
  const catchUps = () =>
    machine(0)
      .machine.peer?.core.operations.list({ limit: 10 })
      .items.filter(({ kind }) => kind === "upgrades.catch-up");

  it("upgrades the nodes that were off during an upgrade in one operation", async () => {
    await startWithOff(3, 4);
    await upgrade("3.0.0");
    for (const index of [3, 4]) machine(index).root.powerOn();
    await mesh.until("all have caught up", () => majors() === "33333", 10 * MINUTE_MS);
    expect(catchUps()).toHaveLength(1);
  });

  it("does not try again on a node that has rolled back", async () => {
    await startWithOff(4);
    await upgrade("3.0.0");
    breakOn("3.0.0", 4);
    machine(4).root.powerOn();
    await mesh.pass(12 * MINUTE_MS);
    expect(majors()).toBe("33332");
    expect(catchUps()).toMatchObject([{ state: "failed" }]);
  });

  it("does not follow an upgrade that has stopped", async () => {
    await startWithOff();
    breakOn("3.0.0", 2);
    await upgrade("3.0.0", { maxFailures: 0 });
    expect(await mesh.call(machine(0).machine, listUpgrades, {})).toMatchObject({
      catchUp: { version: "2.0.0" },
    });
  });

  it("leaves a node alone if it was turned off while that node was away", async () => {
    await startWithOff(4);
    await upgrade("3.0.0");
    await mesh.call(machine(0).machine, disableCatchUp, {});
    machine(4).root.powerOn();
    await mesh.pass(6 * MINUTE_MS);
    expect(majors()).toBe("33332");
  });

  it("refuses the operation of a member that carries a version from before it was turned off", async () => {
    await startWithOff(4);
    await upgrade("3.0.0");
    machine(4).root.powerOn();
    await mesh.until("it has caught up", () => catchUps()?.[0]?.state === "done", 6 * MINUTE_MS);
    const edits = { name: "resources/mesh-version", schema: z.looseObject({}) };
    const schedule = JSON.stringify(machine(1).machine.peer?.core.documents.mesh.collection(edits).all()[0]);
    await mesh.call(machine(0).machine, disableCatchUp, {});
    const operations = machine(1).machine.peer?.core.operations;
    const [earlier] = operations?.plans("upgrades.catch-up") ?? [];
    if (earlier === undefined) throw new Error("No node has caught up");
    await machine(4).root.returnPeer(catchUps()?.[0]?.id ?? "");
    await mesh.until("it has gone back", () => majors() === "33332");
    await mesh.pass(MINUTE_MS);
    void operations?.startScheduled(earlier.plan, { by: "a member", schedule });
    await mesh.pass(3 * MINUTE_MS);
    expect(catchUps()).toHaveLength(2);
    expect(majors()).toBe("33332");
  });

  it("works after it was turned off and on again", async () => {
    await startWithOff(4);
    await upgrade("3.0.0");
    await mesh.call(machine(0).machine, disableCatchUp, {});
    await mesh.pass(5_000);
    await mesh.call(machine(0).machine, enableCatchUp, { password });
    machine(4).root.powerOn();
    await mesh.until("it has caught up", () => majors() === "33333", 6 * MINUTE_MS);
  });

  it("upgrades a member that starts for the first time, with an empty card", async () => {
    mesh = await UpgradeWorld.start(3, SEED, { unstarted: 1 });
    await upgrade("2.0.0");
    await mesh.call(machine(0).machine, enableCatchUp, { password });
    expect(majors()).toBe("221");
    machine(2).machine.start();
    await mesh.until("it has caught up", () => majors() === "222", 6 * MINUTE_MS);
  });
});
