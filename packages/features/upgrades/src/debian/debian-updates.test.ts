import { TEST_PASSWORD } from "@pi-controller/feature/testing";
import { MINUTE_MS } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import {
  checkDebianUpdates,
  planDebianUpdates,
  scheduleDebianUpdates,
  startDebianUpdates,
} from "../contract/debian.ts";
import { nodeUpdatesCollection } from "./records.ts";
import { startUpdateMesh } from "./testing/update-mesh.ts";

describe("a check", () => {
  it("shows each node's pending and security updates on every node", async () => {
    const { list, machine, mesh } = await startUpdateMesh(["a", "b"]);
    machine("b").pending = [];
    await mesh.call(checkDebianUpdates, {}, { at: "b" });
    expect((await list()).items).toMatchObject([
      { activity: "check", checkedAt: null },
      { activity: "check" },
    ]);
    await mesh.clock.advance(MINUTE_MS);
    expect((await list()).items).toMatchObject([
      { name: "a", pending: 2, security: 1, activity: null, checkedAt: expect.any(String) },
      { name: "b", pending: 0, security: 0 },
    ]);
  });

  it("never runs unless somebody asks or sets a window", async () => {
    const { log, mesh } = await startUpdateMesh(["a"]);
    await mesh.clock.advance(2 * 24 * 60 * MINUTE_MS);
    expect(log).toEqual([]);
  });
});

describe("update reminders", () => {
  async function start(names: readonly string[]) {
    const started = await startUpdateMesh(names);
    const { mesh } = started;
    const check = async () => {
      await mesh.call(checkDebianUpdates, {});
      await mesh.clock.advance(MINUTE_MS);
    };
    const schedule = (labels?: string) =>
      mesh.call(scheduleDebianUpdates, { days: ["sun"], at: "03:00", labels, password: TEST_PASSWORD });
    const source = mesh.peer("a").features["updates"]?.problems;
    const reminders = async () => (await source?.onRequest?.())?.map(({ title }) => title);
    return { ...started, check, schedule, reminders };
  }

  it("name at most three nodes with pending security updates", async () => {
    const { check, reminders } = await start(["a", "b", "c", "d"]);
    expect(await reminders()).toEqual([]);
    await check();
    expect(await reminders()).toEqual(["Security updates are pending on a, b, c and 1 more"]);
  });

  it("omit pending security updates while a weekly window is set", async () => {
    const { check, reminders, schedule } = await start(["a"]);
    await check();
    await schedule();
    expect(await reminders()).toEqual([]);
  });

  it("name pending security updates on nodes without the window's labels", async () => {
    const { check, mesh, reminders, schedule } = await start(["a", "b"]);
    await mesh.describe("b", { labels: { room: "shed" } });
    await check();
    await schedule("room=shed");
    expect(await reminders()).toEqual(["Security updates are pending on a"]);
  });

  it.each(["download", "install"] as const)("report a failure to %s without a window", async (kind) => {
    const { endOf, machine, reminders, start: install } = await start(["a"]);
    machine("a").failsIn = kind;
    await endOf(await install());
    expect(await reminders()).toContain("Updates have failed on a");
  });

  it("report a failed update across checks, until an update succeeds", async () => {
    const { check, endOf, machine, reminders, start: install } = await start(["a"]);
    machine("a").failsIn = "download";
    await endOf(await install());
    await check();
    expect(await reminders()).toContain("Updates have failed on a");
    machine("a").failsIn = undefined;
    await endOf(await install());
    expect(await reminders()).not.toContain("Updates have failed on a");
  });

  it("report a failed check only while a weekly window is set", async () => {
    const { check, machine, reminders, schedule } = await start(["a"]);
    Object.assign(machine("a"), { failsIn: "check", pending: [] });
    await check();
    expect(await reminders()).toEqual([]);
    await schedule();
    expect(await reminders()).toEqual(["Updates have failed on a"]);
  });

  it("name the nodes that need a restart", async () => {
    const { endOf, reminders, start: install } = await start(["a", "b"]);
    await endOf(await install());
    expect(await reminders()).toEqual(["Updates need a restart on a, b"]);
  });
});

describe("a plan", () => {
  it("says that there is no rollback, and which nodes are left out", async () => {
    const { machine, mesh } = await startUpdateMesh(["a", "down", "old", "rootless"]);
    machine("rootless").hasRoot = false;
    await mesh.restart("rootless");
    const old = mesh.node("old");
    await old.documents.own.collection(nodeUpdatesCollection).delete(old.id);
    mesh.powerOff("down");
    const { remarks, steps } = await mesh.call(planDebianUpdates, {});
    expect(steps.map(({ nodeName }) => nodeName)).toEqual(["a", "a"]);
    expect(remarks.join("\n")).toMatch(
      /^There is no rollback.*Down: down.*old\. It has not reported.*rootless\. It has no root/s,
    );
  });

  it("is refused if a recent check has found nothing", async () => {
    const { machine, mesh } = await startUpdateMesh(["a"]);
    machine("a").pending = [];
    await mesh.call(checkDebianUpdates, {});
    await mesh.clock.advance(MINUTE_MS);
    await expect(mesh.call(planDebianUpdates, {})).rejects.toThrow("There are no updates to install");
  });

  it("keeps the order in which the nodes were named", async () => {
    const { mesh } = await startUpdateMesh(["a", "b", "c"]);
    const { steps } = await mesh.call(planDebianUpdates, {
      nodes: ["a", "c"].map((name) => mesh.node(name).id),
    });
    expect(steps.slice(2).map(({ nodeName }) => nodeName)).toEqual(["a", "c"]);
  });
});

