import type { DeviceInfo, DeviceState, StateListener } from "@pi-controller/device-model";
import { expect, it } from "vitest";
import { LEVEL, ON, TestNode } from "../testing/test-node.ts";
import { recordDevices } from "./sources.ts";

const pump: DeviceInfo = { name: "pump", displayName: "Pump", node: "here", kind: "switch", channels: [ON] };
const tank: DeviceInfo = { ...pump, name: "tank", kind: "sensor", channels: [LEVEL], intervalSeconds: 40 };

it("records this node's devices from their creation to their deletion, and a sensor only while it reports", async () => {
  const node = await new TestNode().start();
  let list = [tank, { ...pump, name: "remote", node: "there" }];
  let changed = () => {};
  let report: StateListener = () => {};
  const stateOf = (name: string): DeviceState =>
    name === "tank" ? { status: "unknown", values: {} } : { status: "ok", values: { on: 1 } };
  const observe = (listener: () => void) => {
    changed = listener;
    return () => {};
  };
  const watchLocal = (listener: StateListener) => {
    report = listener;
    return () => {};
  };
  recordDevices(
    node.history.recorder,
    { list: () => list, get: () => undefined, stateOf, observe, watchLocal },
    "here",
  );
  report("tank", { status: "ok", values: { level: 5 } });
  await node.pass(1);
  list = [...list, pump];
  changed();
  await node.pass(3);
  list = [tank];
  changed();
  await node.pass(1);
  expect(await node.values("tank")).toEqual([5, 5, null, null, null]);
  expect(await node.values("pump")).toEqual([null, 1, 1, 1, null]);
  expect(await node.query("remote", {})).toBeUndefined();
});
