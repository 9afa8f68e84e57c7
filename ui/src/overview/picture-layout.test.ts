import { describe, expect, it } from "vitest";
import { CARD, pictureLayout } from "./picture-layout.ts";

describe.each([254, 302, 619, 620, 660, 1200])("the overview's picture, %i px wide", (width) => {
  const layouts = Array.from({ length: 100 }, (_, index) => pictureLayout(index + 1, width));
  const withCards = layouts.filter(({ labels }) => labels === "upright");

  it("gives each of three nodes a card", () => {
    expect(withCards.map(({ spots }) => spots.length).slice(0, 3)).toEqual([1, 2, 3]);
  });

  it("has no card that covers another", () => {
    for (const { spots } of withCards)
      for (const one of spots) {
        const covered = spots.filter(
          ({ x, y }) => Math.abs(x - one.x) < CARD.width && Math.abs(y - one.y) < CARD.height,
        );
        expect(covered, `${spots.length} nodes`).toEqual([one]);
      }
  });

  it("keeps every card and gauge of up to 100 nodes inside", () => {
    for (const { gaugeLength, height, labels, nodeRadius, spots } of layouts) {
      const spoke = nodeRadius + 3 * gaugeLength;
      const [reachX, reachY] = labels === "upright" ? [CARD.width / 2, CARD.height / 2] : [spoke, spoke];
      for (const { x, y } of spots) {
        expect(Math.abs(x) + reachX).toBeLessThanOrEqual(width / 2 + 0.01);
        expect(Math.abs(y) + reachY).toBeLessThanOrEqual(height / 2 + 0.01);
      }
    }
  });
});
