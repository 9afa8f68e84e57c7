import { ForgedEdits, TEST_PASSWORD } from "@pi-controller/feature/testing";
import type { OperationPlan } from "@pi-controller/operations";
import { MINUTE_MS } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import type * as z from "zod";
import {
  MAY_UPDATE,
  planDebianUpdates,
  scheduleDebianUpdates,
  unscheduleDebianUpdates,
} from "../../contract/debian.ts";
import { manifest } from "../../manifest.ts";
import { NodeSystems } from "../../systems/node-systems.ts";
import { saveBackupPart } from "../../testing/backup-part.ts";
import { MAX_UPDATE_TURNS, UPDATE_SUBJECT } from "../plan-updates.ts";
import { UPDATE_ACTIONS, UPDATE_KIND } from "../records.ts";
import { startUpdateMesh } from "../testing/update-mesh.ts";

type Wanted = Partial<z.input<typeof scheduleDebianUpdates.input>>;

/** The window is open from 70 to 130 minutes after the mesh has started, and its check is after 10 minutes. */
async function withWindow(names: readonly string[], wanted: Wanted = {}, options = {}) {
  const world = await startUpdateMesh(names, options);
  const { mesh } = world;
  const window = { days: ["thu" as const], at: "01:10", hours: 1, password: TEST_PASSWORD, ...wanted };
  await mesh.call(scheduleDebianUpdates, window, { user: "bob" });
  return {
    ...world,
    pass: (minutes: number) => mesh.clock.advance(minutes * MINUTE_MS),
    started: () => world.operations().list({ limit: 10 }).items,
  };
}

describe("a window for many nodes", () => {
  it("updates a batch at once after the first node", async () => {
    const { pass, started } = await withWindow("abcde".split(""), { batchSize: 3 });
    await pass(80);
    const installs = started()[0]?.steps.filter(({ id }) => id.startsWith("install")) ?? [];
    expect(installs.map(({ after, state }) => [after.length, state])).toEqual(
      [5, 1, 1, 1, 3].map((count) => [count, "done"]),
    );
  });

  it("is listed with its batch size and tolerated failures", async () => {
    const wanted = { batchSize: 3, maxFailures: 2 };
    const { list } = await withWindow(["a"], wanted);
    expect((await list()).window).toMatchObject(wanted);
  });

  it("drains only one node of a cluster at a time, whatever the batch size", async () => {
    const { changes, pass } = await withWindow("abcd".split(""), { batchSize: 3 }, { inCluster: true });
    await pass(80);
    expect(changes().map((line) => line.split(" ")[0])).toEqual(
      Array.from({ length: 4 }, () => ["drain", "install", "undrain"]).flat(),
    );
  });

  it("follows a full operation with another for the remaining nodes", async () => {
    const names = Array.from({ length: MAX_UPDATE_TURNS + 2 }, (_, index) => `n${index}`);
    const { changes, machine, pass, started } = await withWindow(names);
    for (const name of names) machine(name).installMs = 1_000;
    await pass(82);
    expect(started().map(({ state }) => state)).toEqual(["done", "done"]);
    expect(changes().toSorted()).toEqual(names.map((name) => `install ${name}`).toSorted());
  }, 120_000);

  it("updates a hundred nodes in one opening, ten at a time", async () => {
    const names = Array.from({ length: 100 }, (_, index) => `n${index}`);
    const { changes, pass, started } = await withWindow(names, { batchSize: 10 });
    await pass(86);
    expect(started()).toMatchObject([{ state: "done" }]);
    expect(changes()).toHaveLength(names.length);
  }, 120_000);

  it("follows a full operation in which a tolerated node has failed", async () => {
    const names = Array.from({ length: MAX_UPDATE_TURNS + 2 }, (_, index) => `n${index}`);
    const { changes, machine, pass } = await withWindow(names, { maxFailures: 1 });
    for (const name of names) machine(name).installMs = 1_000;
    machine("n9").failsIn = "download";
    await pass(82);
    expect(changes()).toHaveLength(names.length - 1);
  }, 120_000);
});

