import { describe, expect, it } from "vitest";
import { meshWithChannel } from "../testing/alerts.fixture.ts";

describe("a node that goes down", () => {
  it.each(["a", "b", "c", "d"])("is reported once, and again when it is back: %s", async (name) => {
    const mesh = await meshWithChannel("abcd");
    mesh.crash(name);
    await mesh.minutes(30);
    expect(mesh.receiver.titles).toEqual([[`${name} is down`]]);
    await mesh.start(name);
    await mesh.minutes(10);
    expect(mesh.receiver.titles).toEqual([[`${name} is down`], [`${name} is back`]]);
  });

  it("is reported by the only other node, even if the receiver was down too", async () => {
    const mesh = await meshWithChannel("ab");
    mesh.receiver.isUp = false;
    mesh.crash("a");
    await mesh.minutes(10);
    await mesh.start("a");
    await mesh.minutes(2);
    mesh.receiver.isUp = true;
    await mesh.minutes(10);
    expect(mesh.receiver.titles.flat()).toEqual(["a is down", "a is back"]);
  });

  it("is not reported if the outage is brief", async () => {
    const mesh = await meshWithChannel("abc");
    for (let blip = 0; blip < 5; blip++) {
      mesh.crash("b");
      await mesh.minutes(0.8);
      await mesh.start("b");
      await mesh.minutes(0.2);
    }
    await mesh.minutes(5);
    expect(mesh.receiver.titles).toEqual([]);
  });

  it("is reported in the same message as a node that goes down seconds later", async () => {
    const mesh = await meshWithChannel("abcde");
    mesh.crash("b");
    await mesh.minutes(0.25);
    mesh.crash("c");
    await mesh.minutes(5);
    expect(mesh.receiver.titles.map((titles) => titles.sort())).toEqual([["b is down", "c is down"]]);
  });

  it("is not reported again when the whole mesh restarts", async () => {
    const mesh = await meshWithChannel("abc");
    mesh.crash("c");
    await mesh.minutes(5);
    for (const name of "ab") mesh.crash(name);
    for (const name of "ab") await mesh.start(name);
    await mesh.minutes(10);
    expect(mesh.receiver.titles).toEqual([["c is down"]]);
  });
});

describe("a sender that was cut off", () => {
  it.each([0, 1, 2])(
    "does not report the other nodes as down after it reconnects (rank %i)",
    async (rank) => {
      const mesh = await meshWithChannel("abcde");
      const node = await mesh.holder(rank);
      mesh.cutOff(node.name);
      await mesh.minutes(20);
      // It reaches the receiver again before its membership has caught up.
      const seeEachOtherAs = (state: "dead" | undefined) => {
        for (const { name } of mesh.running().filter((other) => other !== node)) {
          mesh.setSeenAs(name, state, { by: node.name });
          mesh.setSeenAs(node.name, state, { by: name });
        }
      };
      seeEachOtherAs("dead");
      mesh.cutOff();
      await mesh.minutes(6);
      seeEachOtherAs(undefined);
      await mesh.minutes(10);
      expect(mesh.receiver.titles).toEqual([[`${node.name} is down`], [`${node.name} is back`]]);
    },
  );

  it.each([0.5, 1, 2])(
    "does not blame the only other node when the mesh reconnects later than the receiver, after %d minutes",
    async (cutMinutes) => {
      const mesh = await meshWithChannel("ab", { delaySeconds: 0 });
      mesh.cutOff("a");
      await mesh.minutes(cutMinutes);
      mesh.pi("a").hasInternet = true;
      await mesh.minutes(0.3);
      mesh.cutOff();
      await mesh.minutes(10);
      expect(mesh.receiver.titles.flat()).toEqual(["a is down", "a is back"]);
    },
  );

  it("sends no alerts and reports no failure after a total network outage", async () => {
    const mesh = await meshWithChannel("abc");
    for (const cut of [["a", "b", "c"], []]) {
      mesh.cutOff(...cut);
      await mesh.minutes(15);
    }
    expect(mesh.receiver.titles).toEqual([]);
    expect(await mesh.view("a")).toMatchObject({ problem: null, waiting: 0 });
  });

  it("still reports a node that really went down in the meantime", async () => {
    const mesh = await meshWithChannel("ab");
    mesh.cutOff("a");
    mesh.crash("b");
    await mesh.minutes(10);
    mesh.cutOff();
    await mesh.minutes(10);
    expect(mesh.receiver.titles).toEqual([["b is down"]]);
  });
});

describe("planned downtime", () => {
  it("does not alert for a node that was shut down, even after the other nodes restart", async () => {
    const mesh = await meshWithChannel("abc");
    const node = mesh.pi("c");
    node.downtime = "shutdown";
    await mesh.stop(node.name);
    await mesh.minutes(5);
    mesh.setSeenAs(node.name, "unknown");
    for (const name of "ab") mesh.crash(name);
    for (const name of "ab") await mesh.start(name);
    await mesh.minutes(30);
    await mesh.start(node.name);
    mesh.setSeenAs(node.name, undefined);
    await mesh.minutes(2);
    expect(mesh.receiver.titles).toEqual([]);

    mesh.crash(node.name);
    await mesh.minutes(2);
    expect(mesh.receiver.titles).toEqual([["c is down"]]);
  });

  it("alerts after ten minutes if a node does not return from sudo reboot", async () => {
    const mesh = await meshWithChannel("ab");
    await mesh.stop("b");
    await mesh.minutes(9);
    expect(mesh.receiver.titles).toEqual([]);
    await mesh.minutes(1.5);
    expect(mesh.receiver.titles).toEqual([["b did not come back after it was stopped"]]);
  });

  it.each(["machine", "peer"])("alerts only if a restarting %s does not return", async (what) => {
    const mesh = await meshWithChannel("abc");
    const node = mesh.pi("c");
    if (what === "machine") node.downtime = "restart";
    else mesh.emit(node, "cluster.node.stopping", { reason: "restarted" });
    await mesh.stop(node.name);
    await mesh.minutes(9);
    expect(mesh.receiver.titles).toEqual([]);
    await mesh.minutes(2);
    expect(mesh.receiver.titles).toEqual([["c did not come back after a restart"]]);
  });
});
