import { type Caller, command, type FeatureCli, plainText } from "@pi-controller/cli-kit";
import { countRecords, listSignatures, removeSignedRecord, type SignatureView } from "../contract/index.ts";
import { signatureColumns } from "./columns.ts";
import { renewCommand } from "./renew.ts";

export const cli: FeatureCli = {
  customCommands: { "signatures renew": renewCommand },
  commands: [
    command(listSignatures, {
      example: "--lapsed",
      rows: ({ items }) => items,
      columns: signatureColumns,
      note: lapsedNote,
    }),
    command(removeSignedRecord, { example: "5f1c0a9be27d4436a80c91de", plan: removalText }),
  ],
};

function lapsedNote({ items }: { readonly items: readonly SignatureView[] }): string | null {
  const { length } = items.filter(({ problem }) => problem !== null);
  return length === 0 ? null : `${countRecords(length)} must be signed again. Run: pictl signatures renew`;
}

/** An id says nothing about what is deleted. */
async function removalText(client: Caller, { id }: { readonly id: string }): Promise<string> {
  const record = (await client.call(listSignatures, {})).items.find((each) => each.id === id);
  return `This deletes: ${plainText(record?.description ?? id)}\n`;
}