describe("a window that tolerates one failure", () => {
  /** @param failing the turns in which the installation fails, from 0 */
  async function run(failing: readonly number[], options = {}) {
    const world = await withWindow(["a", "b", "c", "d", "e"], { maxFailures: 1 }, options);
    await world.until(() => world.started().length > 0);
    const installs = world.started()[0]?.steps.filter(({ id }) => id.startsWith("install")) ?? [];
    const order = installs.map(({ node }) => world.mesh.node(node).name);
    for (const turn of failing) world.machine(order[turn] ?? "").failsIn = "install";
    await world.pass(30);
    return { ...world, order, installed: () => world.changes().filter((line) => line.startsWith("install")) };
  }

  it("updates the other nodes after one has failed, and still raises an alert", async () => {
    const { installed, mesh } = await run([1]);
    expect(installed()).toHaveLength(5);
    expect(mesh.events.filter(({ type }) => type === "operation.schedule.failed")).toHaveLength(1);
  });

  it("stops at the second failure", async () => {
    expect((await run([1, 2])).installed()).toHaveLength(3);
  });

  it("stops if the first installation fails", async () => {
    expect((await run([0])).installed()).toHaveLength(1);
  });

  it("stops at any failure if nodes are drained, so that a cluster loses only one", async () => {
    expect((await run([1], { inCluster: true })).installed()).toHaveLength(2);
  });

  it("does not begin with the one node that has failed before, which would stop it every week", async () => {
    const { mesh, order } = await run([0]);
    const { steps } = await mesh.call(planDebianUpdates, { maxFailures: 1 });
    expect(steps.findLast(({ id }) => id.startsWith("install"))?.node).toBe(mesh.node(order[0] ?? "").id);
  });
});

describe("a card with two systems", () => {
  async function withTwoSystemsOnB() {
    const world = await withWindow(["a", "b"], {}, { inCluster: true });
    const system = {
      hasSecond: true,
      heldPackages: [],
      kernel: "6",
      operatingSystem: "Debian",
      upgrade: null,
    };
    const context = world.mesh.peer("b").contextOf(manifest);
    const host = { installedSystem: async () => system };
    const publish = () => new NodeSystems({ ...context, hasRoot: () => true, host }).publish();
    return {
      ...world,
      publish,
      problems: async () => world.mesh.peer("a").features.updates?.problems?.onRequest?.(),
    };
  }

  it("is left out of the window, and is a problem until it has its updates", async () => {
    const { changes, endOf, list, pass, problems, publish, start } = await withTwoSystemsOnB();
    await publish();
    await pass(140);
    expect(changes()).toEqual(["drain a", "install a", "undrain a"]);
    expect((await list()).items.map(({ isScheduled }) => isScheduled)).toEqual([true, false]);
    const skipped = expect.objectContaining({
      severity: "warning",
      title: "The weekly window does not update b",
    });
    expect(await problems()).toContainEqual(skipped);
    await endOf(await start());
    expect(changes()).toContain("install b");
    expect(await problems()).not.toContainEqual(skipped);
  });

  it("skips its installation if the window's plan includes it, without stopping the rest", async () => {
    const { changes, pass, publish, started, until } = await withTwoSystemsOnB();
    await until(() => started().length > 0);
    await publish();
    await pass(30);
    expect(changes().filter((line) => line.startsWith("install"))).toEqual(["install a"]);
    expect(started()).toMatchObject([{ state: "done" }]);
  });
});

