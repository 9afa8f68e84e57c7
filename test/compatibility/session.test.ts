// Features: all
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { Cleanup } from "../support/peer-process.ts";
import { uncorrected, withSafeHeater } from "./corrected.ts";
import { recording } from "./releases.ts";
import { Player } from "./session.ts";
import { serveK3s, startPeers } from "./start-peers.ts";

describe("a program written for the API of the latest release", () => {
  const cleanup = new Cleanup();
  let player: Player;
  beforeAll(async () => {
    const flags = await serveK3s(cleanup);
    player = new Player(cleanup, await startPeers(cleanup, [{ flags }, { flags }]));
  });
  afterAll(() => cleanup.run());

  const parts = withSafeHeater(recording("session.json"));
  // Each part continues the previous one.
  it.each(parts)("gets the recorded responses: $about", async ({ about, steps }) => {
    const found = await player.differences(steps);
    expect(uncorrected(found.map((line) => `${about}: ${line}`))).toEqual([]);
  });
});
