import { describe, expect, it } from "vitest";
import { EdgeDetector } from "./edge-detector.ts";
import { anchorOf, ticksBetween, timeOfTick } from "./wire.ts";

const timeOf = (tick: number) => BigInt(tick) * 1_000n;
const watched = { edges: "both", activeLow: false, sinceNs: 0n, high: false, lost: 0 } as const;
const report = (sequence: number, tick: number, ...high: number[]) => ({
  ...{ sequence, flags: 0, tick },
  levels: high.reduce((bits, line) => (bits | (1 << line)) >>> 0, 0),
});

describe("EdgeDetector", () => {
  it("reports edges only for watched lines", () => {
    const detector = new EdgeDetector();
    detector.watch(4, { ...watched });
    detector.watch(31, { ...watched });
    expect(detector.mask()).toBe(0x8000_0010);
    expect(detector.edgesOf(report(0, 10, 4, 17), timeOf)).toEqual([
      { line: 4, level: "high", timestampNs: 10_000n, lostBefore: 0 },
    ]);
    expect(detector.edgesOf(report(1, 20, 17, 31), timeOf).map(({ line, level }) => [line, level])).toEqual([
      [4, "low"],
      [31, "high"],
    ]);
    detector.forget(4);
    expect(detector.edgesOf(report(2, 30, 4, 17, 31), timeOf)).toEqual([]);
  });

  it("filters edges by direction, using logical levels", () => {
    const detector = new EdgeDetector();
    detector.watch(4, { ...watched, edges: "falling", activeLow: true });
    expect(detector.edgesOf(report(0, 1, 4), timeOf)).toMatchObject([{ level: "low" }]);
    expect(detector.edgesOf(report(1, 2), timeOf)).toEqual([]);
  });

  it("finds no edge in a keep-alive or in a report older than the watch", () => {
    const detector = new EdgeDetector();
    detector.watch(4, { ...watched, sinceNs: 200_000_000n });
    expect(detector.edgesOf(report(0, 79_000, 4), timeOf)).toEqual([]);
    expect(detector.edgesOf({ ...report(1, 200_000, 4), flags: 64 }, timeOf)).toEqual([]);
    expect(detector.edgesOf(report(2, 200_001, 4), timeOf)).toHaveLength(1);
  });

  it("counts missing reports on each line, even across a sequence number wraparound", () => {
    const detector = new EdgeDetector();
    detector.watch(4, { ...watched });
    detector.watch(5, { ...watched });
    detector.edgesOf(report(65_534, 1, 4, 5), timeOf);
    expect(detector.edgesOf(report(1, 2, 5), timeOf)).toMatchObject([{ line: 4, lostBefore: 2 }]);
    expect(detector.edgesOf(report(2, 3, 4), timeOf)).toMatchObject([
      { line: 4, lostBefore: 0 },
      { line: 5, lostBefore: 2 },
    ]);
  });

  it("keeps timestamps increasing when the clock is set back", () => {
    const detector = new EdgeDetector();
    detector.watch(4, { ...watched });
    detector.edgesOf(report(0, 100, 4), timeOf);
    const setBack = (tick: number) => timeOf(tick) - 50_000n;
    expect(detector.edgesOf(report(1, 110), setBack)).toMatchObject([{ timestampNs: 100_001n }]);
    expect(detector.edgesOf(report(2, 200, 4), setBack)).toMatchObject([{ timestampNs: 150_000n }]);
  });

  it("reports edges of a line that was set up an hour earlier", () => {
    const detector = new EdgeDetector();
    detector.watch(4, { ...watched });
    expect(detector.edgesOf(report(0, 3_600_000_000, 4), timeOf)).toHaveLength(1);
  });
});

describe("the daemon's time", () => {
  it("continues across the 32-bit microsecond wraparound", () => {
    expect(ticksBetween(0xffff_ffff, 9)).toBe(10);
    const anchor = { tick: 0xffff_fff0, ns: 5_000_000_000n };
    expect(timeOfTick(anchor, 0x10)).toBe(5_000_032_000n);
    expect(timeOfTick(anchor, 0xffff_ffe0)).toBe(4_999_984_000n);
  });
});

describe("a clock anchor", () => {
  const previous = { tick: 1_000, ns: 5_000_000n };

  it("starts in the middle of the round trip", () => {
    expect(anchorOf({ tick: 7, earliestNs: 100n, latestNs: 300n })).toEqual({ tick: 7, ns: 200n });
  });

  it("is not moved by a slow round trip", () => {
    const reading = { tick: 2_000, earliestNs: 5_990_000n, latestNs: 86_000_000n };
    expect(anchorOf(reading, previous).ns).toBe(6_000_000n);
  });

  it("follows drift in either direction", () => {
    expect(anchorOf({ tick: 2_000, earliestNs: 6_010_000n, latestNs: 6_090_000n }, previous).ns).toBe(
      6_010_000n,
    );
    expect(anchorOf({ tick: 2_000, earliestNs: 5_900_000n, latestNs: 5_980_000n }, previous).ns).toBe(
      5_980_000n,
    );
  });
});
