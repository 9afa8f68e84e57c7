import type { CallContext } from "@pi-controller/procedures";
import { MeshError, type NodeId } from "@pi-controller/schema";
import type { BandwidthResult, BandwidthTest } from "../contract/index.ts";
import type { Components } from "./components.ts";
import { checkPair } from "./probe.ts";
import { acceptTest, releaseTest, runTest } from "./protocol.ts";

const RELEASE_TIMEOUT_MS = 1_000;

/**
 * Has two nodes run a bandwidth test. It runs on the node that the user is connected to, because only that node can vouch for
 * the user to both.
 *
 * @throws MeshError RESOURCE_EXHAUSTED if either node is busy; UNAVAILABLE; UNIMPLEMENTED for an older peer; as `checkPair`
 */
export async function coordinateTest(
  { calls, logger, membership, newId }: Pick<Components, "calls" | "logger" | "membership" | "newId">,
  test: BandwidthTest,
  call: CallContext,
): Promise<BandwidthResult> {
  const { from, to } = test;
  checkPair(membership, test);
  call.tell?.({ target: `${membership.nameOf(from)} to ${membership.nameOf(to)}` });
  const nameOlderPeer = (node: NodeId) => (error: unknown) => {
    if (!(error instanceof MeshError && error.code === "UNIMPLEMENTED")) throw error;
    const message = `${membership.nameOf(node)} runs an older version without bandwidth tests: upgrade it first`;
    throw new MeshError("UNIMPLEMENTED", message);
  };
  const run = { ...test, id: newId() };
  await calls.call(acceptTest, run, call).catch(nameOlderPeer(to));
  try {
    return await calls.call(runTest, run, call).catch(nameOlderPeer(from));
  } finally {
    await calls
      .call(releaseTest, run, { ...call, timeoutMs: RELEASE_TIMEOUT_MS })
      .catch((error: unknown) =>
        logger.debug({ error, to }, "Could not release a bandwidth test; it will expire"),
      );
  }
}
