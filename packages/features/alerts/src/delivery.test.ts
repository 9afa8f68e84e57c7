import { describe, expect, it } from "vitest";
import { MAX_DONE, MAX_RECENT, MAX_WAITING } from "./queue/journal.ts";
import { asAda, TestMesh, type TestNode } from "./testing/mesh.fixture.ts";

const send = (node: TestNode, title: string) => node.alerting.send({ severity: "warning", title, text: "" });

describe("while the receiver is down", () => {
  it("loses no alerts during a one-hour outage, even if every node restarts", async () => {
    const mesh = await TestMesh.withChannel("abcd");
    mesh.isReceiverUp = false;
    const titles = Array.from({ length: 240 }, (_, index) => `Alert ${index}`);
    for (const [index, title] of titles.entries()) {
      await send(mesh.node("abcd".charAt(index % 4)), title);
      if (index === 120) {
        for (const node of mesh.members) await node.kill();
        for (const node of mesh.members) await mesh.start(node);
      }
      await mesh.minutes(0.25);
    }
    expect(await mesh.node("d").alerting.views.channel("phone")).toMatchObject({
      state: "failing",
      problem: "The connection timed out",
      waiting: 240,
    });
    expect(mesh.attempts.length).toBeLessThan(100);

    mesh.isReceiverUp = true;
    await mesh.minutes(10);
    expect(mesh.titles.flat()).toEqual(titles);
    expect(mesh.received.length).toBeLessThan(8);
    expect(await mesh.node("d").alerting.views.channel("phone")).toMatchObject({ state: "ok", waiting: 0 });
  });

  it("drops the least urgent alerts in a flood to keep memory bounded", async () => {
    const mesh = await TestMesh.withChannel("a");
    const node = mesh.node("a");
    mesh.isReceiverUp = false;
    await node.alerting.send({ severity: "critical", title: "Fire", text: "" });
    for (let minute = 0; minute < 60; minute++) {
      await Promise.all(Array.from({ length: 45 }, () => send(node, "Noise")));
      await mesh.minutes(1);
    }
    const [journal] = Object.values(node.stateFile.get("state")?.journals ?? {});
    expect([journal?.waiting.length, journal?.done.length]).toEqual([MAX_WAITING, MAX_DONE]);
    expect(mesh.clock.pendingTimers).toBeLessThan(5);

    mesh.isReceiverUp = true;
    await mesh.minutes(15);
    expect(mesh.titles.flat()).toHaveLength(MAX_WAITING);
    expect(mesh.received[0]?.title).toMatch(/^Fire/);
    expect(mesh.received.flatMap(({ text }) => /at least (\d+) other/.exec(text)?.[1] ?? [])).toEqual([
      "2201",
    ]);
    expect(await node.alerting.views.alerts()).toHaveLength(MAX_RECENT);
  });

  it("retries with the same message id, without writing to disk for each attempt", async () => {
    const mesh = await TestMesh.withChannel("abc");
    mesh.isReceiverUp = false;
    await send(mesh.node("a"), "Frost");
    await mesh.minutes(5);
    const writes = mesh.members.map(({ stateFile }) => stateFile.writes);
    await mesh.minutes(30);
    expect(mesh.members.map(({ stateFile }) => stateFile.writes)).toEqual(writes);
    expect(new Set(mesh.attempts.map(({ sender }) => sender)).size).toBe(3);
    expect(new Set(mesh.attempts.map(({ id }) => id)).size).toBe(1);
  });
});

describe("failover between senders", () => {
  it("delivers pending alerts exactly once after the first sender goes down", async () => {
    const mesh = await TestMesh.withChannel("abc", { topics: ["rules"] });
    const first = await mesh.holder(0);
    await send(first, "Delivered");
    await mesh.minutes(1);
    mesh.isReceiverUp = false;
    await send(first, "Pending");
    await mesh.minutes(0.2);
    await first.kill();
    mesh.isReceiverUp = true;
    await mesh.minutes(2);
    await mesh.start(first);
    await mesh.minutes(10);
    expect(mesh.titles).toEqual([["Delivered"], ["Pending"]]);
  });

  it("sends from the next node if the first one has no internet", async () => {
    const mesh = await TestMesh.withChannel("abc");
    const [first, second] = [await mesh.holder(0), await mesh.holder(1)];
    first.hasInternet = false;
    await send(first, "Frost");
    await mesh.minutes(2);
    first.hasInternet = true;
    await mesh.minutes(10);
    expect(mesh.received).toMatchObject([{ title: "Frost", sender: second.name }]);
  });

  it("delivers an alert from a node without the secret that was cut off and restarted", async () => {
    const mesh = await TestMesh.withChannel("abcd", { topics: ["rules"] });
    const [outsider = mesh.node("none")] = mesh.members.filter(({ hasSecret }) => !hasSecret);
    outsider.isCutOff = true;
    await send(outsider, "Frost");
    await outsider.kill();
    await mesh.start(outsider);
    await mesh.minutes(5);
    outsider.isCutOff = false;
    await mesh.minutes(2);
    expect(mesh.titles).toEqual([["Frost"]]);
    expect(Object.values(outsider.stateFile.get("state")?.journals ?? {})).toMatchObject([{ waiting: [] }]);
  });
});

it("sends neither duplicate alerts nor alerts raised while the channel is paused", async () => {
  const mesh = await TestMesh.withChannel("ab");
  for (const node of mesh.members)
    await node.alerting.send({ id: "x", severity: "info", title: "Once", text: "" });
  await mesh.minutes(1);
  await mesh.node("b").alerting.editor.update({ name: "phone", paused: true }, asAda);
  expect(await send(mesh.node("b"), "Never")).toMatchObject({ channels: [] });
  await mesh.node("b").alerting.editor.update({ name: "phone", paused: false }, asAda);
  await mesh.minutes(2);
  expect(mesh.titles).toEqual([["Once"]]);
});

it("keeps delivering after the clock jumps back to 1970", async () => {
  const mesh = await TestMesh.withChannel("ab");
  mesh.isReceiverUp = false;
  await send(mesh.node("a"), "Frost");
  await mesh.minutes(1);
  mesh.clock.jumpTo(0);
  mesh.isReceiverUp = true;
  await mesh.minutes(3);
  expect(mesh.titles).toEqual([["Frost"]]);
  expect(await mesh.node("a").alerting.views.channel("phone")).toMatchObject({ state: "ok" });
});

it("holds alerts at startup until the node has caught up with the mesh", async () => {
  const mesh = await TestMesh.withChannel("a");
  const node = mesh.node("a");
  const { promise, resolve } = Promise.withResolvers<void>();
  await node.kill();
  node.caughtUp = promise;
  await mesh.start(node);
  await send(node, "Frost");
  await mesh.minutes(0.25);
  expect(mesh.attempts).toEqual([]);
  resolve();
  await mesh.minutes(0.25);
  expect(mesh.titles).toEqual([["Frost"]]);
});
