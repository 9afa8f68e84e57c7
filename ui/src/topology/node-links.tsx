import { failuresOf, isFaulty, roundTripOf } from "@pi-controller/topology/contract/link-summary";
import { Icon } from "../components/icon.tsx";
import { nodePath } from "../nodes/paths.ts";
import { LinkBadge, roundTripText } from "./link-table.tsx";
import { LinkTest } from "./link-test.tsx";
import { byName, otherEnd, type ShownNode } from "./model.ts";

interface Properties {
  readonly node: ShownNode;
  /** The ids and names of all nodes. */
  readonly choices: readonly (readonly [string, string])[];
  readonly nameOf: (id: string) => string;
}

/** The selected node: its links with their round-trip times, and the tests that can start from it. */
export function NodeLinks({ choices, nameOf, node }: Properties) {
  const rows = node.links
    .map((link) => ({ link, id: otherEnd(link, node.id), name: nameOf(otherEnd(link, node.id)) }))
    .sort((one, other) => Number(isFaulty(other.link)) - Number(isFaulty(one.link)) || byName(one, other));
  const slowestMs = Math.max(1, ...node.links.map((link) => roundTripOf(link) ?? 0));
  const targets = choices.filter(([id]) => id !== node.id);
  return (
    <>
      <h3>
        <Icon name={node.look} tone={node.look} /> <a href={nodePath(node.id)}>{node.name}</a> {node.problem}
      </h3>
      <ul class="topology-links" aria-label={`Links of ${node.name}`}>
        {rows.map(({ id, link, name }) => (
          <li key={id}>
            <span>{name}</span>
            {link.state === "up" ? (
              <>
                <span class="topology-bar" style={{ "--share": (roundTripOf(link) ?? 0) / slowestMs }} />
                <span>{roundTripText(link)}</span>
              </>
            ) : (
              <LinkBadge link={link} />
            )}
            {isFaulty(link) && failuresOf(link, nameOf).map((text) => <small key={text}>{text}</small>)}
          </li>
        ))}
      </ul>
      {(node.look === "alive" || node.look === "suspect") && (
        <LinkTest from={node.id} targets={targets} suggested={rows[0]?.id} nameOf={nameOf} />
      )}
    </>
  );
}
