import { describe, expect, it } from "vitest";
import { TestMesh } from "../testing/mesh.fixture.ts";

describe("a node that goes down", () => {
  it.each(["a", "b", "c", "d"])("is reported once, and again when it is back: %s", async (name) => {
    const mesh = await TestMesh.withChannel("abcd");
    await mesh.node(name).kill();
    await mesh.minutes(30);
    expect(mesh.titles).toEqual([[`${name} is down`]]);
    await mesh.start(mesh.node(name));
    await mesh.minutes(10);
    expect(mesh.titles).toEqual([[`${name} is down`], [`${name} is back`]]);
  });

  it("is reported by the only other node, even if the receiver was down too", async () => {
    const mesh = await TestMesh.withChannel("ab");
    mesh.isReceiverUp = false;
    await mesh.node("a").kill();
    await mesh.minutes(10);
    await mesh.start(mesh.node("a"));
    await mesh.minutes(2);
    mesh.isReceiverUp = true;
    await mesh.minutes(10);
    expect(mesh.titles.flat()).toEqual(["a is down", "a is back"]);
  });

  it("is not reported if the outage is brief", async () => {
    const mesh = await TestMesh.withChannel("abc");
    for (let blip = 0; blip < 5; blip++) {
      await mesh.node("b").kill();
      await mesh.minutes(0.8);
      await mesh.start(mesh.node("b"));
      await mesh.minutes(0.2);
    }
    await mesh.minutes(5);
    expect(mesh.titles).toEqual([]);
  });

  it("is reported in the same message as a node that goes down seconds later", async () => {
    const mesh = await TestMesh.withChannel("abcde");
    await mesh.node("b").kill();
    await mesh.minutes(0.25);
    await mesh.node("c").kill();
    await mesh.minutes(5);
    expect(mesh.titles.map((titles) => titles.sort())).toEqual([["b is down", "c is down"]]);
  });

  it("is not reported again when the whole mesh restarts", async () => {
    const mesh = await TestMesh.withChannel("abc");
    await mesh.node("c").kill();
    await mesh.minutes(5);
    for (const name of "ab") await mesh.node(name).kill();
    for (const name of "ab") await mesh.start(mesh.node(name));
    await mesh.minutes(10);
    expect(mesh.titles).toEqual([["c is down"]]);
  });
});

describe("a sender that was cut off", () => {
  it.each([0, 1, 2])(
    "does not report the other nodes as down after it reconnects (rank %i)",
    async (rank) => {
      const mesh = await TestMesh.withChannel("abcde");
      const node = await mesh.holder(rank);
      node.isCutOff = true;
      await mesh.minutes(20);
      // It reaches the receiver again before its membership has caught up.
      Object.assign(node, { isCutOff: false, seemsCutOff: true });
      await mesh.minutes(6);
      node.seemsCutOff = false;
      await mesh.minutes(10);
      expect(mesh.titles).toEqual([[`${node.name} is down`], [`${node.name} is back`]]);
    },
  );

  it("sends no alerts and reports no failure after a total network outage", async () => {
    const mesh = await TestMesh.withChannel("abc");
    for (const isCutOff of [true, false]) {
      for (const node of mesh.members) node.isCutOff = isCutOff;
      await mesh.minutes(15);
    }
    expect(mesh.titles).toEqual([]);
    expect(await mesh.node("a").alerting.views.channel("phone")).toMatchObject({ problem: null, waiting: 0 });
  });

  it("still reports a node that really went down in the meantime", async () => {
    const mesh = await TestMesh.withChannel("ab");
    mesh.node("a").isCutOff = true;
    await mesh.node("b").kill();
    await mesh.minutes(10);
    mesh.node("a").isCutOff = false;
    await mesh.minutes(10);
    expect(mesh.titles).toEqual([["b is down"]]);
  });
});

describe("planned downtime", () => {
  it("does not alert for a node that was shut down, even after the other nodes restart", async () => {
    const mesh = await TestMesh.withChannel("abc");
    const node = mesh.node("c");
    node.absence = "left";
    await node.kill();
    await mesh.minutes(5);
    node.absence = "unknown";
    for (const name of "ab") await mesh.node(name).kill();
    for (const name of "ab") await mesh.start(mesh.node(name));
    await mesh.minutes(30);
    await mesh.start(node);
    await mesh.minutes(2);
    expect(mesh.titles).toEqual([]);

    await node.kill();
    await mesh.minutes(2);
    expect(mesh.titles).toEqual([["c is down"]]);
  });

  it.each(["machine", "peer"])("alerts only if a restarting %s does not return", async (what) => {
    const mesh = await TestMesh.withChannel("abc");
    const node = mesh.node("c");
    if (what === "machine") node.downtime = "restart";
    else mesh.emit(node, "cluster.node.stopping", { reason: "restarted" });
    node.absence = "left";
    await node.kill();
    await mesh.minutes(9);
    expect(mesh.titles).toEqual([]);
    await mesh.minutes(2);
    expect(mesh.titles).toEqual([["c did not come back after a restart"]]);
  });
});