describe("a weekly window", () => {
  it("installs the updates found by its preceding check in one operation", async () => {
    const { log, machine, pass, started } = await withWindow(
      ["a", "b"],
      { restart: true },
      { inCluster: true },
    );
    machine("a").pending = [];
    await pass(69);
    expect(log.toSorted()).toEqual(["check a", "check b"]);
    await pass(70);
    expect(log.slice(2)).toEqual(["download b", "drain b", "install b", "restart b", "undrain b"]);
    expect(started()).toMatchObject([{ state: "done", by: "the weekly window" }]);
  });

  it("starts nothing while there are no updates", async () => {
    const { machine, pass, started } = await withWindow(["a"], { hours: 4 });
    machine("a").pending = [];
    await pass(320);
    expect(started()).toEqual([]);
  });

  it("stays open when it is saved unchanged", async () => {
    const { changes, mesh, pass } = await withWindow(["a"]);
    mesh.setTime(mesh.peer("a").contextOf(manifest).now() + 80 * MINUTE_MS);
    await mesh.call(scheduleDebianUpdates, { days: ["thu"], at: "01:10", hours: 1, password: TEST_PASSWORD });
    await pass(20);
    expect(changes()).toEqual(["install a"]);
  });

  it("stays open when a user signs it again to keep it", async () => {
    const { changes, mesh, pass } = await withWindow(["a"]);
    await pass(11);
    mesh.setTime(mesh.peer("a").contextOf(manifest).now() + 70 * MINUTE_MS);
    const signed = mesh.peer("a").features["updates"]?.signedRecords ?? [];
    const [window] = (await signed.find(({ kind }) => kind === "debian-update-window")?.list()) ?? [];
    if (window === undefined) throw new Error("The window is not among the signed records");
    await mesh.run(window.keep(mesh.caller()));
    await pass(20);
    expect(changes()).toEqual(["install a"]);
  });

  it("opens again a week later", async () => {
    const { changes, list, machine, mesh, pass } = await withWindow(["a"]);
    await pass(140);
    machine("a").pending = ["tzdata"];
    mesh.setTime(Date.parse((await list()).window?.nextAt ?? "") - 100 * MINUTE_MS);
    await pass(110);
    expect(changes()).toEqual(["install a", "install a"]);
  });

  it("leaves nodes without its labels alone", async () => {
    const { log, mesh, pass } = await withWindow(["a", "b"]);
    await mesh.describe("b", { labels: { room: "shed" } });
    await mesh.call(scheduleDebianUpdates, {
      days: ["thu"],
      at: "01:10",
      labels: "room=shed",
      password: TEST_PASSWORD,
    });
    await pass(90);
    expect(log).toEqual(["check b", "download b", "install b"]);
  });

  it("does not retry a failed installation while it is still open", async () => {
    const { changes, machine, mesh, pass } = await withWindow(["a"]);
    machine("a").failsIn = "install";
    await pass(140);
    expect(changes()).toEqual(["install a"]);
    expect(mesh.events.filter(({ type }) => type === "operation.schedule.failed")).toMatchObject([
      { data: { problem: "a: It broke\nRepair it." } },
    ]);
  });

  it("lets no node begin after it has closed", async () => {
    const { changes, machine, pass, started } = await withWindow(["a", "b"]);
    for (const name of ["a", "b"]) machine(name).installMs = 65 * MINUTE_MS;
    await pass(140);
    expect(changes()).toHaveLength(1);
    expect(started()[0]?.problem?.message).toMatch(/^The window closed before/);
  });

  it.each([
    ["is used if the node returns in time", 100, ["install a"]],
    ["is missed if the node returns too late", 140, []],
  ])("that opens while its only node is off %s", async (_, offMinutes, expected) => {
    const { changes, mesh, pass } = await withWindow(["a"]);
    await mesh.stop("a");
    await pass(offMinutes);
    await mesh.start("a");
    await pass(10);
    expect(changes()).toEqual(expected);
  });

  it("does nothing once it is removed", async () => {
    const { log, mesh, pass } = await withWindow(["a"]);
    await mesh.call(unscheduleDebianUpdates, {});
    await pass(140);
    expect(log).toEqual([]);
  });

  it("stays closed once its signer is removed, and says so", async () => {
    const { list, log, mesh, pass } = await withWindow(["a"]);
    mesh.users.removeAsStolen("bob");
    await pass(140);
    expect(log).toEqual([]);
    expect((await list()).window).toMatchObject({ at: "01:10", nextAt: null });
  });

  it.each([
    [{}, "Asia/Tokyo", "bob"],
    [{}, "UTC", "ada"],
    [{ timeZone: "UTC" }, "UTC", "bob"],
  ])("of bob's with %o is in %s once %s has moved the mesh to Tokyo", async (wanted, expected, user) => {
    const { list, mesh } = await withWindow(["a"], wanted);
    await mesh.peer("a").features["updates"]?.followTimeZone?.("Asia/Tokyo", mesh.caller({ user }));
    expect((await list()).window).toMatchObject({ at: "01:10", timeZone: expected });
  });

  it("opens on the next day if it is set for 24:00", async () => {
    const { list } = await withWindow(["a"], { at: "24:00", days: ["sun"] });
    expect((await list()).window).toMatchObject({ at: "00:00", days: ["mon"] });
  });

  it("is restored from a backup, but only with the user's password", async () => {
    const { list, mesh } = await withWindow(["a"], { restart: true });
    const { window } = await list();
    const restore = await saveBackupPart(mesh);
    expect(await restore()).toEqual([]);
    await mesh.call(unscheduleDebianUpdates, {});
    await expect(restore()).rejects.toThrow("password");
    expect(await restore(TEST_PASSWORD)).toEqual(["window"]);
    expect((await list()).window).toEqual(window);
  });

  it("is left out of backups once its signer is removed as stolen", async () => {
    const { mesh } = await withWindow(["a"]);
    mesh.users.removeAsStolen("bob");
    expect(await mesh.peer("a").features["updates"]?.backupParts?.[0]?.save()).toBeUndefined();
  });

  it("is restored although no node has its labels yet", async () => {
    const { list, mesh } = await withWindow(["a"]);
    await mesh.describe("a", { labels: { room: "shed" } });
    const wanted = { at: "03:00", labels: "room=shed", password: TEST_PASSWORD };
    await mesh.call(scheduleDebianUpdates, { ...wanted, days: ["sun"] });
    const restore = await saveBackupPart(mesh);
    await mesh.call(unscheduleDebianUpdates, {});
    await mesh.describe("a", { labels: { room: "attic" } });
    await restore(TEST_PASSWORD);
    expect((await list()).window).toMatchObject({ labels: "room=shed" });
  });

  it.each([
    [{}, "Asia/Tokyo"],
    [{ timeZone: "UTC" }, "UTC"],
  ])("with %o is in %s after a restore and a move of the mesh to Tokyo", async (wanted, expected) => {
    const { list, mesh } = await withWindow(["a"], wanted);
    const restore = await saveBackupPart(mesh);
    await mesh.call(unscheduleDebianUpdates, {});
    await restore(TEST_PASSWORD);
    await mesh.peer("a").features["updates"]?.followTimeZone?.("Asia/Tokyo", mesh.caller({ user: "bob" }));
    expect((await list()).window).toMatchObject({ timeZone: expected });
  });

  it.each([
    [{ timeZone: "Berlin" }, "timeZone"],
    [{ at: "25:00" }, "must be a time of day"],
    [{ labels: "===" }, "labels: must be key=value"],
    [{ labels: "room=attic" }, "must match at least one node"],
  ])("with %o is refused", async (wanted, expected) => {
    await expect(withWindow(["a"], wanted)).rejects.toThrow(expected);
  });
});

