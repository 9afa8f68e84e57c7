import { membershipStateLabels } from "@pi-controller/schema";
import type { ComponentChildren } from "preact";
import { StateBadge } from "../components/badges.tsx";
import { HIGH_RATIO } from "../components/measurements.tsx";
import { shownName } from "../format/names.ts";
import { nodePath } from "../nodes/paths.ts";
import { navigate } from "../route/location.ts";
import { shorten } from "../topology/graph-node.tsx";
import type { Spot } from "../topology/layout.ts";
import type { PictureLayout } from "./picture-layout.ts";
import type { Gauge, PicturedNode } from "./pictured-node.ts";

/** From the inside out. */
const GAUGES: readonly Gauge["name"][] = ["CPU", "Memory", "Temperature"];
const MAX_NOTES = 12;

interface Properties {
  readonly layout: PictureLayout;
  readonly nodes: readonly PicturedNode[];
}

/** A spoke for each node. Screen readers and keyboards get `RingNotes` and the list of nodes instead. */
export function NodeRing({ layout, nodes }: Properties) {
  return (
    <>
      {nodes.map((pictured, index) => {
        const spot = layout.spots[index];
        return spot && <Spoke key={pictured.node.id} layout={layout} pictured={pictured} spot={spot} />;
      })}
    </>
  );
}

interface SpokeProperties extends Pick<Properties, "layout"> {
  readonly pictured: PicturedNode;
  readonly spot: Spot;
}

function Spoke({ layout: { gaugeLength, labels, nodeRadius, width }, pictured, spot }: SpokeProperties) {
  const { gauges, isCoordinating, node, place } = pictured;
  const startOf = (index: number) => nodeRadius + 4 + index * (gaugeLength + 2);
  const bar = { y: -nodeRadius, height: 2 * nodeRadius };
  const end = startOf(GAUGES.length);
  const isLeft = spot.angle > Math.PI;
  return (
    <g
      class={`spoke tone-${node.membership.state}`}
      onClick={() => navigate(nodePath(node.id))}
      transform={`translate(${spot.x} ${spot.y}) rotate(${(spot.angle * 180) / Math.PI - 90})`}
    >
      <title>{describe(pictured)}</title>
      {GAUGES.map((name, index) => {
        const ratio = gauges.find((gauge) => gauge.name === name)?.ratio ?? 0;
        const look = ratio >= HIGH_RATIO ? "gauge-high" : `gauge-${index}`;
        return (
          <g key={name}>
            <rect class="gauge-track" {...bar} x={startOf(index)} width={gaugeLength} />
            <rect class={look} {...bar} x={startOf(index)} width={gaugeLength * ratio} />
          </g>
        );
      })}
      {isCoordinating && <circle class="role-coordinator" r={nodeRadius + 3.5} />}
      <RoleMark role={place?.role} radius={nodeRadius} />
      {labels === "radial" && (
        <text
          text-anchor={isLeft ? "end" : "start"}
          transform={`translate(${end + 2}) rotate(${isLeft ? 180 : 0})`}
        >
          {shorten(shownName(node), width < 620 ? 8 : 11)}
        </text>
      )}
    </g>
  );
}

function RoleMark({ radius, role }: { readonly radius: number; readonly role: string | undefined }) {
  if (role === "server")
    return <rect class="role" x={-radius} y={-radius} width={2 * radius} height={2 * radius} />;
  return <circle class={role === "agent" ? "role" : "role role-none"} r={radius} />;
}

function describe({ gauges, node, place }: PicturedNode): string {
  const role = place === undefined ? [] : [`${place.role} of ${place.cluster}`];
  const facts = [membershipStateLabels[node.membership.state], ...role, ...gauges.map(gaugeText)];
  return `${shownName(node)}: ${facts.join(", ")}`;
}

function gaugeText({ name, text }: Gauge): string {
  return `${name} ${text}`;
}

/** The ring's legend, and the nodes that stand out in it, those that are not up first. */
export function RingNotes({ nodes }: Pick<Properties, "nodes">) {
  const isUp = ({ node }: PicturedNode) => node.membership.state === "alive";
  const highGauges = ({ gauges }: PicturedNode) => gauges.filter(({ ratio }) => ratio >= HIGH_RATIO);
  const noteworthy = [
    ...nodes.filter((each) => !isUp(each)),
    ...nodes.filter((each) => isUp(each) && (each.isCoordinating || highGauges(each).length > 0)),
  ];
  const key = (label: string, mark: ComponentChildren) => (
    <li key={label}>
      <svg class="tone-alive" width="14" height="14" viewBox="-7 -7 14 14" aria-hidden="true">
        {mark}
      </svg>
      {label}
    </li>
  );
  return (
    <>
      <ul class="graph-legend link-drawing" aria-label="Marks and gauges">
        {key("server", <RoleMark role="server" radius={5} />)}
        {key("agent", <RoleMark role="agent" radius={5} />)}
        {key("other node", <RoleMark role={undefined} radius={5} />)}
        {GAUGES.map((name, index) =>
          key(name, <rect class={`gauge-${index}`} x={-7} y={-4} width={14} height={8} />),
        )}
      </ul>
      {noteworthy.length > 0 && (
        <ul class="ring-notes" aria-label="Nodes that stand out">
          {noteworthy.slice(0, MAX_NOTES).map((each) => (
            <li key={each.node.id}>
              <a href={nodePath(each.node.id)}>{shownName(each.node)}</a>{" "}
              {!isUp(each) && <StateBadge node={each.node} />}
              {each.isCoordinating && <span class="coordinating">coordinating</span>}{" "}
              <small>{highGauges(each).map(gaugeText).join(", ")}</small>
            </li>
          ))}
          {noteworthy.length > MAX_NOTES && <li>and {noteworthy.length - MAX_NOTES} more</li>}
        </ul>
      )}
    </>
  );
}
