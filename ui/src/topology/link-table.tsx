import type { Link } from "@pi-controller/topology/contract";
import { failuresOf, isFaulty, linkLabels, roundTripOf } from "@pi-controller/topology/contract/link-summary";
import { Icon } from "../components/icon.tsx";
import { ListTable } from "../components/list-table.tsx";
import { formatMilliseconds } from "../format/quantity.ts";
import { linkLooks } from "./model.ts";

interface Properties {
  readonly links: readonly Link[];
  readonly nameOf: (id: string) => string;
}

const MAX_ROWS = 100;

/** The graph as a table, with the faulty links first. */
export function LinkTable({ links, nameOf }: Properties) {
  const rows = links
    .toSorted((one, other) => Number(isFaulty(other)) - Number(isFaulty(one)))
    .slice(0, MAX_ROWS);
  return (
    <div>
      <ListTable
        label="Links"
        rows={rows}
        keyOf={({ from, to }) => `${from} ${to}`}
        empty="No links are known."
        keepsWords
        columns={[
          { label: "From", cell: ({ from }) => nameOf(from) },
          { label: "To", cell: ({ to }) => nameOf(to) },
          { label: "State", cell: (link) => <LinkBadge link={link} /> },
          { label: "Round trip", cell: roundTripText },
          { label: "Problem", cell: (link) => failuresOf(link, nameOf).join("; ") || "none" },
        ]}
      />
      {links.length > rows.length && (
        <p class="muted">
          Showing {rows.length} of {links.length} links. Select a node to see all of its links.
        </p>
      )}
    </div>
  );
}

export function LinkBadge({ link: { state } }: { readonly link: Link }) {
  return (
    <span class={`badge badge-${linkLooks[state]}`}>
      <Icon name={linkLooks[state]} />
      {linkLabels[state]}
    </span>
  );
}

export function roundTripText(link: Link): string {
  const roundTripMs = roundTripOf(link);
  return roundTripMs === null ? "not measured" : formatMilliseconds(roundTripMs);
}
