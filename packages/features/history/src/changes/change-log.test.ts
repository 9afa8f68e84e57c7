import { readFileSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import type { DeviceInfo, DeviceState } from "@pi-controller/device-model";
import { csvDialect, csvText } from "@pi-controller/runtime/csv";
import { DAY_MS, HOUR_MS, MINUTE_MS } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import { countMissingChanges, restoreSeries, withChanges } from "../backup/changes.ts";
import { savedSeriesSchema } from "../backup/saved.ts";
import { NODE_SERIES } from "../bucket.ts";
import type { Changes, ChangesQuery } from "../contract/index.ts";
import { PAGE_BYTES } from "../store/layout.ts";
import { pageFile } from "../store/page-file.ts";
import { CountingFile } from "../testing/counting-file.ts";
import { seedDevices } from "../testing/seed.ts";
import { LEVEL, ON, START_MS, TestNode, WORDING } from "../testing/test-node.ts";
import { PAGE_INTERVAL_MS } from "./change-log.ts";
import { packPages } from "./change-page.ts";
import { ChangeStore, RING_PAGES } from "./change-store.ts";
import { queryChanges } from "./query.ts";
import { changesTable } from "./table.ts";

const lamp: DeviceInfo = { name: "lamp", displayName: "Lamp", node: "here", kind: "switch", channels: [ON] };
const door: DeviceInfo = { ...lamp, name: "door", kind: "contact", channels: [{ ...ON, name: "closed" }] };
const tank: DeviceInfo = { ...lamp, name: "tank", kind: "sensor", channels: [LEVEL] };
const iso = (ms: number) => new Date(ms).toISOString();
const closed = (value: number): DeviceState => ({ status: "ok", values: { closed: value } });

async function query(
  node: TestNode,
  device: DeviceInfo,
  asked: ChangesQuery = {},
): Promise<Omit<Changes, "node">> {
  return (
    (await queryChanges(node.changes, { ...device, wording: WORDING }, asked, node.clock.now())) ?? {
      items: [],
      nextCursor: null,
    }
  );
}

/** Oldest first. */
async function texts(node: TestNode, device = door): Promise<string[]> {
  return (await query(node, device)).items.map(({ text }) => text).toReversed();
}

/** Sets the door to each value, and waits after each. */
async function move(node: TestNode, values: readonly number[], minutes = 2): Promise<TestNode> {
  for (const value of values) {
    node.changes.record(door, closed(value));
    await node.pass(minutes);
  }
  return node;
}

const started = () => new TestNode().start();

describe("what is listed", () => {
  it("has an opening of four seconds, with its duration", async () => {
    const node = await move(await started(), [1, 0, 1], 4 / 60);
    expect((await query(node, door)).items[1]).toMatchObject({
      at: iso(START_MS + 4_000),
      text: "Opened",
      seconds: 4,
    });
  });

  it("names who switched an output, and ignores a repeated state", async () => {
    const node = await started();
    const changedBy = { type: "user", name: "ann" } as const;
    const on: DeviceState = { status: "ok", values: { on: 1 }, changedBy, changedAt: iso(START_MS) };
    for (const state of [{ status: "ok", values: { on: 0 } } as const, on, on])
      node.changes.record(lamp, state);
    expect((await query(node, lamp)).items).toMatchObject([
      { text: "On", by: changedBy, cause: "by ann" },
      { text: "Recording started: off" },
    ]);
  });

  it("does not blame a stop for an output that comes back off after an outage", async () => {
    const node = await started();
    const cause = { changedBy: { type: "stop" }, changedAt: iso(START_MS) } as const;
    node.changes.record(lamp, { status: "unknown", values: {}, problem: "Lost the connection" });
    node.changes.record(lamp, { status: "ok", values: { on: 0 }, ...cause });
    expect(JSON.stringify(await query(node, lamp))).not.toContain("stop");
  });

  it("does not blame a user for the state after a restart", async () => {
    const node = await started();
    node.changes.record(lamp, {
      status: "ok",
      values: { on: 1 },
      changedBy: { type: "user" },
      changedAt: iso(0),
    });
    expect((await query(node, lamp)).items[0]).not.toHaveProperty("by");
  });

  it("has a sensor's failures and recoveries, but not its readings", async () => {
    const node = await started();
    for (const level of [1, 2, undefined, undefined, 3, 4]) {
      const failed = { status: "failed", values: {}, problem: "No answer" } as const;
      node.changes.record(tank, level === undefined ? failed : { status: "ok", values: { level } });
    }
    expect(await texts(node, tank)).toEqual(["Recording started", "Failed", "Working again"]);
  });

  it("has a thermostat's target, mode and output, but not its temperature", async () => {
    const node = await started();
    const channels = [
      { ...LEVEL, name: "target", unit: "°C" },
      { ...LEVEL, name: "temperature" },
      { ...ON, name: "active" },
    ];
    const climate = { ...lamp, channels };
    const states = [
      [18, 19, 0, "auto"],
      [18, 18, 0, "auto"],
      [18, 17, 1, "auto"],
      [20, 17, 1, "manual"],
      [20, 21, 0, "manual"],
      [18, 21, 0, "manual"],
    ] as const;
    for (const [target, temperature, active, mode] of states) {
      const state = {
        status: "ok",
        values: { target, temperature, active },
        thermostat: { mode, activity: active === 1 ? "heating" : "idle" },
        changedBy: { type: "user", name: "ann" },
        reason: { source: "command", text: `target ${target} °C, set by ann` },
      } as const;
      node.changes.record(climate, state);
    }
    const changes = (await query(node, climate)).items.toReversed().slice(1);
    expect(changes.map(({ cause, text }) => [text, cause])).toEqual([
      ["Heating", undefined],
      ["Mode manual, target 20 °C", "by ann"],
      ["Idle", undefined],
      ["Target 18 °C", "by ann"],
    ]);
  });

  it("shows each value in the unit that it had", async () => {
    const node = await started();
    const limitIn = (unit: string): DeviceInfo => ({
      ...lamp,
      kind: "number",
      channels: [{ ...LEVEL, unit }],
    });
    node.changes.record(limitIn("°C"), { status: "ok", values: { level: 20.5 } });
    node.changes.record(limitIn("°F"), { status: "ok", values: { level: 68.5 } });
    expect(await texts(node, limitIn("°F"))).toEqual(["Recording started: level 20.5 °C", "Level 68.5 °F"]);
  });

  it("lists a cover's movements, but not its intermediate positions", async () => {
    const node = await started();
    const channels = [{ ...LEVEL, name: "position", unit: "%", words: ["closed", "open"] }];
    const shutter: DeviceInfo = { ...lamp, kind: "cover", channels };
    const states = [
      ["stopped", 0],
      ["opening", 0],
      ["opening", 20],
      ["stopped", 40],
      ["closing", 30],
      ["stopped", 0],
    ] as const;
    for (const [motion, position] of states)
      node.changes.record(shutter, { status: "ok", values: { position }, cover: { motion } });
    expect(await texts(node, shutter)).toEqual([
      "Recording started: closed",
      "Opening",
      "Stopped at 40 %",
      "Closing",
      "Closed",
    ]);
  });

  it("ends when the device is deleted", async () => {
    const node = await move(await started(), [1]);
    node.changes.end("door");
    await node.restart();
    expect(await texts(node)).toEqual(["Recording started: closed", "Deleted or moved"]);
  });
});

describe("queries", () => {
  it("page through saved and unsaved changes of the same millisecond", async () => {
    const node = await move(await move(await started(), [1, 0, 1]), [0, 1, 0, 1], 0);
    const paged = [];
    for (let cursor: string | null | undefined; cursor !== null;) {
      const page: Omit<Changes, "node"> = await query(node, door, { limit: 2, cursor });
      paged.push(...page.items);
      cursor = page.nextCursor;
    }
    expect(paged).toHaveLength(7);
    expect(paged).toEqual((await query(node, door)).items);
  });

  it("give the state during a period without changes", async () => {
    const node = await move(await started(), [1, 0, 1], 60);
    const period = { since: iso(START_MS + 70 * MINUTE_MS), until: iso(START_MS + 80 * MINUTE_MS) };
    expect(await query(node, door, period)).toMatchObject({
      items: [],
      initial: { text: "Opened", seconds: 3_600 },
    });
  });

  it("refuse a period that ends before it starts", async () => {
    const period = { since: iso(START_MS), until: iso(0) };
    await expect(query(await started(), door, period)).rejects.toThrow("since: must be before until");
  });

  it("export oldest first", async () => {
    const node = await move(await started(), [1, 0, 1]);
    const { headings, rows } = await changesTable("door", (page) => query(node, door, { ...page, limit: 2 }));
    const csv = csvText(headings, [...rows], csvDialect("C"));
    expect(csv.split("\r\n")[2]).toBe('2024-10-04T00:02:00Z,"door","Opened",,120,"ok",,0');
  });
});

describe("restarts", () => {
  it("lose nothing when clean, and show as a gap of unknown state", async () => {
    const node = await move(await started(), [1, 0], 0.1);
    await node.restart();
    await node.pass(10);
    await move(node, [0]);
    expect(await texts(node)).toEqual([
      "Recording started: closed",
      "Opened",
      "Node off",
      "Node started: open",
    ]);
    expect((await query(node, door)).items[2]).not.toHaveProperty("seconds");
  });

  it("start the gap of a power cut shortly before it, not at the last change", async () => {
    const node = await new TestNode().start({ [NODE_SERIES]: [LEVEL] });
    node.set(NODE_SERIES, { level: 1 });
    await move(node, [1], 305);
    await node.cutPower();
    await node.pass(60);
    await move(await node.start(), [1]);
    const [, gap] = (await query(node, door)).items;
    expect(gap).toMatchObject({ status: "offline", at: iso(START_MS + 5 * HOUR_MS - PAGE_INTERVAL_MS) });
  });

  it("continue after seeded history", async () => {
    const node = new TestNode();
    const states = [1, 0, 1].map((value, hour) => ({
      atMs: START_MS - (24 - hour) * HOUR_MS,
      state: closed(value),
    }));
    await seedDevices(dirname(node.path), [{ device: door, states }], START_MS);
    await node.start();
    expect(await texts(node)).toEqual(["Recording started: closed", "Opened", "Closed", "Node off"]);
    const hours = await node.values("door", { since: iso(START_MS - DAY_MS), step: "1h" });
    expect(hours).toEqual([1, 0, ...Array.from({ length: 22 }, () => 1)]);
  });
});

describe("faults", () => {
  it("lose only the changes in a torn page", async () => {
    const node = await move(await started(), [1, 0, 1]);
    await node.restart();
    writeFileSync(
      node.changesPath,
      readFileSync(node.changesPath).fill(0xa5, PAGE_BYTES + 40, PAGE_BYTES + 80),
    );
    await node.restart();
    expect(await texts(node)).toEqual(["Recording started: closed", "Closed", "Node off"]);
  });

  it.each(["allocate", "sync"] as const)(
    "delay saving while %s fails, and duplicate nothing",
    async (call) => {
      const node = new TestNode();
      let isFull = true;
      node.wrapChanges = (file) => ({
        ...file,
        [call]: (first: number, count: number) =>
          isFull ? Promise.reject(new Error("ENOSPC")) : file[call](first, count),
      });
      await move(await node.start(), [1, 0]);
      expect((await query(node, door)).problem).toBe("New changes cannot be saved: ENOSPC.");
      isFull = false;
      await node.restart();
      expect(await texts(node)).toEqual(["Recording started: closed", "Opened", "Node off"]);
    },
  );

  it("leave changes with their true times once the clock is set", async () => {
    const node = new TestNode();
    node.knowsTime = false;
    node.clock.jumpTo(0);
    await move(await node.start(), [1, 0]);
    node.clock.jumpTo(START_MS + 4 * MINUTE_MS);
    node.knowsTime = true;
    await node.restart();
    expect((await query(node, door)).items[1]).toMatchObject({
      text: "Opened",
      at: iso(START_MS + 2 * MINUTE_MS),
    });
  });

  it("do not let a clock that was years ahead hide later changes", async () => {
    const node = await move(await started(), [1]);
    node.clock.jumpTo(START_MS + 1_000 * DAY_MS);
    await move(node, [0, 1]);
    node.clock.jumpTo(START_MS + HOUR_MS);
    await move(node, [0]);
    expect((await query(node, door)).items[0]).toEqual({
      ...closed(0),
      at: iso(START_MS + HOUR_MS),
      text: "Opened",
    });
  });
});

describe("limits", () => {
  it("keep a chattering input within 1 MB a day, and every change of a busy one", async () => {
    const node = new TestNode();
    const counting = new CountingFile(pageFile(node.changesPath));
    node.wrapChanges = () => counting.file;
    await node.start();
    const wire = { ...door, name: "wire" };
    let before = 0;
    for (let step = 0; step < 360; step++) {
      if (step === 120) before = counting.bytes;
      for (let edge = 0; edge < 100; edge++) {
        node.clock.jumpTo(node.clock.now() + ((step * edge * 7_919) % 97));
        node.changes.record(wire, closed(edge % 2));
      }
      await move(node, [step % 2], 0.5);
    }
    expect((counting.bytes - before) * 12).toBeLessThan(1e6);
    expect((await query(node, door, { limit: 1_000 })).items).toHaveLength(360);
    let counted = 0;
    for (let cursor: string | null | undefined; cursor !== null;) {
      const page: Omit<Changes, "node"> = await query(node, wire, { limit: 1_000, cursor });
      counted += page.items.reduce((sum, { skipped = 0 }) => sum + 1 + skipped, 0);
      cursor = page.nextCursor;
    }
    expect(counted).toBe(36_000);
  });

  it("allow hundreds of devices, on several pages", () => {
    const entries = [{ atMs: START_MS, snapshot: { status: "offline", values: {} } } as const];
    const names = Array.from({ length: 200 }, (_, index) => `a-device-with-a-long-name-${index}`);
    expect(packPages(new Map(names.map((name) => [name, entries])))).toHaveLength(2);
  });

  it("keep more than 30 days when the ring wraps at the highest rate of writes", async () => {
    const file = { ...pageFile(new TestNode().changesPath), sync: async () => {} };
    const append = (store: ChangeStore, page: number) =>
      store.append(
        new Map([["door", [{ atMs: page * PAGE_INTERVAL_MS, snapshot: { status: "ok", values: {} } }]]]),
      );
    const store = await ChangeStore.open(file);
    for (let page = 0; page <= RING_PAGES; page++) await append(store, page);
    const reopened = await ChangeStore.open(file);
    await append(reopened, RING_PAGES + 1);
    const { next } = await reopened.find("door", { fromMs: 0, toMs: 0, limit: 1 }, []);
    expect([next?.atMs, await file.pageCount()]).toEqual([2 * PAGE_INTERVAL_MS, RING_PAGES]);
    expect(RING_PAGES * PAGE_INTERVAL_MS).toBeGreaterThan(40 * DAY_MS);
    await file.close();
  });
});

it("erases one device's changes from the disk, and keeps the others", async () => {
  const node = await started();
  node.changes.record(lamp, { status: "ok", values: { on: 1 } });
  await move(node, [1, 0]);
  node.changes.end("door");
  await node.changes.erase("door");
  await node.restart();
  expect(readFileSync(node.changesPath).includes("door")).toBe(false);
  expect(await texts(node, lamp)).toEqual(["Recording started: on", "Node off"]);
});

it("lists a device that is unknown because of a problem as failed", async () => {
  const node = await move(await started(), [1]);
  node.changes.record(door, { status: "unknown", values: {}, problem: "Its rule is suspended" });
  await node.clock.advance(2 * MINUTE_MS);
  expect((await query(node, door)).items[0]).toMatchObject({
    status: "failed",
    cause: "Its rule is suspended",
  });
});

describe("a device of the class door", () => {
  const front: DeviceInfo = { ...door, class: "door" };

  async function swing(node: TestNode, times: number): Promise<TestNode> {
    for (let index = 0; index < times; index++) {
      node.changes.record(front, closed(index % 2));
      await node.clock.advance(2_000);
      await node.changes.settled();
    }
    return node;
  }

  async function afterPowerCut(node: TestNode, device: DeviceInfo): Promise<string[]> {
    await node.cutPower();
    return texts(await node.start(), device);
  }

  it("keeps its changes when the power fails two seconds later", async () => {
    expect(await afterPowerCut(await swing(await started(), 10), front)).toHaveLength(10);
  });

  it("writes at most 24 pages ahead of the budget when it chatters", async () => {
    expect(await afterPowerCut(await swing(await started(), 40), front)).toHaveLength(25);
  });

  it("does not delay the changes of other devices by chattering", async () => {
    const node = await swing(await started(), 20);
    node.changes.record(lamp, { status: "ok", values: { on: 1 } });
    await node.pass(31);
    expect(await afterPowerCut(node, lamp)).toHaveLength(1);
  });

  it("gets its changes back from a backup exactly once", async () => {
    const backUp = async ({ changes }: TestNode) =>
      savedSeriesSchema.parse((await withChanges(changes, [], [front]))[0]);
    const saved = await backUp(await swing(await started(), 2));
    const node = await started();
    await node.pass(5);
    await swing(node, 1);
    for (const missing of [2, 0]) {
      expect(countMissingChanges(saved, await backUp(node))).toBe(missing);
      await restoreSeries(node, saved);
    }
    expect((await query(node, front)).items.map(({ status }) => status)).toEqual([
      "ok",
      "offline",
      "ok",
      "ok",
    ]);
  });
});
