import type { MembershipState } from "@pi-controller/schema";
import { isFaulty } from "@pi-controller/topology/contract/link-summary";
import { type Layout, labelMargin, type Spot } from "./layout.ts";
import { countOf, type ShownNode } from "./model.ts";

interface Placed {
  readonly layout: Layout;
  readonly node: ShownNode;
  readonly spot: Spot;
}

/** Drawn in a circle of radius 10, so that a node's condition does not depend on colour. */
const glyphs: Readonly<Record<MembershipState, string>> = {
  alive: "M-4 .3-1.2 3.2 4-3",
  suspect: "M0-4.5V1M0 4.4v.1",
  dead: "M-3.4-3.4 3.4 3.4M3.4-3.4-3.4 3.4",
  left: "M-4 0H4",
  unknown: "M-2.6-2.4a2.6 2.6 0 1 1 3.7 2.4C.3.4 0 .8 0 1.5M0 4.6v.1",
};
/** The smallest radius at which a glyph is legible. A node with a problem is never smaller. */
const GLYPH_RADIUS = 8;
/** With this much room between nodes, in px, their labels need not be rotated. */
const LEVEL_LABEL_SPACING = 90;
/** An average for the labels' font, in px. */
const LETTER_WIDTH = 7.5;

function radiusOf({ layout, node }: Omit<Placed, "spot">): number {
  return node.problem === null ? layout.nodeRadius : Math.max(layout.nodeRadius, GLYPH_RADIUS);
}

interface NodeProperties extends Placed {
  readonly id: string;
  readonly isSelected: boolean;
  readonly isDimmed: boolean;
}

export function GraphNode({ id, isDimmed, isSelected, layout, node, spot }: NodeProperties) {
  const radius = radiusOf({ layout, node });
  const description = describe(node);
  return (
    <g
      id={id}
      class={`graph-node tone-${node.look}${isDimmed ? " dimmed" : ""}`}
      role="option"
      aria-label={description}
      aria-selected={isSelected}
      transform={`translate(${spot.x} ${spot.y})`}
    >
      <title>{description}</title>
      {isSelected && <circle class="graph-selection" r={radius + 4.5} />}
      <circle class={node.problem === null && radius >= GLYPH_RADIUS ? "disc tinted" : "disc"} r={radius} />
      {radius >= GLYPH_RADIUS && (
        <path class="glyph" d={glyphs[node.look]} transform={`scale(${radius / 10})`} />
      )}
    </g>
  );
}

function describe({ links, name, problem }: ShownNode): string {
  if (problem !== null) return `${name} ${problem}`;
  const up = links.filter(({ state }) => state === "up").length;
  const faulty = links.filter(isFaulty).length;
  return `${name}: ${countOf(up, "link")} up${faulty === 0 ? "" : `, ${faulty} faulty`}`;
}

export function NodeLabel({ isStrong, ...placed }: Placed & { readonly isStrong: boolean }) {
  const { anchor, maxLength, transform } = placeLabel(placed);
  return (
    <text class={isStrong ? "graph-label strong" : "graph-label"} text-anchor={anchor} transform={transform}>
      {shorten(placed.node.name, maxLength)}
    </text>
  );
}

function placeLabel({ layout, node, spot }: Placed) {
  const { angle, x, y } = spot;
  const radius = radiusOf({ layout, node });
  if (layout.labels === "upright") {
    const offset = (y < -1 ? -1 : 1) * (radius + 17);
    const room = Math.min(layout.width - 2 * Math.abs(x), 160);
    return {
      anchor: "middle",
      maxLength: Math.floor(room / LETTER_WIDTH),
      transform: `translate(${x} ${y + offset})`,
    } as const;
  }
  const isLeft = angle > Math.PI;
  if (layout.labels === "few") {
    const inward = 1 - (radius + 13) / Math.hypot(x, y);
    const transform = `translate(${x * inward} ${y * inward})`;
    return { anchor: isLeft ? "start" : "end", maxLength: 16, transform } as const;
  }
  const maxLength = Math.floor((labelMargin(layout.width) - 18) / LETTER_WIDTH);
  const ringRadius = Math.hypot(x, y);
  if ((2 * Math.PI * ringRadius) / layout.spots.length >= LEVEL_LABEL_SPACING) {
    const outward = 1 + (radius + 9) / ringRadius;
    const side = isLeft ? "end" : "start";
    const transform = `translate(${x * outward} ${y * outward})`;
    return { anchor: Math.abs(x) < 1 ? "middle" : side, maxLength, transform } as const;
  }
  const degrees = (angle * 180) / Math.PI + (isLeft ? 90 : -90);
  const offset = (isLeft ? -1 : 1) * (Math.max(radius, GLYPH_RADIUS) + 5);
  const transform = `translate(${x} ${y}) rotate(${degrees}) translate(${offset})`;
  return { anchor: isLeft ? "end" : "start", maxLength, transform } as const;
}

/** Cuts out the middle, because the names in a fleet tend to differ at their end. */
export function shorten(name: string, maxLength: number): string {
  const letters = Array.from(name);
  if (letters.length <= maxLength) return name;
  const half = Math.floor((maxLength - 1) / 2);
  return `${letters.slice(0, half).join("")}…${letters.slice(-half).join("")}`;
}
