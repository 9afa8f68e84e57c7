import type { CallContext } from "@pi-controller/procedures";
import type { BandwidthResult, BandwidthTest } from "../contract/index.ts";
import type { Components } from "./components.ts";
import { checkPair } from "./probe.ts";
import { acceptTest, releaseTest, runTest } from "./protocol.ts";

const RELEASE_TIMEOUT_MS = 1_000;

/**
 * Has two nodes run a bandwidth test. It runs on the node that the user is connected to, because only that node can vouch for
 * the user to both.
 *
 * @throws MeshError RESOURCE_EXHAUSTED if either node is busy; UNAVAILABLE; as `checkPair`
 */
export async function coordinateTest(
  { calls, logger, membership, newId }: Pick<Components, "calls" | "logger" | "membership" | "newId">,
  test: BandwidthTest,
  call: CallContext,
): Promise<BandwidthResult> {
  const { from, to } = test;
  checkPair(membership, test);
  call.tell?.({ target: `${membership.nameOf(from)} to ${membership.nameOf(to)}` });
  const run = { ...test, id: newId() };
  await calls.call(acceptTest, run, call);
  try {
    return await calls.call(runTest, run, call);
  } finally {
    await calls
      .call(releaseTest, run, { ...call, timeoutMs: RELEASE_TIMEOUT_MS })
      .catch((error: unknown) =>
        logger.debug({ error, to }, "Could not release a bandwidth test; it will expire"),
      );
  }
}
