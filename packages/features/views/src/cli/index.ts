import { command, type FeatureCli } from "@pi-controller/cli-kit";
import * as contract from "../contract/index.ts";
import { longForm } from "../items.ts";

export const cli: FeatureCli = {
  nouns: { tablets: "views tablets" },
  commands: [
    command(contract.listViews, {
      rows: ({ items }) => items,
      columns: [
        { title: "Name", of: ({ name }) => name },
        { title: "Title", of: ({ displayName }) => displayName, isOptional: true },
        { title: "Users", of: ({ users }) => users?.join(", ") },
        { title: "Items", of: ({ items }) => items.length },
        { title: "Warnings", of: ({ warnings }) => warnings?.join("; "), isOptional: true },
      ],
    }),
    command([contract.getView, contract.setView], {
      rows: ({ items }) => items.map(longForm),
      columns: [
        { title: "Item", of: kindOf },
        { title: "Shows", of: ({ chart, device, heading }) => device ?? heading ?? chart?.join(", ") },
        { title: "Value", of: ({ show }) => show, isOptional: true },
      ],
      note: ({ warnings }) => (warnings === undefined ? null : `Warning: ${warnings.join("; ")}.`),
    }),
    command(contract.getView, { example: "hall" }),
    command(contract.setView, { example: "hall hall-light chart=living,cellar --users guest" }),
    command(contract.deleteView, { example: "hall" }),
    command(contract.listTablets, {
      rows: ({ items }) => items,
      columns: [
        { title: "Name", of: ({ name }) => name },
        { title: "View", of: ({ view }) => view },
        { title: "Paired by", of: ({ pairedBy }) => pairedBy },
        { title: "Problem", of: ({ problem }) => problem, isOptional: true },
      ],
    }),
    command(contract.pairTablet, {
      example: "kitchen hall 7K2M-9QXD",
      problems: ({ name, problem }) =>
        problem === undefined ? [] : [`${name} is paired, but cannot log in. ${problem}`],
    }),
    command(contract.deleteTablet, { example: "kitchen" }),
  ],
};

function kindOf({ chart, heading, range = "day", readOnly }: contract.ItemFields): string {
  if (heading !== undefined) return "heading";
  if (chart !== undefined) return `chart (1 ${range})`;
  return readOnly === true ? "read-only tile" : "tile";
}
