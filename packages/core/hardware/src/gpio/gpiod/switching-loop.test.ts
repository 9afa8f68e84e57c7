import { describe, expect, it } from "vitest";
import { SwitchingLoop } from "./switching-loop.ts";

const servo = { periodMs: 20, onMs: 1.5, inverted: false };
const at = (index: number) => ({ descriptor: 7, index });

/** A loop whose clock advances from one edge to the next. */
function make() {
  let nowMs = 1_000;
  let errno = 0;
  const edges: [index: number, high: boolean, atMs: number][] = [];
  const failures: [line: number, errno: number][] = [];
  const loop = new SwitchingLoop({
    nowMs: () => nowMs,
    drive: ({ index }, high) => {
      edges.push([index, high, nowMs]);
      return errno;
    },
    onFailure: (...failure) => failures.push(failure),
  });
  const run = (untilMs: number) => {
    for (let next = loop.step(); next <= untilMs; next = loop.step()) nowMs = next;
    nowMs = untilMs;
  };
  return { loop, edges, failures, run, fail: (which: number) => (errno = which) };
}

describe("SwitchingLoop", () => {
  it("drives each edge of each line on time", () => {
    const { loop, edges, run } = make();
    loop.change(17, at(0), servo);
    loop.change(27, at(1), { periodMs: 10, onMs: 2, inverted: true });
    run(1_019);
    expect(edges).toEqual([
      [0, true, 1_000],
      [1, false, 1_000],
      [0, false, 1_001.5],
      [1, true, 1_002],
      [1, false, 1_010],
      [1, true, 1_012],
    ]);
  });

  it("has no deadline while all lines are constant", () => {
    const { loop, edges } = make();
    expect(loop.step()).toBe(Number.POSITIVE_INFINITY);
    loop.change(17, at(0), { ...servo, onMs: 20 });
    expect(loop.step()).toBe(Number.POSITIVE_INFINITY);
    expect(edges).toEqual([[0, true, 1_000]]);
  });

  it("stops driving a halted line, and starts a new period when it is resumed", () => {
    const { loop, edges, run } = make();
    loop.change(17, at(0), servo);
    loop.halt(17);
    run(1_050.25);
    expect(edges).toHaveLength(1);
    loop.change(17, at(0), servo);
    run(1_060);
    expect(edges.slice(1)).toEqual([
      [0, true, 1_050.25],
      [0, false, 1_051.75],
    ]);
  });

  it("reports a failing line once, and keeps driving it", () => {
    const { loop, edges, failures, run, fail } = make();
    loop.change(17, at(0), servo);
    fail(19);
    run(1_100);
    expect(failures).toEqual([[17, 19]]);
    fail(0);
    run(1_200);
    fail(19);
    expect(loop.change(17, at(0), servo)).toBe(19);
    run(1_300);
    // The caller of `change` has already been given the error.
    expect(failures).toHaveLength(1);
    expect(edges.length).toBeGreaterThan(25);
  });
});
