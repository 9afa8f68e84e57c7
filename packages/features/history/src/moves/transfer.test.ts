import { MINUTE_MS } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import { COUNT, TestNode } from "../testing/test-node.ts";
import type { FormerPlace, MovesComponents } from "./ports.ts";
import { answerSeries, fetchAll } from "./transfer.ts";

const ALL = { fromMs: 0, toMs: Infinity, limit: 10_000 };

/** `meter` has counted 1 in each of 100 minutes on one node, and then `water` 2 in each of 100 on the other. */
async function moved() {
  const [former, present] = await Promise.all([
    new TestNode().start({ meter: [COUNT] }),
    new TestNode().start(),
  ]);
  const count = async (node: TestNode, series: string, step: number) => {
    node.set(series, { count: 0 });
    for (let minute = 1; minute <= 100; minute++) {
      node.set(series, { count: minute * step });
      await Promise.all([former.pass(1), present.pass(1)]);
    }
  };
  await count(former, "meter", 1);
  const place: FormerPlace = { node: "former", name: "meter", untilMs: former.clock.now() - 1 };
  present.history.recorder.define("water", [COUNT]);
  await count(present, "water", 2);
  const forgotten: FormerPlace[] = [];
  const fetch = (state = "alive", members = ["former"]) => {
    const network = {
      self: "present",
      request: (_node: string, _method: string, payload: Uint8Array) =>
        answerSeries(former as never, payload),
    };
    const membership = {
      all: () => members,
      stateOf: () => state,
      observe: () => () => {},
    };
    const { changes, history } = present;
    return fetchAll(
      { changes, history, network, membership, timeZone: () => undefined } as unknown as MovesComponents,
      {
        list: () => [{ device: "water", place }],
        forget: async (_device, each) => void forgotten.push(each),
      },
      new Set(),
    );
  };
  const sum = async (step: "1h" | "1m") =>
    (await present.values("water", { step })).reduce((total: number, each) => total + (each ?? 0), 0);
  return { fetch, forgotten, former, place, present, sum };
}

function renameMeter(node: TestNode, untilMs: number, devices = new Map()): Promise<void> {
  node.history.recorder.define("meter", []);
  const membership = { all: () => ["here"], stateOf: () => "alive" };
  const { changes, history } = node;
  const components = {
    changes,
    history,
    membership,
    network: { self: "here" },
    devices,
    timeZone: () => undefined,
  };
  return fetchAll(
    components as unknown as MovesComponents,
    {
      list: () => [{ device: "water", place: { node: "here", name: "meter", untilMs } }],
      forget: async () => {},
    },
    new Set(),
  );
}

describe("the history of a moved device", () => {
  it("is whole in minutes and in hours, however often it is fetched", async () => {
    const { fetch, forgotten, place, present, sum } = await moved();
    await fetch();
    await fetch();
    await present.restart();
    expect([await sum("1m"), await sum("1h"), forgotten[0]]).toEqual([300, 300, place]);
  });

  it("leaves out what a later device of its name has measured", async () => {
    const { fetch, former, sum } = await moved();
    former.set("meter", { count: 1_000 });
    await former.pass(1);
    await fetch();
    expect(await sum("1h")).toBe(300);
  });

  it("has each of its changes once", async () => {
    const { fetch, former, place, present } = await moved();
    const entries = Array.from({ length: 1_500 }, (_, index) => ({
      atMs: place.untilMs - MINUTE_MS + index * 7,
      snapshot: { status: "ok" as const, values: { on: index % 2 } },
    }));
    await former.changes.takeIn("meter", entries);
    await fetch();
    await fetch();
    expect((await present.changes.find("water", ALL))?.entries.toReversed()).toEqual(entries);
  });

  it("does not stay under the former name of a renamed device", async () => {
    const node = await new TestNode().start({ meter: [COUNT] });
    for (const count of [0, 5]) node.set("meter", { count });
    await node.pass(20);
    await renameMeter(node, node.clock.now());
    expect([await node.values("water", { step: "1h" }), await node.values("meter")]).toEqual([[5], []]);
  });

  it("does not stay under a former name that now stands for a node", async () => {
    const node = await new TestNode().start({ meter: [COUNT] });
    for (const count of [0, 5]) node.set("meter", { count });
    await node.pass(20);
    await renameMeter(node, node.clock.now(), new Map([["meter", { isNode: true }]]));
    expect(await node.values("meter")).toEqual([]);
  });

  it("is whole after a rename whose time was not known", async () => {
    const node = await new TestNode().start({ meter: [COUNT] });
    const untilMs = node.clock.now() - 60 * MINUTE_MS;
    for (const count of [0, 5]) node.set("meter", { count });
    await node.pass(20);
    await renameMeter(node, untilMs);
    expect(await node.values("water", { step: "1h" })).toEqual([5]);
  });

  it("stays under its former name if a deleted device has filled the same hours of the new one", async () => {
    const node = await new TestNode().start({ meter: [COUNT], water: [COUNT] });
    for (const name of ["meter", "water"]) node.set(name, { count: 0 });
    node.set("meter", { count: 5 });
    await node.pass(200);
    await renameMeter(node, node.clock.now());
    expect(await node.values("meter", { step: "1h" })).toContain(5);
  });

  it("waits for a node that is down, but not for one that was removed", async () => {
    const { fetch, forgotten, place } = await moved();
    await fetch("dead");
    expect(forgotten).toEqual([]);
    await fetch("dead", []);
    expect(forgotten).toEqual([place]);
  });
});
