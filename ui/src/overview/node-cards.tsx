import { StateBadge } from "../components/badges.tsx";
import { Meter } from "../components/measurements.tsx";
import { Ago } from "../components/time.tsx";
import { shortModel, shownName } from "../format/names.ts";
import { nodePath } from "../nodes/paths.ts";
import type { Layout } from "../topology/layout.ts";
import { isAway, type PicturedNode } from "./pictured-node.ts";

/** A card for each node, at its spot in the picture. */
export function NodeCards({
  layout,
  nodes,
}: {
  readonly layout: Layout;
  readonly nodes: readonly PicturedNode[];
}) {
  return (
    <ul>
      {nodes.map((pictured, index) => {
        const { x = 0, y = 0 } = layout.spots[index] ?? {};
        const { id, membership } = pictured.node;
        return (
          <li
            key={id}
            class={`node-card node-card-${membership.state}`}
            style={{ "--x": `${x}px`, "--y": `${y}px` }}
          >
            <CardContent {...pictured} />
          </li>
        );
      })}
    </ul>
  );
}

function CardContent({ gauges, isCoordinating, node, place }: PicturedNode) {
  const isUsual = node.membership.state === "alive" && node.activity === undefined;
  return (
    <>
      <a href={nodePath(node.id)} title={shownName(node)}>
        {shownName(node)}
      </a>
      <small>
        {place === undefined ? shortModel(node.board?.model ?? "") : `${place.role} of ${place.cluster}`}
      </small>
      {isUsual ? (
        <dl>
          {gauges.map(({ name, ratio, text }) => (
            <div key={name}>
              <dt>{name === "Temperature" ? "Temp." : name}</dt>
              <dd>
                <Meter ratio={ratio} /> {text}
              </dd>
            </div>
          ))}
        </dl>
      ) : (
        <StateBadge node={node} />
      )}
      {isAway(node) && node.lastSeen !== null && (
        <small>
          seen <Ago timestamp={node.lastSeen} />
        </small>
      )}
      {isCoordinating && <span class="coordinating">coordinating</span>}
    </>
  );
}
