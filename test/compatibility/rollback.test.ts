// An upgrade that fails reinstalls the previous package, however old that is, and leaves the data directory as it is.
// Features: all
import { afterEach, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { Cleanup } from "../support/peer-process.ts";
import { buildRelease } from "./build-release.ts";
import { firstUpgradableRelease, recordings, releases } from "./releases.ts";
import { startFor } from "./stored-data.ts";

const TIMEOUT_MS = 600_000;
const cleanup = new Cleanup();
afterEach(() => cleanup.run());

/** mixed-mesh.test.ts goes back to the latest release. */
const olderReleases = releases.slice(releases.indexOf(firstUpgradableRelease), -1);
const isSkipped = [capabilities.fakeTime, capabilities.history, capabilities.mounts].some(skipWithout);

it.skipIf(isSkipped).for(olderReleases)(
  "$commit still has all of its data after today's peer has run on it",
  { timeout: TIMEOUT_MS },
  async (release) => {
    const { commit } = release;
    const { program } = await buildRelease(release);
    const { recorded } =
      recordings("data.json").find((each) => each.commit === commit) ?? expect.unreachable();
    const player = await startFor(cleanup, { ...recorded, commit, program, isRolledBack: true }, "found");
    expect(await player.differences(recorded.found)).toEqual([]);
  },
);
