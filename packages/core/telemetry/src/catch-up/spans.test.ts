import { describe, expect, it } from "vitest";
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