describe("a node refuses a scheduled operation", () => {
  const download = { action: UPDATE_ACTIONS.download, input: {} };
  it.each([
    { what: "outside the window", minutes: 20, expected: "was closed" },
    { what: "whose window was changed", change: { hours: 8 }, expected: "no valid signature" },
    {
      what: "with a step of another feature",
      step: { action: "other", input: {} },
      expected: "does not allow",
    },
    {
      what: "with a restart that the window does not allow",
      step: { action: UPDATE_ACTIONS.restart, input: {} },
      expected: "does not allow",
    },
    {
      what: "that ignores the window's end",
      step: { action: UPDATE_ACTIONS.install, input: { restart: false, window: null } },
      expected: "does not allow",
    },
    { what: "of another kind", kind: "upgrades.start", expected: "No schedule may start" },
  ])("$what", async ({ change = {}, expected, kind = UPDATE_KIND, minutes = 80, step = download }) => {
    const { changes, endOf, machine, mesh, operations, pass } = await withWindow(["a"]);
    machine("a").pending = [];
    await pass(minutes);
    const edits = new ForgedEdits(mesh.node("a"), "debian-update-window");
    const window = edits.all()[0] ?? expect.unreachable();
    const plan: OperationPlan = {
      kind,
      title: "Update",
      subject: UPDATE_SUBJECT,
      steps: [{ ...step, id: "step", node: mesh.node("a").id, title: "Step", after: [] }],
      remarks: [],
      access: MAY_UPDATE,
      onFailure: "keep",
    };
    const schedule = JSON.stringify(
      edits.altered(window, { content: { ...window.content, ...change } }).record,
    );
    const operation = await mesh.run(operations().startScheduled(plan, { by: "a test", schedule }));
    expect((await endOf(operation)).problem?.message).toContain(expected);
    expect(changes()).toEqual([]);
  });
});
