import { existsSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import type { DeviceInfo } from "@pi-controller/device-model";
import type { HandoverRequest } from "@pi-controller/feature/recovery";
import { TestMesh } from "@pi-controller/feature/testing";
import { DAY_MS, HOUR_MS } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import { startMesh } from "../backup/mesh.fixture.ts";
import { NODE_SERIES } from "../bucket.ts";
import { correctDay, getDeviceHistory, getNodeHistory, mainValues } from "../contract/index.ts";
import { historyFeature } from "../feature.ts";
import { manifest } from "../manifest.ts";
import { seedHours } from "../testing/seed.ts";
import { COUNT, START_MS, WORDING } from "../testing/test-node.ts";
import type { FormerPlace } from "./ports.ts";
// The feature imports these on first use, which takes real time, during which the virtual clock would run away.
import "../correct-day.ts";
import "../handlers.ts";
import "./transfer.ts";

const NODES = ["shed", "hall", "loft"];
const MIDNIGHT_MS = Math.floor(START_MS / DAY_MS) * DAY_MS;

/** The shed has `meter`, which has counted 1 in each hour of the last two days. Another node has copied those days. */
async function startHouse() {
  const listeners = new Set<(changed: ReadonlySet<string>) => void>();
  let meter: DeviceInfo[] = [];
  let places: FormerPlace[] = [];
  const mesh = new TestMesh({
    manifests: [manifest],
    startMs: START_MS,
    features: (context, { node }) => ({
      history: historyFeature(context, {
        wording: WORDING,
        devices: {
          get: (name) => meter.find((each) => each.name === name),
          list: () => meter,
          stateOf: () => ({ status: "unknown", values: {} }),
          observe: (listener) => {
            listeners.add(listener);
            return () => listeners.delete(listener);
          },
          watchLocal: () => () => {},
        },
        formerPlaces: {
          list: () => (meter[0]?.node === node.id ? places.map((place) => ({ device: "meter", place })) : []),
          forget: async () => void places.pop(),
        },
      }),
    }),
  });
  const moveTo = (name?: string) => {
    places = meter.map(({ node }) => ({ node, name: "meter", untilMs: mesh.clock.now() }));
    meter = name
      ? [{ name: "meter", kind: "counter", node: mesh.node(name).id, channels: [COUNT] } as never]
      : [];
    for (const listener of listeners) listener(new Set(["meter"]));
  };
  const replicaFiles = () =>
    NODES.map((name) => join(mesh.node(name).directory, "history-replicas.json")).filter(
      (path) => existsSync(path) && readFileSync(path, "utf8").includes("meter"),
    );
  /** Files take real time, so the virtual clock moves in small steps. */
  const eventually = <Value>(read: () => Value, stepMs = 1_000) =>
    expect.poll(async () => {
      await mesh.clock.advance(stepMs);
      return read();
    });
  const hoursAt = async (name: string) => {
    const query = {
      name: "meter",
      node: mesh.node(name).id,
      since: new Date(MIDNIGHT_MS - 2 * DAY_MS).toISOString(),
      step: "1h" as const,
    };
    const { channels } = await mesh.call(getDeviceHistory, query, { at: name });
    return channels.flatMap((channel) => mainValues(channel).filter(Boolean));
  };

  await mesh.add(...NODES);
  const { history } = mesh.peer("shed").contextOf(manifest).paths;
  await mesh.stop("shed");
  await seedHours(history, {
    columns: [{ ...COUNT, series: "meter" }],
    fromMs: MIDNIGHT_MS - 2 * DAY_MS,
    toMs: MIDNIGHT_MS,
    valueAt: () => ({ min: 0, value: 1, max: 1 }),
  });
  await mesh.start("shed");
  moveTo("shed");
  await mesh.clock.advance(HOUR_MS);
  await eventually(replicaFiles).toHaveLength(1);
  return { eventually, hoursAt, isFetched: () => places.length === 0, mesh, moveTo, replicaFiles };
}

describe("a device that has moved off a dead node", () => {
  it.each(["hall", "loft"])("has its daily values on the %s", async (name) => {
    const { eventually, hoursAt, mesh, moveTo } = await startHouse();
    await mesh.stop("shed");
    moveTo(name);
    await eventually(() => hoursAt(name)).toEqual([24, 24]);
  });

  it("has its hours in place of those days once that node is back", async () => {
    const { eventually, hoursAt, mesh, moveTo } = await startHouse();
    await mesh.stop("shed");
    moveTo("hall");
    await eventually(() => hoursAt("hall")).toEqual([24, 24]);
    await mesh.start("shed");
    await eventually(() => hoursAt("hall")).toEqual(Array.from({ length: 48 }, () => 1));
  });

  it("counts no day twice if it moves back before its hours have followed", async () => {
    const { eventually, hoursAt, isFetched, mesh, moveTo } = await startHouse();
    await mesh.stop("shed");
    moveTo("hall");
    await eventually(() => hoursAt("hall")).toEqual([24, 24]);
    moveTo("shed");
    await mesh.start("shed");
    await eventually(isFetched).toBe(true);
    expect(await hoursAt("shed")).toEqual(Array.from({ length: 48 }, () => 1));
  });

  it("has its daily values although that node has been dead for days", async () => {
    const { eventually, hoursAt, mesh, moveTo } = await startHouse();
    await mesh.stop("shed");
    await mesh.clock.advance(2 * DAY_MS);
    moveTo("hall");
    await eventually(() => hoursAt("hall")).toEqual([24, 24]);
  });
});

describe("a replica", () => {
  it("is not written again on the same day", async () => {
    const { eventually, hoursAt, mesh, replicaFiles } = await startHouse();
    const written = () => replicaFiles().map((path) => statSync(path).mtimeMs);
    const before = written();
    for (let hour = 0; hour < 4; hour++) {
      await mesh.clock.advance(HOUR_MS);
      await eventually(() => hoursAt("shed")).toHaveLength(48);
    }
    expect(written()).toEqual(before);
  });

  it("has a day that was corrected after it was made", async () => {
    const { eventually, hoursAt, mesh, moveTo, replicaFiles } = await startHouse();
    const content = () => replicaFiles().map((path) => readFileSync(path, "utf8"));
    const before = content();
    const day = new Date(MIDNIGHT_MS - DAY_MS).toISOString().slice(0, 10);
    const correction = { name: "meter", node: mesh.node("shed").id, day, total: 100 };
    await mesh.peer("shed").dispatcher.call(correctDay, correction, mesh.caller());
    await eventually(content).not.toEqual(before);
    await mesh.stop("shed");
    moveTo("hall");
    await eventually(() => hoursAt("hall")).toEqual([24, 100]);
  });

  it("is erased after its device has been deleted", async () => {
    const { eventually, moveTo, replicaFiles } = await startHouse();
    moveTo(undefined);
    await eventually(replicaFiles, 6 * HOUR_MS).toEqual([]);
  });
});

it("gives a replacement the daily metrics of a node that had no devices", async () => {
  const { mesh, pathsOf } = await startMesh(["old", "keeper"]);
  const { history } = pathsOf("old");
  await mesh.stop("old");
  await seedHours(history, {
    columns: [{ name: "temperature", type: "gauge", unit: "°C", decimals: 1, series: NODE_SERIES }],
    fromMs: MIDNIGHT_MS - 2 * DAY_MS,
    toMs: MIDNIGHT_MS,
    valueAt: () => ({ min: 50, value: 50, max: 50 }),
  });
  await mesh.start("old");
  const replicas = join(mesh.node("keeper").directory, "history-replicas.json");
  await mesh.clock.advance(HOUR_MS);
  await expect.poll(() => mesh.clock.advance(1_000).then(() => existsSync(replicas))).toBe(true);
  await mesh.stop("old");
  await mesh.add("new");

  const { dispatcher: calls, features } = mesh.peer("keeper");
  const [oldNode, newNode] = [mesh.node("old").id, mesh.node("new").id];
  const request = { oldNode, oldName: "old", newNode, calls, call: mesh.caller({ at: "keeper" }) };
  const [handover] = (await features.history.handovers?.()) ?? [];
  const asked: HandoverRequest = { ...request, keepName: false, stolen: false };
  for (const task of (await mesh.run(Promise.resolve(handover?.tasks(asked, undefined)))) ?? [])
    await mesh.run(task.run());

  const { channels } = await mesh.call(
    getNodeHistory,
    { node: newNode, range: "month", step: "1d" },
    { at: "new" },
  );
  expect(channels.flatMap((channel) => mainValues(channel).filter(Boolean))).toEqual([50, 50]);
});
