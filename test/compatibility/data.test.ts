// Features: all
import { afterEach, describe, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { Cleanup } from "../support/peer-process.ts";
import { uncorrected } from "./corrected.ts";
import { recordings } from "./releases.ts";
import { startFor } from "./stored-data.ts";

const CLAIMS = [
  ["the data directory opens two years later, with everything still valid", "found"],
  ["the data directory still has its history, runs and alerts an hour later", "recent"],
  ["the backup restores two years later", "restored"],
] as const;
const isSkipped = skipWithout(capabilities.fakeTime) || skipWithout(capabilities.mounts);

describe.skipIf(isSkipped).each(recordings("data.json"))("data stored by $commit", ({ commit, recorded }) => {
  const cleanup = new Cleanup();
  afterEach(() => cleanup.run());

  it.each(CLAIMS.filter(([, occasion]) => occasion in recorded))("%s", async (_claim, occasion) => {
    const player = await startFor(cleanup, { ...recorded, commit }, occasion);
    expect(uncorrected(await player.differences(recorded[occasion] ?? []))).toEqual([]);
  });
});
