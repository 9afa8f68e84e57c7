import { describe, expect, it } from "vitest";
import { circleLayout, nearestSpot } from "./layout.ts";

const cases = [2, 3, 8, 9, 32, 100, 1_000].flatMap((count) => [290, 800].map((width) => [count, width]));

describe("the layout of the graph", () => {
  it.each(cases)("keeps %i nodes inside %i px", (count, available) => {
    const { height, nodeRadius, spots, width } = circleLayout(count, available);
    expect(width).toBeLessThanOrEqual(available);
    expect(spots).toHaveLength(count);
    expect(Math.max(...spots.map(({ x }) => Math.abs(x))) + nodeRadius).toBeLessThan(width / 2);
    expect(Math.max(...spots.map(({ y }) => Math.abs(y))) + nodeRadius).toBeLessThan(height / 2);
  });

  it("labels all of 100 nodes on a desktop, but not on a phone", () => {
    expect(circleLayout(100, 720).labels).toBe("radial");
    expect(circleLayout(100, 290).labels).toBe("few");
  });

  it("finds the node nearest to a tap, and none in the middle", () => {
    const { spots } = circleLayout(100, 290);
    expect(nearestSpot(spots, { x: 120, y: 0 }, 44)).toBe(25);
    expect(nearestSpot(spots, { x: 0, y: 0 }, 44)).toBeUndefined();
  });
});
