import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { Cleanup } from "../support/peer-process.ts";
import { uncorrected } from "./corrected.ts";
import { recordings } from "./releases.ts";
import { Player, startPeers } from "./session.ts";

describe.each(recordings("session.json"))("a program written for the API of $commit", ({ recorded }) => {
  const cleanup = new Cleanup();
  let player: Player;
  beforeAll(async () => {
    player = new Player(cleanup, await startPeers(cleanup, { count: 2 }));
  });
  afterAll(() => cleanup.run());

  // One session: each part goes on where the one before has ended.
  it.each(recorded)("is answered as it was: $about", async ({ about, steps }) => {
    const found = await player.differences(steps);
    expect(uncorrected(found.map((line) => `${about}: ${line}`))).toEqual([]);
  });
});
