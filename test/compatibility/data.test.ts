import { afterAll, describe, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { SettableClock } from "../support/fake-time.ts";
import { Cleanup, PeerProcess } from "../support/peer-process.ts";
import { uncorrected } from "./corrected.ts";
import { recordings, unpackData } from "./releases.ts";
import { Player } from "./session.ts";

/** Its tokens last ten years, its certificates a month. */
const LATER_SECONDS = 700 * 86_400;

describe.skipIf(skipWithout(capabilities.fakeTime))("a released data directory", () => {
  const cleanup = new Cleanup();
  afterAll(() => cleanup.run());

  it.each(recordings("data.json"))(
    "of $commit opens whole, even years later",
    async ({ commit, recorded }) => {
      const { at, names, found } = recorded;
      const sinceSeconds = (Date.now() - Date.parse(at)) / 1_000;
      const clock = new SettableClock(`${cleanup.temporaryDirectory()}/clock`, LATER_SECONDS - sinceSeconds);
      const options = {
        name: "pi-a",
        dataDirectory: unpackData(cleanup, commit),
        flags: ["--no-mdns"],
        env: clock.env,
      };
      const peer = cleanup.peer(await PeerProcess.start(options));
      const player = new Player(cleanup, { peers: [peer], names: new Map(Object.entries(names)) });
      expect(uncorrected(await player.differences(found))).toEqual([]);
    },
  );
});
