import { type Caller, type Environment, PASSWORD_VARIABLE } from "@pi-controller/cli-kit";
import { MeshError } from "@pi-controller/schema";
import { confirmKit, createKit, KIT_ENDING_LENGTH, type KitCreation } from "../contract/index.ts";

/** A password check can wait long on a busy Pi. */
export const KIT_TIMEOUT_MS = 120_000;

const QUESTION = `Print the kit. Then type the last ${KIT_ENDING_LENGTH} characters of its key from the paper, or nothing to do it later: `;

/** Creates a kit that has no effect until it is confirmed. @returns the page to print */
export function createPendingKit(
  client: Caller,
  { needsConfirmation = true, password }: KitCreation,
): Promise<string> {
  return client.call(createKit, { needsConfirmation, password }, { timeoutMs: KIT_TIMEOUT_MS });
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
      if (!isPerson || !(error instanceof MeshError) || error.code !== "INVALID_ARGUMENT") throw error;
      terminal.note(`${error.message}\n`);
    }
  }
}
