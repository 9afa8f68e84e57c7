import type { DeviceInfo, DeviceState, StateListener } from "@pi-controller/device-model";
import { describe, expect, it } from "vitest";
import { COUNT, LEVEL, ON, START_MS, TestNode } from "../testing/test-node.ts";
import { recordDevices } from "./sources.ts";

const pump: DeviceInfo = { name: "pump", displayName: "Pump", node: "here", kind: "switch", channels: [ON] };
const tank: DeviceInfo = { ...pump, name: "tank", kind: "sensor", channels: [LEVEL], intervalSeconds: 40 };

it("records local devices from creation to deletion, and sensors only while they report", async () => {
  const node = await new TestNode().start();
  let list = [tank, { ...pump, name: "remote", node: "there" }];
  let changed = (_names: ReadonlySet<string>) => {};
  let report: StateListener = () => {};
  const stateOf = (name: string): DeviceState =>
    name === "tank" ? { status: "unknown", values: {} } : { status: "ok", values: { on: 1 } };
  const observe = (listener: typeof changed) => {
    changed = listener;
    return () => {};
  };
  const watchLocal = (listener: StateListener) => {
    report = listener;
    return () => {};
  };
  recordDevices(node, { list: () => list, get: () => undefined, stateOf, observe, watchLocal }, "here");
  report("tank", { status: "ok", values: { level: 5 } });
  await node.pass(1);
  list = [...list, pump];
  changed(new Set(["pump"]));
  await node.pass(3);
  list = [tank];
  changed(new Set(["pump"]));
  await node.pass(1);
  expect(await node.values("tank")).toEqual([5, 5, null, null, null]);
  expect(await node.values("pump")).toEqual([null, 1, 1, 1, null]);
  expect(await node.query("remote", {})).toBeUndefined();
});

it("counts the pulses during a failure, but not the jump to a new start count", async () => {
  const node = await new TestNode().start();
  const meter: DeviceInfo = { ...pump, name: "meter", kind: "counter", channels: [COUNT] };
  const at = (count: number): DeviceState => ({ status: "ok", values: { count } });
  let report: StateListener = () => {};
  const watchLocal = (listener: StateListener) => {
    report = listener;
    return () => {};
  };
  recordDevices(
    node,
    { list: () => [meter], get: () => meter, stateOf: () => at(10), observe: () => () => {}, watchLocal },
    "here",
  );
  report("meter", { status: "failed", values: {} });
  report("meter", at(13));
  await node.pass(1);
  report("meter", { status: "unknown", values: {} });
  report("meter", at(52_000));
  report("meter", at(52_002));
  await node.pass(1);
  expect(await node.values("meter")).toEqual([3, 2]);
});

describe("a sensor", () => {
  const energy = { ...COUNT, name: "energy", unit: "kWh" };
  const at = (value: number): DeviceState => ({ status: "ok", values: { energy: value, level: 1 } });

  async function recorded(
    channels: DeviceInfo["channels"],
    states: readonly DeviceState[],
  ): Promise<TestNode> {
    const node = await new TestNode().start();
    const sensor = { ...tank, channels };
    const listeners: StateListener[] = [];
    const watchLocal = (listener: StateListener) => {
      listeners.push(listener);
      return () => {};
    };
    const stateOf = (): DeviceState => ({ status: "unknown", values: {} });
    recordDevices(
      node,
      { list: () => [sensor], get: () => sensor, stateOf, observe: () => () => {}, watchLocal },
      "here",
    );
    for (const state of states) listeners[0]?.("tank", state);
    await node.pass(1);
    return node;
  }

  it("books no jump for a wrong reading or a new meter", async () => {
    const node = await recorded([energy], [4_000, 4_001, 0, 4_002, 52_000, 52_001].map(at));
    expect(await node.values("tank")).toEqual([3]);
  });

  it("takes back a high reading of a total that is no meter", async () => {
    const node = await recorded(
      [energy],
      [412, 422, 413].map((value) => ({ ...at(value), at: new Date(START_MS).toISOString() })),
    );
    expect(await node.values("tank")).toEqual([1]);
  });

  it("books no jump when it stops being a meter", async () => {
    const node = await recorded([energy], [at(100), at(150), { ...at(150), consumed: 0 }, at(151)]);
    expect(await node.values("tank")).toEqual([51]);
  });

  it("has no history of a hidden channel", async () => {
    const node = await recorded([{ ...energy, hidden: true }, LEVEL], [at(1)]);
    expect(node.history.recorder.columns().map(({ name }) => name)).toEqual(["level"]);
  });
});
