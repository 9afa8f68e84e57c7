// Features: all
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { run } from "../../packages/cli/src/run.ts";
import { Cleanup } from "../support/peer-process.ts";
import { correctedCommand } from "./corrected.ts";
import { loggedInPictl } from "./pictl.ts";
import { recording } from "./releases.ts";
import { startWatchedPeer } from "./watched-peer.ts";

describe("a command line written for the latest release", () => {
  let pictl: ReturnType<typeof loggedInPictl>;
  const cleanup = new Cleanup();
  beforeAll(async () => {
    pictl = loggedInPictl(run, await startWatchedPeer(cleanup), cleanup.temporaryDirectory());
  });
  afterAll(() => cleanup.run());

  it.each(
    recording("pictl.json")
      .map(correctedCommand)
      .map((command) => [command.args.join(" "), command] as const),
  )("pictl %s", async (_line, command) => {
    const { exitCode, requests, stdout, stderr } = await pictl(command);
    expect(exitCode, stderr).toBe(command.exitCode);
    if (command.sends !== undefined) expect(requests).toContainEqual(command.sends);
    if (command.prints !== undefined) expect(stdout).toBe(command.prints);
  });
});
