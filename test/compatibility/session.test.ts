// Features: all
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { capabilities } from "../capabilities.ts";
import { Cleanup } from "../support/peer-process.ts";
import { containsSession } from "./contains.ts";
import { uncorrected } from "./corrected.ts";
import { recordings } from "./releases.ts";
import { Player } from "./session.ts";
import { serveK3s, startPeers } from "./start-peers.ts";

const sessions = recordings("session.json");
const latest = sessions.at(-1)?.recorded ?? [];
/** mixed-mesh.test.ts plays the latest session if it can build that release, and with it every session that the latest one contains. */
const toPlay = sessions.filter(({ recorded }) =>
  recorded === latest ? capabilities.history.missing !== undefined : !containsSession(latest, recorded),
);

describe.each(toPlay)("a program written for the API of $commit", ({ recorded }) => {
  const cleanup = new Cleanup();
  let player: Player;
  beforeAll(async () => {
    const flags = await serveK3s(cleanup);
    player = new Player(cleanup, await startPeers(cleanup, [{ flags }, { flags }]));
  });
  afterAll(() => cleanup.run());

  // Each part continues the previous one.
  it.each(recorded)("gets the recorded responses: $about", async ({ about, steps }) => {
    const found = await player.differences(steps);
    expect(uncorrected(found.map((line) => `${about}: ${line}`))).toEqual([]);
  });
});
