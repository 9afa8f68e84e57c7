import { describe, expect, it } from "vitest";
import { outageOf, reactionTo } from "./outage.ts";

describe("outageOf", () => {
  it("sees no outage while the node answers", () => {
    expect(outageOf({ principal: {} }, false)).toBeNull();
  });

  it("tells apart a node that never answered, one that stopped, and one that was replaced", () => {
    expect(outageOf(null, false)).toBe("opening");
    expect(outageOf({ principal: {} }, true)).toBe("lost");
    expect(outageOf({ principal: null }, false)).toBe("taken-over");
  });
});

describe("reactionTo", () => {
  it("sits out a short interruption", () => {
    expect([3000, 5000].map((forMs) => reactionTo("lost", forMs))).toEqual(["wait", "fail-over"]);
  });

  it("shows the old values before it tries other nodes when the page opens", () => {
    expect([0, 2000].map((forMs) => reactionTo("opening", forMs))).toEqual(["show-old", "fail-over"]);
  });
});
