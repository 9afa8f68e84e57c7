import { command, type FeatureCli } from "@pi-controller/cli-kit";
import {
  type DeletionView,
  dismissProblem,
  listDeletions,
  listProblems,
  restoreProblem,
} from "../contract/index.ts";
import { conflictCommands } from "./conflicts.ts";
import { problemsText } from "./problems-text.ts";

export { problemsText };

export const cli: FeatureCli = {
  nouns: { conflicts: "mesh conflicts", deletions: "mesh deletions" },
  commands: [
    command(listProblems, {
      text: async ({ items }) => problemsText(items),
      emptyText: "Nothing needs attention",
      rows: ({ items }) => items,
      columns: [
        { title: "Id", of: ({ id }) => id },
        { title: "Severity", of: ({ severity }) => severity },
        { title: "Problem", of: ({ title }) => title },
        { title: "Dismissed by", of: ({ dismissed }) => dismissed?.by ?? null, isOptional: true },
        { title: "Remedy", of: ({ remedy }) => remedy },
      ],
    }),
    command([dismissProblem, restoreProblem], { example: "3f9a1c2e" }),
    ...conflictCommands,
    command(listDeletions, {
      emptyText: "Nothing was deleted",
      rows: ({ items }) => items,
      columns: [
        { title: "Kind", of: ({ kind }) => kind },
        { title: "Name", of: ({ kind, title }) => (title === kind ? null : title) },
        { title: "Undo takes", of: argumentsOf, isOptional: true },
        { title: "Deleted", of: ({ deletedAt }) => deletedAt },
        { title: "By", of: ({ deletedBy }) => deletedBy },
        { title: "Cannot be undone", of: ({ remedy }) => remedy ?? null, isOptional: true },
      ],
    }),
  ],
};

/** Null if `undo` takes the name, or nothing. */
function argumentsOf({ key, title }: DeletionView): string | null {
  const text = Object.values(key).join(" ");
  return text === "" || text === title ? null : text;
}
