import { expect, it } from "vitest";
import { recordOf } from "../testing/samples.ts";
import { collectDeviceMetrics } from "./metrics.ts";

const channels = [
  { name: "count", type: "total", unit: "L", decimals: 0 },
  { name: "rate", type: "gauge", unit: "L/min", decimals: 0 },
] as const;
const record = recordOf({ kind: "counter" }, { channels: [...channels] });
const labels = { device: "pump", kind: "counter", room: "" };
const at = new Date(5_000).toISOString();
const family = (name: string, type: string, value: number, more = {}) => ({
  name: `picontroller_device_${name}`,
  help: expect.stringMatching(/\.$/),
  type,
  labels: Object.keys({ ...labels, ...more }),
  samples: [{ labels: { ...labels, ...more }, value }],
});

it("exports totals as counters, and other channels as gauges", () => {
  expect(
    collectDeviceMetrics([{ record, state: { status: "ok", values: { count: 7, rate: 2 }, at } }]),
  ).toEqual([
    family("value", "gauge", 2, { channel: "rate", unit: "L/min" }),
    family("counted_total", "counter", 7, { channel: "count", unit: "L" }),
    family("up", "gauge", 1),
    family("value_timestamp_seconds", "gauge", 5),
  ]);
});

it("exports nothing but the status of a failed device", () => {
  expect(collectDeviceMetrics([{ record, state: { status: "failed", values: {}, at } }])).toEqual([
    family("up", "gauge", 0),
  ]);
});
