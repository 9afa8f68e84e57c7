import { encodeJson } from "@pi-controller/mesh";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { MeshError } from "@pi-controller/schema";
import { expect, it } from "vitest";
import { latencyQuantileMs } from "./call-figures.ts";
import { CallMeter } from "./call-meter.ts";
import { CallSampler } from "./call-sampler.ts";

function record(meter: CallMeter, count: number, latencyMs = 4, isError = false): void {
  for (let call = 0; call < count; call++)
    meter.record({ deployment: "hello", function: "web", latencyMs, isError });
}

it("sums all nodes' calls since the last sample, across restarts and outages", async () => {
  const clock = new VirtualClock();
  const own = new CallMeter();
  let other: { bootEpoch: number; meter: CallMeter } | undefined = { bootEpoch: 1, meter: new CallMeter() };
  const request = async (): Promise<Uint8Array> => {
    if (other === undefined) throw new MeshError("UNAVAILABLE", "Down");
    return encodeJson({ bootEpoch: other.bootEpoch, functions: other.meter.figures() });
  };
  const ownFigures = () => ({ bootEpoch: 1, functions: own.figures() });
  const sampler = new CallSampler({ clock, network: { self: "a", request }, ownFigures });
  const sample = async () => {
    await clock.advance(5_000);
    return sampler.sample(["a", "b"]);
  };

  record(own, 100);
  expect(await sample()).toMatchObject({ durationMs: 0, functions: [] });
  record(own, 3);
  record(other.meter, 7, 4, true);
  expect(await sample()).toMatchObject({ durationMs: 5_000, functions: [{ requests: 10, errors: 7 }] });
  other = { bootEpoch: 2, meter: new CallMeter() };
  record(other.meter, 2);
  expect(await sample()).toMatchObject({ functions: [{ requests: 2 }], missingNodes: [] });
  other = undefined;
  expect(await sample()).toMatchObject({ functions: [{ requests: 0 }], missingNodes: ["b"] });
});

it("estimates a quantile within its bucket", () => {
  const meter = new CallMeter();
  const quantile = (share: number) => latencyQuantileMs(meter.figures()[0]?.buckets ?? [], share);
  expect(quantile(0.99)).toBeUndefined();
  record(meter, 98, 4);
  record(meter, 2, 200);
  expect(quantile(0.99)).toBe(200);
  record(meter, 10, 40_000);
  expect(quantile(0.99)).toBe(30_000);
});

it("exports a cumulative histogram in seconds", () => {
  const meter = new CallMeter();
  record(meter, 1, 1);
  record(meter, 1, 39_999);
  const samples = meter.metrics("home").at(-1)?.samples ?? [];
  const labels = { cluster: "home", deployment: "hello", function: "web" };
  expect(samples.slice(-4)).toEqual([
    { suffix: "_bucket", labels: { ...labels, le: "30" }, value: 1 },
    { suffix: "_bucket", labels: { ...labels, le: "+Inf" }, value: 2 },
    { suffix: "_sum", labels, value: 40 },
    { suffix: "_count", labels, value: 2 },
  ]);
});
