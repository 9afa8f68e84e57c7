import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { run } from "../../packages/cli/src/run.ts";
import { Cleanup } from "../support/peer-process.ts";
import { loggedInPictl } from "./pictl.ts";
import { recordings } from "./releases.ts";
import { type SentRequest, startWatchedPeer } from "./watched-peer.ts";

describe.each(recordings("pictl.json"))("a command line written for $commit", ({ recorded }) => {
  const cleanup = new Cleanup();
  let pictl: ReturnType<typeof loggedInPictl>;
  beforeAll(async () => {
    pictl = loggedInPictl(run, await startWatchedPeer(cleanup), cleanup.temporaryDirectory());
  });
  afterAll(() => cleanup.run());

  it.each(recorded.map((command) => [command.run, command] as const))("pictl %s", async (_line, command) => {
    const { exitCode, requests, stdout, stderr } = await pictl(command);
    expect(exitCode, stderr).toBe(command.exitCode);
    if (command.sends !== undefined) expect(requests).toContainEqual(corrected(command.sends));
    if (command.prints !== undefined) expect(stdout).toBe(command.prints);
  });
});

/** The release added the fencing token to `pins get`, which takes none, and left it out of a batch, which needs it. */
function corrected(request: SentRequest): SentRequest {
  if (request.ask.startsWith("GET /api/v1/gpio/{lamp}?token=")) return { ask: "GET /api/v1/gpio/{lamp}" };
  if (request.ask !== "POST /api/v1/gpio/batch") return request;
  const { writes } = request.body as { readonly writes: readonly object[] };
  return { ...request, body: { writes: writes.map((write) => ({ token: "{lamp-token}", ...write })) } };
}
