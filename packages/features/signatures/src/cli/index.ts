import { command, type FeatureCli } from "@pi-controller/cli-kit";
import { listSignatures, removeSignedRecord, type SignatureView } from "../contract/index.ts";
import { countRecords } from "../contract/texts.ts";
import { signatureColumns } from "./columns.ts";
import { deletionText } from "./deletion-text.ts";
import { removalCommands } from "./removals.ts";
import { renewCommand } from "./renew.ts";

export const cli: FeatureCli = {
  nouns: { signatures: "security signatures" },
  hidden: ["security signatures plan-removal"],
  customCommands: { "security signatures renew": renewCommand },
  commands: [
    command(listSignatures, {
      example: "--lapsed",
      rows: ({ items }) => items,
      columns: signatureColumns,
      note: reviewNote,
    }),
    command(removeSignedRecord, { example: "5f1c0a9be27d4436a80c91de", plan: deletionText }),
    ...removalCommands,
  ],
};

function reviewNote({ items }: { readonly items: readonly SignatureView[] }): string | null {
  const { length } = items.filter(({ problem }) => problem !== null);
  return length === 0
    ? null
    : `Up for review: ${countRecords(length)}. To keep yours, run: pictl security signatures renew`;
}
