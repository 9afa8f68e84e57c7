import type { LinkMap } from "@pi-controller/topology/contract";
import { failuresOf, isFaulty, medianRoundTripOf } from "@pi-controller/topology/contract/link-summary";
import { Button } from "../components/button.tsx";
import { Icon } from "../components/icon.tsx";
import { formatMilliseconds } from "../format/quantity.ts";
import { linkLooks, type ShownNode } from "./model.ts";

interface Properties {
  readonly map: LinkMap;
  readonly nodes: readonly ShownNode[];
  readonly nameOf: (id: string) => string;
  readonly onSelect: (id: string) => void;
}

const MAX_PROBLEMS = 10;

/** The mesh in three figures, and its problems. */
export function Overview({ map, nameOf, nodes, onSelect }: Properties) {
  const { isSparse, links } = map;
  const medianMs = medianRoundTripOf(links);
  const figures = [
    ["Nodes reporting", `${nodes.filter(({ problem }) => problem === null).length} / ${nodes.length}`],
    ["Links up", `${links.filter(({ state }) => state === "up").length} / ${links.length}`],
    ["Median round trip", medianMs === null ? "none" : formatMilliseconds(medianMs)],
  ];
  const nodeButton = (id: string) => <Button text={nameOf(id)} look="inline" onClick={() => onSelect(id)} />;
  const ofLinks = links.filter(isFaulty).map((link) => (
    <li key={`${link.from} ${link.to}`}>
      <Icon name={linkLooks[link.state]} tone={linkLooks[link.state]} />
      <div>
        {link.state === "broken" ? "Broken link between" : "One-way link from"} {nodeButton(link.from)}{" "}
        {link.state === "broken" ? "and" : "to"} {nodeButton(link.to)}
        {failuresOf(link, nameOf).map((text) => (
          <small key={text}>{text}</small>
        ))}
      </div>
    </li>
  ));
  const ofNodes = nodes
    .filter(({ problem }) => problem !== null)
    .map(({ id, look, problem }) => (
      <li key={id}>
        <Icon name={look} tone={look} />
        <div>
          {nodeButton(id)} {problem}
        </div>
      </li>
    ));
  const problems = [...ofLinks, ...ofNodes];
  return (
    <>
      <dl class="topology-figures">
        {figures.map(([name, value]) => (
          <div key={name}>
            <dt>{name}</dt>
            <dd>{value}</dd>
          </div>
        ))}
      </dl>
      {problems.length === 0 ? (
        <p>
          <Icon name="alive" tone="alive" /> No problems found.
        </p>
      ) : (
        <ul class="topology-problems" aria-label="Problems">
          {problems.slice(0, MAX_PROBLEMS)}
        </ul>
      )}
      {problems.length > MAX_PROBLEMS && <p>And {problems.length - MAX_PROBLEMS} more.</p>}
      <p class="muted">
        {isSparse &&
          "A mesh of this size connects each node to only a few others, so a missing line is not a fault. "}
        Select a node to see its links and to test them. In the graph, the arrow keys move between nodes.
      </p>
    </>
  );
}