describe("installing updates", () => {
  it("needs the user's password", async () => {
    const { mesh } = await startUpdateMesh(["a"]);
    await expect(mesh.call(startDebianUpdates, { password: "not the password" })).rejects.toMatchObject({
      code: "UNAUTHENTICATED",
    });
  });

  it("drains, updates and restarts one node at a time, with the user's node last", async () => {
    const { changes, endOf, list, start } = await startUpdateMesh(["a", "b"], { inCluster: true });
    expect(await endOf(await start({ restart: true }))).toMatchObject({ state: "done" });
    expect(changes()).toEqual(
      ["b", "a"].flatMap((node) =>
        ["drain", "install", "restart", "undrain"].map((what) => `${what} ${node}`),
      ),
    );
    expect((await list()).items).toMatchObject([
      { pending: 0, restartReason: null },
      { pending: 0, restartReason: null },
    ]);
  });

  it("reports a needed restart instead of restarting, unless it was asked to", async () => {
    const { changes, endOf, list, mesh, start } = await startUpdateMesh(["a"]);
    await endOf(await start());
    expect(changes()).toEqual(["install a"]);
    expect((await list()).items).toMatchObject([{ restartReason: "Requested by libssl3" }]);
    expect(mesh.events.filter(({ type }) => type.startsWith("upgrades."))).toMatchObject([
      { type: "upgrades.debian.installed", data: { packages: 2 } },
      { type: "upgrades.debian.restart-needed" },
    ]);
  });

  it("does not restart a node that needs no restart", async () => {
    const { changes, endOf, machine, start } = await startUpdateMesh(["a"]);
    machine("a").pending = [];
    await endOf(await start({ restart: true }));
    expect(changes()).toEqual(["install a"]);
  });

  it("does not restart a node that was protected after the start", async () => {
    const { changes, endOf, mesh, protectedNodes, start } = await startUpdateMesh(["a"]);
    const operation = await start({ restart: true });
    protectedNodes.set(mesh.node("a").id, "heating");
    await endOf(operation);
    expect(changes()).toEqual(["install a"]);
  });

  it("changes no node if one cannot download", async () => {
    const { changes, endOf, machine, start } = await startUpdateMesh(["a", "b"]);
    machine("a").failsIn = "download";
    expect(await endOf(await start())).toMatchObject({ state: "failed" });
    expect(changes()).toEqual([]);
  });

  it("stops at a node that fails, says how to repair it, and uncordons it", async () => {
    const { changes, endOf, machine, start } = await startUpdateMesh(["a", "b", "c"], { inCluster: true });
    machine("b").failsIn = "install";
    const { problem, state, steps } = await endOf(await start({ restart: true }));
    expect({ state, problem }).toMatchObject({
      state: "failed",
      problem: { message: "b: It broke", advice: expect.stringContaining("Repair it") },
    });
    expect(changes()).toEqual(["drain b", "install b", "undrain b"]);
    expect(steps.find(({ id }) => id === "install.1")?.state).toBe("failed");
  });

  it("begins with the node that failed last time, so that no other one breaks", async () => {
    const { changes, endOf, machine, start } = await startUpdateMesh(["a", "b", "c"]);
    machine("c").failsIn = "install";
    await endOf(await start());
    await endOf(await start());
    expect(changes()).toEqual(["install b", "install c", "install c"]);
  });

  it("stops if a node does not come back", async () => {
    const { changes, endOf, log, mesh, start, until } = await startUpdateMesh(["a", "b"]);
    const operation = await start();
    await until(() => log.includes("install b"));
    mesh.powerOff("b");
    expect((await endOf(operation)).problem?.message).toBe("b did not respond for 10 minutes");
    expect(changes()).toEqual(["install b"]);
  });

  it("follows an installation across a restart of the peer, without repeating it", async () => {
    const { changes, endOf, log, mesh, start, until } = await startUpdateMesh(["a", "b"]);
    const operation = await start();
    await until(() => log.includes("install b"));
    await mesh.restart("b");
    expect(await endOf(operation)).toMatchObject({ state: "done" });
    expect(changes()).toEqual(["install b", "install a"]);
  });

  it("waits for a check that is running", async () => {
    const { endOf, log, mesh, start } = await startUpdateMesh(["a"]);
    await mesh.call(checkDebianUpdates, {});
    await endOf(await start());
    expect(log).toEqual(["check a", "download a", "install a"]);
  });

  it("keeps a node drained after a cancellation until its installation has ended", async () => {
    const { changes, endOf, log, machine, mesh, operations, start, until } = await startUpdateMesh(
      ["a", "b"],
      { inCluster: true },
    );
    const operation = await start({ restart: true });
    await until(() => log.includes("install b"));
    await mesh.run(operations().cancel(operation.id, mesh.caller()));
    await until(() => log.includes("undrain b"));
    expect(machine("b").task?.state).toBe("ended");
    expect((await endOf(operation)).problem?.advice).toContain("Some changes may remain on b");
    expect(changes()).toEqual(["drain b", "install b", "undrain b"]);
  });

  it("gives up on an installation that hangs", async () => {
    const { endOf, machine, start } = await startUpdateMesh(["a"]);
    machine("a").installMs = 24 * 60 * MINUTE_MS;
    expect((await endOf(await start())).problem?.message).toBe("a: apt is still running after 2 hours");
  });
});
