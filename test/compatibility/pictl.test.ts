// Features: all
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { run } from "../../packages/cli/src/run.ts";
import { Cleanup } from "../support/peer-process.ts";
import { loggedInPictl } from "./pictl.ts";
import { recordings } from "./releases.ts";
import { type SentRequest, startWatchedPeer } from "./watched-peer.ts";

/** The lines that follow a command's output up to 0.2.0, because a list has gained a built-in entry. */
const ADDED_OUTPUT: Readonly<Record<string, string>> = { "get roles --output=name": "automation\n" };

describe.each(recordings("pictl.json"))("a command line written for $commit", ({ recorded }) => {
  let pictl: ReturnType<typeof loggedInPictl>;
  const cleanup = new Cleanup();
  beforeAll(async () => {
    pictl = loggedInPictl(run, await startWatchedPeer(cleanup), cleanup.temporaryDirectory());
  });
  afterAll(() => cleanup.run());

  it.each(recorded.map((command) => [command.run, command] as const))("pictl %s", async (_line, command) => {
    const { exitCode, requests, stdout, stderr } = await pictl(command);
    expect(exitCode, stderr).toBe(command.exitCode);
    if (command.sends !== undefined) expect(requests).toContainEqual(corrected(command.sends));
    if (command.prints !== undefined) expect(stdout).toBe(withAddedOutput(command.run, command.prints));
  });
});

function withAddedOutput(line: string, recorded: string): string {
  const added = ADDED_OUTPUT[line] ?? "";
  return recorded.endsWith(added) ? recorded : recorded + added;
}

/**
 * e8588053 added the fencing token to `pins get`, which takes none, and left it out of a batch, which needs it. Releases up to
 * ca314f6b sent the SPI mode and word size as strings, which peers refuse. Up to 746ced91, a new emergency kit took effect before
 * `pictl` had printed it.
 */
function corrected(request: SentRequest): SentRequest {
  if (request.ask === "POST /api/v1/backup-kit")
    return { ...request, body: { ...(request.body as object), needsConfirmation: true } };
  if (request.ask.startsWith("GET /api/v1/gpio/{lamp}?token=")) return { ask: "GET /api/v1/gpio/{lamp}" };
  // The recorded token was too short to be replaced with its name.
  if (request.ask.endsWith("token=1.1")) return { ask: request.ask.replace(/1\.1$/, "{lamp-token}") };
  if (request.ask === "POST /api/v1/gpio/{lamp}/spi") {
    const { mode, bitsPerWord, ...rest } = request.body as {
      readonly mode?: string;
      readonly bitsPerWord?: string;
    };
    const numbers = {
      ...(mode && { mode: Number(mode) }),
      ...(bitsPerWord && { bitsPerWord: Number(bitsPerWord) }),
    };
    return { ...request, body: { ...rest, ...numbers } };
  }
  if (request.ask !== "POST /api/v1/gpio/batch") return request;
  const { writes } = request.body as { readonly writes: readonly object[] };
  return { ...request, body: { writes: writes.map((write) => ({ token: "{lamp-token}", ...write })) } };
}
