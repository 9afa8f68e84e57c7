import {
  askYesOrNo,
  type Caller,
  type CustomCommand,
  contextFlag,
  exitCodes,
  formatOf,
  outputFlag,
  plainText,
  printAs,
  readArguments,
  type Terminal,
  tableText,
  UsageError,
} from "@pi-controller/cli-kit";
import { listSignatures, type Renewal, renewInBatches, renewSignatures } from "../contract/index.ts";
import { countRecords, RENEWAL_WARNING } from "../contract/texts.ts";
import { signatureColumns } from "./columns.ts";

const flags = {
  unverified: { help: "Also renew records that this node has never found validly signed" },
  yes: { short: "y", help: "Do not ask for confirmation" },
  output: outputFlag,
  context: contextFlag,
} as const;

export const renewCommand: CustomCommand = {
  summary: "Renew the signatures of records, in your own name",
  description:
    "Without ids, it lists every record that is up for review, and asks before it renews them.\n" +
    `It leaves out unverified records, which any node of the mesh could have forged.\n${RENEWAL_WARNING}`,
  usage: "[ID...]",
  flags,
  example: "--yes",
  run(args, { terminal, withMesh }) {
    const { values, words } = readArguments(args, flags, Number.POSITIVE_INFINITY);
    // A mistyped format must be refused before anything is signed.
    formatOf(values.output);
    return withMesh(values.context, async (mesh) => {
      const ids = words.length > 0 ? words : await confirmedIds(mesh, terminal, values);
      if (ids === undefined) return exitCodes.failed;
      const renewal = await renewInBatches(ids, (input, call) => mesh.call(renewSignatures, input, call));
      await printAs(values.output, { data: renewal, text: resultText(renewal) }, terminal);
      for (const { id, reason } of renewal.failed)
        terminal.note(`${plainText(`Could not renew ${id}: ${reason}`)}\n`);
      return renewal.failed.length === 0 ? exitCodes.done : exitCodes.failed;
    });
  },
};

/**
 * Shows the records that are up for review, and asks.
 *
 * @returns undefined if the user declines
 * @throws UsageError if it needs an answer and there is no terminal
 */
async function confirmedIds(
  client: Caller,
  terminal: Terminal,
  { unverified = false, yes = false }: { readonly unverified?: boolean; readonly yes?: boolean },
): Promise<readonly string[] | undefined> {
  const { items } = await client.call(listSignatures, { lapsed: true });
  const chosen = items.filter(({ verified }) => verified || unverified);
  const columns = signatureColumns.filter(({ isWide }) => isWide !== true);
  // Not cut to the terminal's width, because the user vouches for what it says.
  if (chosen.length > 0) terminal.note(`${await tableText(chosen, columns)}\n${RENEWAL_WARNING}\n`);
  if (chosen.length < items.length) {
    terminal.note(
      `Left out: ${countRecords(items.length - chosen.length)} that this node never verified, and any node could have forged.\n` +
        "Review with pictl security signatures list --lapsed. Then name the ids, or add --unverified.\n",
    );
  }
  const ids = chosen.map(({ id }) => id);
  if (ids.length === 0 || yes) return ids;
  if (!terminal.isInteractive)
    throw new UsageError("security signatures renew needs --yes when not run in a terminal");
  return (await askYesOrNo(terminal, `Renew ${countRecords(ids.length)} in your name?`)) ? ids : undefined;
}

function resultText({ failed, renewed }: Renewal): string {
  return renewed.length + failed.length === 0
    ? "Nothing to renew.\n"
    : `Renewed ${countRecords(renewed.length)}.\n`;
}
