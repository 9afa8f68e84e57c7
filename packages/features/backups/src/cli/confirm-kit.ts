import { type Caller, type Environment, PASSWORD_VARIABLE } from "@pi-controller/cli-kit";
import { MeshError } from "@pi-controller/schema";
import { confirmKit, createKit, KIT_ENDING_LENGTH, type KitCreation } from "../contract/index.ts";

/** A password check can wait long on a busy Pi. */
export const KIT_TIMEOUT_MS = 120_000;

const QUESTION = `Print the kit. Then type the last ${KIT_ENDING_LENGTH} characters of its key from the paper, or nothing to do it later: `;

/** Creates a kit that has no effect until it is confirmed, if the node supports that. @returns the page to print */
export async function createPendingKit(
  client: Caller,
  { needsConfirmation = true, password }: KitCreation,
): Promise<string> {
  const options = { timeoutMs: KIT_TIMEOUT_MS };
  try {
    return await client.call(createKit, { needsConfirmation, password }, options);
  } catch (error) {
    const isOlderNode =
      error instanceof MeshError &&
      error.details.fields?.some(({ field }) => field === "needsConfirmation") === true;
    if (!isOlderNode) throw error;
    return client.call(createKit, { password }, options);
  }
}

/** Confirms a kit that was just written to standard output. A person types the end of its key; for a script, writing it is enough. */
export async function confirmPrintedKit(
  client: Caller,
  { password, text }: { readonly password: string; readonly text: string },
  { env, terminal }: Environment,
): Promise<void> {
  const isPerson = terminal.isInteractive && env[PASSWORD_VARIABLE] === undefined;
  for (;;) {
    const kitKey = isPerson ? (await terminal.ask(QUESTION)).trim() : text;
    if (kitKey === "")
      return terminal.note("The kit is not confirmed yet. To confirm it: pictl backups confirm-kit\n");
    try {
      await client.call(confirmKit, { kitKey, password, pendingOnly: true }, { timeoutMs: KIT_TIMEOUT_MS });
      if (isPerson) terminal.note("The kit is confirmed\n");
      return;
    } catch (error) {
      if (!(error instanceof MeshError)) throw error;
      // On a node of version 0.2.0, the kit is already in effect.
      if (error.code === "NOT_FOUND" || error.code === "UNIMPLEMENTED") return;
      if (!isPerson || error.code !== "INVALID_ARGUMENT") throw error;
      terminal.note(`${error.message}\n`);
    }
  }
}
