import { type Caller, command, plainText } from "@pi-controller/cli-kit";
import {
  type ConflictView,
  discardConflict,
  getConflict,
  listConflicts,
  restoreConflict,
} from "../contract/index.ts";

const example = "3f9a1c2e5b7d9041";

export const conflictCommands = [
  command(listConflicts, {
    emptyText: "No edit was lost",
    rows: ({ items }) => items,
    columns: [
      { title: "Id", of: ({ id }) => id },
      { title: "Lost edit", of: ({ lost }) => lost },
      { title: "Differs in", of: ({ differences }) => differences.map(({ field }) => field).join(", ") },
    ],
  }),
  command(getConflict, {
    example,
    text: async (conflict) => `${comparison(conflict)}${adviceOn(conflict)}\n`,
  }),
  command(restoreConflict, { example, plan }),
  command(discardConflict, { example, plan }),
];

async function plan(client: Caller, { id }: { readonly id: string }): Promise<string> {
  return comparison(await client.call(getConflict, { id }));
}

/** Lines instead of a table, which would cut long values short. */
export function comparison({ current, differences, lost, versions }: ConflictView): string {
  const lines = [
    `Lost:      ${lost}${authorOf(versions.lost)}`,
    `In effect: ${current}${authorOf(versions.current)}`,
    ...differences.flatMap((each) => [
      "",
      each.field,
      `  lost:      ${each.lost}`,
      `  in effect: ${each.current}`,
    ]),
  ];
  return `${lines.map(plainText).join("\n")}\n\n`;
}

/** A record of an earlier release may name no author. */
function authorOf({ changedAt, changedBy }: ConflictView["versions"]["lost"]): string {
  return `${changedBy ? `, by ${changedBy}` : ""}${changedAt ? `, at ${changedAt}` : ""}`;
}

function adviceOn({ id, needsPassword, remedy }: ConflictView): string {
  const restore = `To restore it: pictl mesh conflicts restore ${id}${needsPassword ? " --password" : ""}`;
  return `${plainText(remedy ?? restore)}\nTo discard it: pictl mesh conflicts discard ${id}`;
}
