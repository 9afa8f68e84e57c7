import { describe, expect, it, onTestFinished } from "vitest";
import { defaultRetention } from "../event-log.ts";
import { EventStore } from "../event-store.ts";
import { newestOf, type Span, subtract } from "./spans.ts";

const spans: Span[] = [
  ["a", 1, 5],
  ["b", 6, 9],
  ["b", 12, 13],
];

describe("newestOf", () => {
  it("keeps everything, and sets no lower bound, if there is room", () => {
    expect(newestOf(spans, 12)).toEqual({ spans, after: null });
  });

  it("counts only the events that are held", () => {
    expect(newestOf(spans, 7)).toEqual({ spans: [["a", 5, 5], ...spans.slice(1)], after: ["a", 4] });
  });
});

describe("subtract", () => {
  it("leaves what lies before, between and after the held spans", () => {
    expect(subtract([["b", 1, 15]], spans, null)).toEqual([
      ["b", 1, 5],
      ["b", 10, 11],
      ["b", 14, 15],
    ]);
  });

  it("leaves out everything up to the lower bound", () => {
    expect(subtract(spans, [], ["b", 8])).toEqual([
      ["b", 9, 9],
      ["b", 12, 13],
    ]);
  });
});

describe("the gaps of a node that uses numbers again", () => {
  function missedCounts(...received: readonly Span[]): number[] {
    const store = EventStore.open({ path: ":memory:", name: "event log" }, defaultRetention.maxBytes, "log");
    onTestFinished(() => store.close());
    for (const [run, first, last] of received) {
      for (let number = first; number <= last; number++) {
        store.spans.add("node", { run, number, signature: "" }, number);
      }
    }
    return store.spans.gaps(0, Number.MAX_SAFE_INTEGER).map(({ count }) => count);
  }

  it("are none if an old card, with its old time, starts a run between two earlier ones", () => {
    expect(missedCounts(["a", 1, 9], ["c", 10, 12], ["b", 3, 4])).toEqual([]);
  });

  it("include a number that only an earlier run has", () => {
    expect(missedCounts(["a", 1, 2], ["b", 1, 1], ["b", 3, 3])).toEqual([1]);
  });
});
