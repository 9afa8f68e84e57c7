// The recorded sources: this node's devices, and its metrics.
import { isDeepStrictEqual } from "node:util";
import {
  type DeviceDirectory,
  type DeviceInfo,
  type DeviceState,
  shownChannels,
} from "@pi-controller/device-model";
import type { Unsubscribe } from "@pi-controller/runtime";
import { type MetricsSample, memoryPercent, type NodeId, networkRate } from "@pi-controller/schema";
import { NODE_SERIES } from "../bucket.ts";
import type { ChangeLog } from "../changes/change-log.ts";
import type { ChannelInfo } from "../contract/index.ts";
import type { LocalHistory } from "../local-history.ts";
import type { Recorder } from "./recorder.ts";
import { SensorTotals } from "./sensor-totals.ts";

type Sink = Pick<Recorder, "add" | "define" | "forgetTotals" | "nowMs">;
export type Devices = Pick<DeviceDirectory, "get" | "list" | "observe" | "stateOf" | "watchLocal">;

/** A reading counts for this many of its intervals, so that one late read leaves no gap. */
const VALID_INTERVALS = 3;
const MIN_VALID_MS = 30_000;

/** Records the devices of this node, as they come and go. */
export function recordDevices(
  {
    changes,
    history,
  }: {
    readonly changes: Pick<ChangeLog, "end" | "record">;
    readonly history: Pick<LocalHistory, "recorder" | "takeBack">;
  },
  devices: Devices,
  self: NodeId,
): Unsubscribe {
  const { recorder } = history;
  let own = new Map<string, DeviceInfo>();
  const totals = new Map<string, SensorTotals>();

  function valuesOf(device: DeviceInfo | undefined, state: DeviceState): DeviceState["values"] {
    if (device?.kind !== "sensor" || device.channels.every(({ type }) => type !== "total"))
      return state.values;
    const sums = totals.get(device.name) ?? new SensorTotals((rise) => history.takeBack(device.name, rise));
    totals.set(device.name, sums);
    return sums.valuesOf(device, state, recorder.nowMs());
  }

  function add(name: string, state: DeviceState): void {
    const device = own.get(name);
    if (device !== undefined) changes.record(device, state);
    // A device is unknown after it was reconfigured. A counter that was set to its meter's reading has counted nothing.
    if (state.status === "unknown") {
      recorder.forgetTotals(name);
      totals.delete(name);
    }
    const seconds = device?.intervalSeconds;
    // Other devices report only changes.
    const validForMs = (seconds ?? Number.POSITIVE_INFINITY) * 1_000 * VALID_INTERVALS;
    recorder.add(name, valuesOf(device, state), Math.max(validForMs, MIN_VALID_MS));
  }

  function update(): void {
    const before = own;
    const current = devices.list().filter(({ node }) => node === self);
    own = new Map(current.map((device) => [device.name, device]));
    for (const name of before.keys()) {
      if (own.has(name)) continue;
      recorder.define(name, []);
      changes.end(name);
      totals.delete(name);
    }
    for (const { name, channels } of current) {
      if (isDeepStrictEqual(channels, before.get(name)?.channels)) continue;
      recorder.define(name, shownChannels({ channels }));
      add(name, devices.stateOf(name));
    }
  }

  const subscriptions = [devices.observe(update), devices.watchLocal(add)];
  update();
  return () => {
    for (const unsubscribe of subscriptions) unsubscribe();
  };
}

const gauge = (name: string, unit: string, decimals: number): ChannelInfo => ({
  name,
  type: "gauge",
  unit,
  decimals,
});

export const NODE_CHANNELS: readonly ChannelInfo[] = [
  gauge("cpu", "%", 0),
  gauge("temperature", "°C", 1),
  gauge("memory", "%", 0),
  gauge("disk", "%", 1),
  gauge("load", "", 2),
  gauge("network_in", "B/s", 0),
  gauge("network_out", "B/s", 0),
];

/** @returns the function to call with each of this node's samples */
export function recordMetrics(recorder: Sink): (sample: MetricsSample) => void {
  let previous: MetricsSample | undefined;
  recorder.define(NODE_SERIES, NODE_CHANNELS);
  return (sample) => {
    const { cpuUsage, diskTotalBytes, diskUsedBytes } = sample;
    const rate = previous && networkRate(previous, sample);
    previous = sample;
    const values = {
      cpu: cpuUsage === null ? undefined : cpuUsage * 100,
      temperature: sample.temperatureCelsius ?? undefined,
      memory: memoryPercent(sample) ?? undefined,
      disk: diskUsedBytes === null || !diskTotalBytes ? undefined : (diskUsedBytes / diskTotalBytes) * 100,
      load: sample.load[0],
      network_in: rate?.received,
      network_out: rate?.sent,
    };
    recorder.add(NODE_SERIES, values, MIN_VALID_MS);
  };
}
