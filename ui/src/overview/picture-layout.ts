// The geometry of the overview's picture, in CSS pixels with the origin at its centre.
import { type Layout, type Spot, spotsOn } from "../topology/layout.ts";

/** The stylesheet gives a card the same size. */
export const CARD = { width: 144, height: 128 } as const;
/** From this width, a circle of cards fits. */
const WIDE = 620;
const MAX_RING_SIZE = 680;
const LABEL_HEIGHT = 12;

export interface PictureLayout extends Layout {
  /** The length of a full gauge in a ring. */
  readonly gaugeLength: number;
}

/** A few nodes get a card each (`labels` is `upright`). More become a ring, whose gauges point outwards like spokes. */
export function pictureLayout(count: number, width: number): PictureLayout {
  return count <= (width >= WIDE ? 8 : 3) ? cardLayout(count, width) : ringLayout(count, width);
}

function cardLayout(count: number, width: number): PictureLayout {
  const isWide = width >= WIDE;
  // On a phone, two cards fit side by side only without a link between them.
  const start = isWide ? [0, 0, 0.75, 0, 0.875][count] : [0, 0, 0, 0.25][count];
  const circle = spotsOn(1, count, 2 * Math.PI * (start ?? 0));
  const spanX = Math.min(width - CARD.width, count <= 3 ? 400 : 620);
  const spanY = isWide && count <= 4 ? 200 : count === 2 ? 190 : count === 3 ? 320 : 400;
  const [x, y] = [stretch(circle, "x", spanX), stretch(circle, "y", spanY)];
  const spots = circle.map((spot) => ({ ...spot, x: x(spot), y: y(spot) }));
  const height = CARD.height + 2 * Math.max(...spots.map((spot) => spot.y));
  return { width, height, spots, labels: "upright", nodeRadius: 0, gaugeLength: 0 };
}

/** Spreads the spots over `span`, centred on 0. */
function stretch(spots: readonly Spot[], axis: "x" | "y", span: number): (spot: Spot) => number {
  const values = spots.map((spot) => spot[axis]);
  const [low, high] = [Math.min(...values), Math.max(...values)];
  return (spot) => (high - low < 0.01 ? 0 : ((spot[axis] - low) / (high - low) - 0.5) * span);
}

function ringLayout(count: number, availableWidth: number): PictureLayout {
  const width = Math.min(availableWidth, MAX_RING_SIZE);
  const [gaugeLength, labelWidth] = width >= WIDE ? [18, 72] : [10, 52];
  const outer = width / 2 - labelWidth;
  const hasLabels = (2 * Math.PI * outer) / count >= LABEL_HEIGHT;
  const radius = (hasLabels ? outer : width / 2) - 3 * (gaugeLength + 2) - 14;
  const nodeRadius = Math.min(9, (0.7 * Math.PI * radius) / count);
  const labels = hasLabels ? "radial" : "few";
  return { width, height: width, spots: spotsOn(radius, count), labels, nodeRadius, gaugeLength };
}
