import { type CommandEntry, command, table } from "@pi-controller/cli-kit";
import { membershipStateLabels } from "@pi-controller/schema";
import { getLinks, type Link, type LinkMap, probeLink, testBandwidth } from "../contract/index.ts";
import {
  failuresOf,
  formatBitRate,
  isFaulty,
  linkLabels,
  linksByNode,
  medianRoundTripOf,
  reportTexts,
  roundTripOf,
} from "../contract/link-summary.ts";

/** With more links than this, only the faulty ones are listed. A full mesh of 10 nodes has 45. */
const MAX_LISTED_LINKS = 45;

const milliseconds = (value: number | null | undefined) =>
  typeof value === "number" ? `${value.toFixed(1)} ms` : null;

export const linkCommands: readonly CommandEntry[] = [
  command(getLinks, {
    example: "kitchen",
    positional: ["node"],
    rows: ({ links, nodes }) => {
      const byNode = linksByNode(links);
      return nodes.map((node) => ({ ...node, links: byNode.get(node.id) ?? [] }));
    },
    columns: [
      { title: "Name", of: ({ name }) => name },
      { title: "State", of: ({ state }) => membershipStateLabels[state] },
      { title: "Report", of: ({ report }) => reportTexts[report] },
      { title: "Links up", of: ({ links }) => `${links.filter(isUp).length}/${links.length}` },
      { title: "Median round trip", of: ({ links }) => milliseconds(medianRoundTripOf(links)) },
    ],
    moreTables: [
      table(listedLinks, [
        { title: "From", of: ({ from }) => from },
        { title: "To", of: ({ to }) => to },
        { title: "State", of: ({ state }) => linkLabels[state] },
        { title: "Round trip", of: (link) => milliseconds(roundTripOf(link)) },
        // pictl replaces the ids with names.
        { title: "Problem", of: (link) => failuresOf(link, (id) => id).join("; "), isOptional: true },
      ]),
    ],
    note: linksNote,
  }),
  command(probeLink, {
    example: "kitchen garage",
    rows: (result) => [result],
    columns: [
      { title: "From", of: ({ from }) => from },
      { title: "To", of: ({ to }) => to },
      { title: "State", of: ({ state }) => state },
      { title: "Min", of: ({ roundTrip }) => milliseconds(roundTrip?.minMs) },
      { title: "Median", of: ({ roundTrip }) => milliseconds(roundTrip?.medianMs) },
      { title: "Max", of: ({ roundTrip }) => milliseconds(roundTrip?.maxMs) },
      { title: "Problem", of: ({ reason }) => reason, isOptional: true },
    ],
    problems: ({ state }) => (state === "unreachable" ? ["The first node cannot reach the second"] : []),
  }),
  command(testBandwidth, {
    example: "kitchen garage --duration 1s",
    rows: ({ backward, forward, from, to }) => [
      { from, to, ...forward },
      { from: to, to: from, ...backward },
    ],
    columns: [
      { title: "From", of: ({ from }) => from },
      { title: "To", of: ({ to }) => to },
      { title: "Bandwidth", of: ({ bitsPerSecond }) => formatBitRate(bitsPerSecond) },
      { title: "Transferred", of: ({ bytes }) => `${(bytes / 2 ** 20).toFixed(1)} MiB` },
      { title: "Time", of: ({ durationMs }) => `${(durationMs / 1_000).toFixed(1)} s` },
    ],
    note: ({ roundTripMs }) =>
      `Round trip: ${roundTripMs.toFixed(1)} ms. This is the encrypted mesh connection, which a small Pi's CPU limits.`,
  }),
];

function isUp({ state }: Link): boolean {
  return state === "up";
}

export function listedLinks({ links, nodes }: LinkMap): readonly Link[] {
  return nodes.length === 1 || links.length <= MAX_LISTED_LINKS ? links : links.filter(isFaulty);
}

export function linksNote(map: LinkMap): string | null {
  const omitted = map.links.length - listedLinks(map).length;
  const notes = [
    omitted > 0 && `${omitted} other links are not listed: name a node to see its links, or use -o json.`,
    map.isSparse &&
      "A mesh of this size does not connect every pair: pictl mesh topology probe checks any two nodes.",
  ];
  return notes.filter((note) => note !== false).join(" ") || null;
}
