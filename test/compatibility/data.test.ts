import { afterEach, describe, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { Cleanup } from "../support/peer-process.ts";
import { uncorrected } from "./corrected.ts";
import { recordings } from "./releases.ts";
import { openDataDirectory, startForRestore } from "./stored-data.ts";

const TIMEOUT_MS = 300_000;
const isSkipped = skipWithout(capabilities.fakeTime) || skipWithout(capabilities.mounts);

describe.skipIf(isSkipped).each(recordings("data.json"))(
  "two years after $commit",
  ({ commit, recorded }) => {
    const { at, names, found, restored } = recorded;
    const cleanup = new Cleanup();
    afterEach(() => cleanup.run());

    it(
      "its data directory opens whole",
      async () => {
        const player = await openDataDirectory(cleanup, { commit, at, names });
        expect(uncorrected(await player.differences(found))).toEqual([]);
      },
      TIMEOUT_MS,
    );

    if (restored !== undefined) {
      it(
        "its backup restores whole",
        async () => {
          const player = await startForRestore(cleanup, { commit, at, names });
          expect(uncorrected(await player.differences(restored))).toEqual([]);
        },
        TIMEOUT_MS,
      );
    }
  },
);
