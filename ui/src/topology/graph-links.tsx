import type { Link } from "@pi-controller/topology/contract";
import { isFaulty, linkLabels, roundTripOf } from "@pi-controller/topology/contract/link-summary";
import { useMemo } from "preact/hooks";
import { formatMilliseconds } from "../format/quantity.ts";
import { type Curve, curveBetween, type Layout, pathOf, pointOn } from "./layout.ts";
import { linkLooks, type ShownNode } from "./model.ts";

interface Properties {
  readonly layout: Layout;
  readonly nodes: readonly Pick<ShownNode, "id" | "links">[];
  readonly selected: ShownNode | undefined;
}

interface DrawnLink {
  readonly link: Link;
  readonly curve: Curve;
}

/** In drawing order, so that faults are on top. */
const STATES = ["up", "offline", "connecting", "one-way", "broken"] as const;
/** Up to this many links are all labelled with their round-trip times. */
const MAX_TIMED_LINKS = 10;
/** Beyond this many faults, their marks would hide the lines. */
const MAX_MARKS = 60;

/** The links of the graph. Screen readers get them from the list and the table instead. */
export function GraphLinks({ layout, nodes, selected }: Properties) {
  const all = useMemo(() => drawnLinks(nodes, layout), [nodes, layout]);
  const shown = selected === undefined ? all : all.filter(({ link }) => selected.links.includes(link));
  const hasTimes = layout.labels === "upright" && shown.length <= MAX_TIMED_LINKS;
  const faults = shown.filter(({ link }) => isFaulty(link));
  return (
    <g aria-hidden="true">
      <g class={selected === undefined ? undefined : "dimmed"}>
        <Lines links={all} />
      </g>
      {selected !== undefined && <Lines links={shown} />}
      {faults.length <= MAX_MARKS && faults.map((each) => <FaultMark key={keyOf(each)} {...each} />)}
      {hasTimes && shown.map((each) => <TimeLabel key={keyOf(each)} {...each} nodeCount={nodes.length} />)}
    </g>
  );
}

function drawnLinks(nodes: Properties["nodes"], layout: Layout): DrawnLink[] {
  const spots = new Map(nodes.map(({ id }, index) => [id, layout.spots[index]]));
  return [...new Set(nodes.flatMap(({ links }) => links))].flatMap((link) => {
    const [from, to] = [spots.get(link.from), spots.get(link.to)];
    return from === undefined || to === undefined ? [] : { link, curve: curveBetween(from, to, layout) };
  });
}

function keyOf({ link }: DrawnLink): string {
  return `${link.from} ${link.to}`;
}

/** One path for each state, because 1,000 nodes have 9,000 links. The more there are, the fainter the healthy ones get. */
function Lines({ links }: { readonly links: readonly DrawnLink[] }) {
  const weight = Math.min(1, 4.5 / Math.sqrt(links.length));
  return (
    <g style={{ "--weight": weight.toFixed(2) }}>
      {STATES.map((state) => {
        const paths = links.filter(({ link }) => link.state === state).map(({ curve }) => pathOf(curve));
        return <path key={state} class={`link link-${state}`} d={paths.join("")} />;
      })}
    </g>
  );
}

const MARKS = { broken: "M-3-3 3 3M3-3-3 3", "one-way": "M-4 0H4M.5-3.5 4 0 .5 3.5" } as const;

/** A cross on a broken link, or an arrow in the direction that works. */
function FaultMark({ curve, link }: DrawnLink) {
  const { x, y } = pointOn(curve, 0.5);
  const degrees = (Math.atan2(curve.to.y - curve.from.y, curve.to.x - curve.from.x) * 180) / Math.PI;
  return (
    <g transform={`translate(${x} ${y}) rotate(${link.state === "one-way" ? degrees : 0})`}>
      <Mark state={link.state === "one-way" ? "one-way" : "broken"} />
    </g>
  );
}

function Mark({ state }: { readonly state: keyof typeof MARKS }) {
  return (
    <g class={`graph-mark tone-${linkLooks[state]}`}>
      <rect x={-8} y={-8} width={16} height={16} rx={4} />
      <path d={MARKS[state]} />
    </g>
  );
}

function TimeLabel({ curve, link, nodeCount }: DrawnLink & { readonly nodeCount: number }) {
  const roundTripMs = roundTripOf(link);
  if (link.state !== "up" || roundTripMs === null) return null;
  // The diagonals of a square cross in the middle.
  const { x, y } = pointOn(curve, nodeCount === 4 ? 0.33 : 0.5);
  return (
    <g class="graph-time" transform={`translate(${x} ${y})`}>
      <rect x={-28} y={-10} width={56} height={20} rx={10} />
      <text text-anchor="middle">{formatMilliseconds(roundTripMs)}</text>
    </g>
  );
}

/** Explains the kinds of line that the graph has now. */
export function Legend({ links }: { readonly links: readonly Link[] }) {
  const states = STATES.filter((state) => links.some((link) => link.state === state));
  return (
    <ul class="graph-legend" aria-label="Legend">
      {states.map((state) => (
        <li key={state}>
          <svg width="52" height="18" viewBox="-26 -9 52 18" aria-hidden="true">
            <path class={`link link-${state}`} d="M-24 0H24" />
            {(state === "broken" || state === "one-way") && <Mark state={state} />}
          </svg>
          {linkLabels[state]}
        </li>
      ))}
    </ul>
  );
}
