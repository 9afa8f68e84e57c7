// The geometry of the graph, in CSS pixels with the origin at its centre. Nodes sit on a circle, so a node moves only when
// the set of members changes, and no link passes through a node.

export interface Point {
  readonly x: number;
  readonly y: number;
}

export interface Spot extends Point {
  /** Clockwise from the top, in radians. */
  readonly angle: number;
}

export interface Layout {
  readonly width: number;
  readonly height: number;
  readonly nodeRadius: number;
  /** `upright`: beside large nodes. `radial`: like spokes. `few`: there is room only for those that matter. */
  readonly labels: "upright" | "radial" | "few";
  readonly spots: readonly Spot[];
}

const MAX_SIZE = 720;
const MAX_UPRIGHT = 8;
const RADIAL_LABEL_HEIGHT = 12;

/** Places `count` nodes on a circle that fits into `availableWidth`. */
export function circleLayout(count: number, availableWidth: number): Layout {
  const width = Math.min(availableWidth, MAX_SIZE);
  if (count <= MAX_UPRIGHT) {
    const radius = count === 1 ? 0 : Math.min(width / 2 - 48, 120 + 14 * count);
    const spots = spotsOn(radius, count);
    const [top, bottom] = [Math.min(...spots.map(({ y }) => y)), Math.max(...spots.map(({ y }) => y))];
    const centred = spots.map((spot) => ({ ...spot, y: spot.y - (top + bottom) / 2 }));
    return {
      width,
      height: bottom - top + 124,
      nodeRadius: width < 420 ? 17 : 22,
      labels: "upright",
      spots: centred,
    };
  }
  const labelled = width / 2 - labelMargin(width);
  const hasRoom = (2 * Math.PI * labelled) / count >= RADIAL_LABEL_HEIGHT;
  const radius = hasRoom ? labelled : width / 2 - 12;
  const nodeRadius = Math.max(1, Math.min(11, (0.6 * Math.PI * radius) / count));
  return {
    width,
    height: width,
    nodeRadius,
    labels: hasRoom ? "radial" : "few",
    spots: spotsOn(radius, count),
  };
}

/** The room for labels between the circle and the edge. A phone needs most of its width for the circle. */
export function labelMargin(width: number): number {
  return width < 480 ? 72 : 104;
}

/** @param start the angle of the first spot. Two nodes look better side by side */
export function spotsOn(radius: number, count: number, start = count === 2 ? 1.5 * Math.PI : 0): Spot[] {
  return Array.from({ length: count }, (_, index) => {
    const angle = (start + (2 * Math.PI * index) / count) % (2 * Math.PI);
    return { angle, x: radius * Math.sin(angle), y: -radius * Math.cos(angle) };
  });
}

/** A quadratic Bézier curve. */
export interface Curve {
  readonly from: Point;
  readonly control: Point;
  readonly to: Point;
}

/** Straight among few nodes. Among many it bends inwards, which keeps links between close nodes apart from the rim. */
export function curveBetween(from: Spot, to: Spot, { labels }: Pick<Layout, "labels">): Curve {
  const turn = Math.abs(from.angle - to.angle);
  const pull = labels === "upright" ? 0 : 0.55 * Math.sqrt(Math.min(turn, 2 * Math.PI - turn) / Math.PI);
  const control = { x: ((from.x + to.x) / 2) * (1 - pull), y: ((from.y + to.y) / 2) * (1 - pull) };
  return { from, control, to };
}

export function pathOf({ control, from, to }: Curve): string {
  const text = ({ x, y }: Point) => `${x.toFixed(1)} ${y.toFixed(1)}`;
  return `M${text(from)}Q${text(control)} ${text(to)}`;
}

/** @param t from 0 at the start of the curve to 1 at its end */
export function pointOn({ control, from, to }: Curve, t: number): Point {
  const mix = (axis: keyof Point) =>
    (1 - t) ** 2 * from[axis] + 2 * t * (1 - t) * control[axis] + t ** 2 * to[axis];
  return { x: mix("x"), y: mix("y") };
}

/** The index of the nearest spot within `reach` of a point. Fingers are larger than the nodes of a large mesh. */
export function nearestSpot(spots: readonly Point[], point: Point, reach: number): number | undefined {
  const distances = spots.map(({ x, y }) => Math.hypot(x - point.x, y - point.y));
  const nearest = Math.min(...distances);
  return nearest <= reach ? distances.indexOf(nearest) : undefined;
}
