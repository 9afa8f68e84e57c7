import { setTimeout as sleep } from "node:timers/promises";
import type { Terminal } from "@pi-controller/cli-kit";
import type { Client } from "@pi-controller/client";
import { MeshError, type TerminalLoginState } from "@pi-controller/schema";

const EVERY_MS = 2_000;

export interface Login {
  readonly userName: string;
  readonly token: string;
  readonly expiresAt: string;
}

/**
 * Logs in without a password on this terminal: the user enters a code on the node's web page and confirms it.
 * The token's secret is generated here, and is not part of the request.
 *
 * @param pages URLs at which the code can be entered
 * @throws MeshError DEADLINE_EXCEEDED when nobody has approved in time
 */
export async function logInByBrowser(
  client: Pick<Client, "session">,
  request: { readonly name: string; readonly expiresInDays: number },
  pages: readonly string[],
  terminal: Terminal,
): Promise<Login> {
  const { formatApiToken, newSeed, publicKeyOfSeed, toBase64Url } = await import(
    "@pi-controller/trust/api-tokens"
  );
  const seed = newSeed();
  const { code, expiresInMs, id } = await client.session.beginTerminalLogin({
    ...request,
    publicKey: toBase64Url(publicKeyOfSeed(seed)),
  });
  terminal.note(
    `Open ${pages.join("\n  or ")}\nand enter this code there, within five minutes:\n\n  ${code}\n\n`,
  );
  const untilMs = performance.now() + expiresInMs;
  for (;;) {
    const { token } = await stateOf(client, id, untilMs);
    if (token !== null) {
      const { expiresAt, id: tokenId, userName } = token;
      return { userName, expiresAt, token: formatApiToken({ id: tokenId, seed }) };
    }
    await sleep(EVERY_MS);
  }
}

async function stateOf(
  client: Pick<Client, "session">,
  id: string,
  untilMs: number,
): Promise<TerminalLoginState> {
  try {
    return await client.session.terminalLogin(id);
  } catch (error) {
    if (!(error instanceof MeshError)) throw error;
    if (error.code === "NOT_FOUND" || performance.now() > untilMs) {
      throw new MeshError("DEADLINE_EXCEEDED", "The login was not approved in time", { cause: error });
    }
    // The node is briefly unreachable.
    if (error.code === "UNAVAILABLE" || error.code === "DEADLINE_EXCEEDED") return { token: null };
    throw error;
  }
}
