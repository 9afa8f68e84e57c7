import { describe, expect, it } from "vitest";
import { MAX_DONE, MAX_RECENT, MAX_WAITING } from "./queue/journal.ts";
import { meshWithChannel, type Pi } from "./testing/alerts.fixture.ts";

const send = (node: Pi, title: string) => node.alerting.send({ severity: "warning", title, text: "" });

describe("while the receiver is down", () => {
  it("loses no alerts during a one-hour outage, even if every node restarts", async () => {
    const mesh = await meshWithChannel("abcd");
    mesh.receiver.isUp = false;
    const titles = Array.from({ length: 240 }, (_, index) => `Alert ${index}`);
    for (const [index, title] of titles.entries()) {
      await send(mesh.pi("abcd".charAt(index % 4)), title);
      if (index === 120) {
        for (const name of "abcd") mesh.crash(name);
        for (const name of "abcd") await mesh.start(name);
      }
      await mesh.minutes(0.25);
    }
    expect(await mesh.view("d")).toMatchObject({
      state: "failing",
      problem: "The connection timed out",
      waiting: 240,
    });
    expect(mesh.receiver.attempts.length).toBeLessThan(100);

    mesh.receiver.isUp = true;
    await mesh.minutes(10);
    expect(mesh.receiver.titles.flat()).toEqual(titles);
    expect(mesh.receiver.received.length).toBeLessThan(8);
    expect(await mesh.view("d")).toMatchObject({ state: "ok", waiting: 0 });
  });

  it("drops the least urgent alerts in a flood to keep memory bounded", async () => {
    const mesh = await meshWithChannel("a");
    const node = mesh.pi("a");
    mesh.receiver.isUp = false;
    await node.alerting.send({ severity: "critical", title: "Fire", text: "" });
    for (let minute = 0; minute < 60; minute++) {
      await Promise.all(Array.from({ length: 45 }, () => send(node, "Noise")));
      await mesh.minutes(1);
    }
    const [journal] = Object.values(node.stateFile.get("state")?.journals ?? {});
    expect([journal?.waiting.length, journal?.done.length]).toEqual([MAX_WAITING, MAX_DONE]);
    expect(mesh.clock.pendingTimers).toBeLessThan(5);

    mesh.receiver.isUp = true;
    await mesh.minutes(15);
    expect(mesh.receiver.titles.flat()).toHaveLength(MAX_WAITING);
    expect(mesh.receiver.received[0]?.title).toMatch(/^Fire/);
    expect(
      mesh.receiver.received.flatMap(({ text }) => /at least (\d+) other/.exec(text)?.[1] ?? []),
    ).toEqual(["2201"]);
    expect(await node.alerting.views.alerts()).toHaveLength(MAX_RECENT);
  });

  it("retries with the same message id, without writing to disk for each attempt", async () => {
    const mesh = await meshWithChannel("abc");
    mesh.receiver.isUp = false;
    await send(mesh.pi("a"), "Frost");
    await mesh.minutes(5);
    const writes = mesh.running().map((pi) => pi.writes);
    await mesh.minutes(30);
    expect(mesh.running().map((pi) => pi.writes)).toEqual(writes);
    expect(new Set(mesh.receiver.attempts.map(({ sender }) => sender)).size).toBe(3);
    expect(new Set(mesh.receiver.attempts.map(({ id }) => id)).size).toBe(1);
  });
});

describe("failover between senders", () => {
  it("delivers pending alerts exactly once after the first sender goes down", async () => {
    const mesh = await meshWithChannel("abc", { topics: ["rules"] });
    const first = await mesh.holder(0);
    await send(first, "Delivered");
    await mesh.minutes(1);
    mesh.receiver.isUp = false;
    await send(first, "Pending");
    await mesh.minutes(0.2);
    mesh.crash(first.name);
    mesh.receiver.isUp = true;
    await mesh.minutes(2);
    await mesh.start(first.name);
    await mesh.minutes(10);
    expect(mesh.receiver.titles).toEqual([["Delivered"], ["Pending"]]);
  });

  it("sends from nodes that joined after the channel was created, while the first node is off", async () => {
    const mesh = await meshWithChannel("a");
    for (const name of "bc") await mesh.add(name);
    await mesh.minutes(1);
    mesh.powerOff("a");
    for (const name of "bc") await mesh.restart(name);
    await mesh.minutes(10);
    await send(mesh.pi("c"), "Frost");
    await mesh.minutes(2);
    expect(mesh.receiver.titles).toEqual([["a is down"], ["Frost"]]);
  });

  it("sends from the next node if the first one has no internet", async () => {
    const mesh = await meshWithChannel("abc");
    const [first, second] = [await mesh.holder(0), await mesh.holder(1)];
    first.hasInternet = false;
    await send(first, "Frost");
    await mesh.minutes(2);
    first.hasInternet = true;
    await mesh.minutes(10);
    expect(mesh.receiver.received).toMatchObject([{ title: "Frost", sender: second.name }]);
  });

  it("delivers an alert from a node without the secret that was cut off and restarted", async () => {
    const mesh = await meshWithChannel("abcd", { topics: ["rules"] });
    const [outsider = mesh.pi("none")] = mesh.running().filter(({ hasSecret }) => !hasSecret);
    mesh.cutOff(outsider.name);
    await send(outsider, "Frost");
    mesh.crash(outsider.name);
    await mesh.start(outsider.name);
    await mesh.minutes(5);
    mesh.cutOff();
    await mesh.minutes(2);
    expect(mesh.receiver.titles).toEqual([["Frost"]]);
    expect(Object.values(outsider.stateFile.get("state")?.journals ?? {})).toMatchObject([{ waiting: [] }]);
  });
});

it("sends neither duplicate alerts nor alerts raised while the channel is paused", async () => {
  const mesh = await meshWithChannel("ab");
  for (const node of mesh.running())
    await node.alerting.send({ id: "x", severity: "info", title: "Once", text: "" });
  await mesh.minutes(1);
  await mesh.update("b", { paused: true });
  expect(await send(mesh.pi("b"), "Never")).toMatchObject({ channels: [] });
  await mesh.update("b", { paused: false });
  await mesh.minutes(2);
  expect(mesh.receiver.titles).toEqual([["Once"]]);
});

it("keeps delivering after the clock jumps back to 1970", async () => {
  const mesh = await meshWithChannel("ab");
  mesh.receiver.isUp = false;
  await send(mesh.pi("a"), "Frost");
  await mesh.minutes(1);
  mesh.setTime(0);
  mesh.receiver.isUp = true;
  await mesh.minutes(3);
  expect(mesh.receiver.titles).toEqual([["Frost"]]);
  expect(await mesh.view("a")).toMatchObject({ state: "ok" });
});

it("holds alerts at startup until the node has caught up with the mesh", async () => {
  const mesh = await meshWithChannel("a");
  const node = mesh.pi("a");
  mesh.crash(node.name);
  await mesh.start(node.name, { catchUpMs: 16_000 });
  await send(node, "Frost");
  await mesh.minutes(0.25);
  expect(mesh.receiver.attempts).toEqual([]);
  await mesh.minutes(0.25);
  expect(mesh.receiver.titles).toEqual([["Frost"]]);
});
