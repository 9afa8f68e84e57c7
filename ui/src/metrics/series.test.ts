import { networkRate } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import { sampleOf } from "../testing/samples.ts";
import { mergeSamples, metricsSeries, rangeText } from "./series.ts";

const start = Date.UTC(2026, 10, 21);
const at = (second: number, changes = {}) =>
  sampleOf({ time: new Date(start + second * 1000).toISOString(), uptimeSeconds: second, ...changes });

describe("metricsSeries", () => {
  it("breaks the line where samples are missing", () => {
    const series = metricsSeries([at(0), at(2), at(4), at(60), at(62)]);
    expect(series.times.map((time) => time - start / 1000)).toEqual([0, 2, 4, 32, 60, 62]);
    expect(series.cpu).toEqual([25, 25, 25, null, 25, 25]);
  });

  it("draws through a single late sample", () => {
    expect(metricsSeries([at(0), at(2), at(6.5), at(8)]).cpu).not.toContain(null);
  });

  it("shows no rate across a gap", () => {
    const eth0 = (bytes: number) => ({ network: [{ name: "eth0", receivedBytes: bytes, sentBytes: bytes }] });
    const series = metricsSeries([at(0, eth0(0)), at(2, eth0(200)), at(4, eth0(400)), at(90, eth0(9000))]);
    expect(series.received).toEqual([null, 100, 100, null, null]);
  });

  it("leaves unmeasured values empty instead of zero", () => {
    const series = metricsSeries([at(0, { cpuUsage: null, temperatureCelsius: null, memoryTotalBytes: 0 })]);
    expect([series.cpu, series.temperature, series.memory]).toEqual([[null], [null], [null]]);
  });

  it("is empty if there are no samples", () => {
    expect(metricsSeries([]).times).toEqual([]);
  });
});

describe("mergeSamples", () => {
  it("keeps one sample per timestamp, in order, and drops the oldest beyond the limit", () => {
    const merged = mergeSamples([at(0), at(2), at(4)], [at(4), at(3), at(6)], 4);
    expect(merged.map((sample) => (Date.parse(sample.time) - start) / 1000)).toEqual([2, 3, 4, 6]);
  });
});

function countersAt(
  second: number,
  network: [name: string, received: number, sent: number][],
  uptime = second,
) {
  return sampleOf({
    time: new Date(Date.UTC(2026, 10, 21) + second * 1000).toISOString(),
    uptimeSeconds: uptime,
    network: network.map(([name, receivedBytes, sentBytes]) => ({ name, receivedBytes, sentBytes })),
  });
}

describe("networkRate", () => {
  it("divides the bytes transferred by the time between the samples", () => {
    const rate = networkRate(countersAt(10, [["eth0", 1000, 500]]), countersAt(14, [["eth0", 5000, 700]]));
    expect(rate).toEqual({ received: 1000, sent: 50 });
  });

  it("sums the interfaces, except loopback and newly added ones", () => {
    const before = countersAt(0, [
      ["eth0", 0, 0],
      ["lo", 0, 0],
    ]);
    const after = countersAt(1, [
      ["eth0", 100, 10],
      ["lo", 9999, 9999],
      ["wlan0", 5000, 5000],
    ]);
    expect(networkRate(before, after)).toEqual({ received: 100, sent: 10 });
  });

  it("has no rate if a counter was reset", () => {
    expect(
      networkRate(countersAt(0, [["eth0", 5000, 5000]]), countersAt(2, [["eth0", 10, 6000]])),
    ).toBeNull();
  });

  it("has no rate across a reboot, even if the counters are already higher", () => {
    expect(
      networkRate(countersAt(0, [["eth0", 5, 5]], 3600), countersAt(60, [["eth0", 900, 900]], 30)),
    ).toBeNull();
  });

  it("has no rate if time did not advance or nothing can be compared", () => {
    expect(networkRate(countersAt(5, [["eth0", 1, 1]]), countersAt(5, [["eth0", 2, 2]]))).toBeNull();
    expect(networkRate(countersAt(5, []), countersAt(6, []))).toBeNull();
  });
});

const percent = (value: number) => `${value} %`;

describe("rangeText", () => {
  it("describes the range of the known values", () => {
    expect(rangeText("CPU", [{ label: "CPU", values: [5, null, 30] }], percent)).toBe(
      "CPU, between 5 % and 30 %",
    );
  });

  it("describes each of several lines", () => {
    const lines = [
      { label: "in", values: [1, 2] },
      { label: "out", values: [null] },
    ];
    expect(rangeText("Network", lines, percent)).toBe("Network, in: between 1 % and 2 %; out: no data");
  });
});
