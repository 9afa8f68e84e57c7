import type { ReplyOf, Snapshot } from "../protocol/messages.ts";
import type { LockTiming } from "../protocol/timing.ts";
import type { Transport } from "../protocol/transport.ts";
import { majorityOf, nodesOf, type VoterSet } from "../protocol/voter-set.ts";
import { mergeSnapshots, salvageSnapshots } from "./merge.ts";

/**
 * Seals the predecessor of a chosen set, and gives its state to the voters that lack it. Any peer may do this at any time,
 * and several at once. If too few nodes answer, it does nothing more.
 */
export async function handOver(transport: Transport, next: VoterSet, timing: LockTiming): Promise<void> {
  const [previous, voters] = [nodesOf(next.previous), nodesOf(next.voters)];
  const { replies } = await transport.gather(
    transport.worthAsking([...new Set([...previous, ...voters])], 1),
    { operation: "seal", set: next, body: { next } },
    // Otherwise wait for all, because a lease survives only if a majority reports it.
    { isDecided: (replies) => replies.some(({ isSuccessor }) => isSuccessor) },
  );
  const snapshot = successorState(next, [...replies.values()], timing);
  if (snapshot === undefined) return;
  // Newcomers first: the others overwrite their sealed state, which a second attempt would need.
  for (const isNewcomer of [true, false]) {
    const nodes = voters.filter((node) => previous.includes(node) !== isNewcomer);
    const body = { next, snapshot };
    await transport.gather(transport.worthAsking(nodes, 0), { operation: "install", set: next, body });
  }
}

function successorState(
  next: VoterSet,
  replies: readonly ReplyOf<"seal">[],
  { maxTtlMs }: LockTiming,
): Snapshot | undefined {
  const copy = replies.find(({ isSuccessor }) => isSuccessor);
  if (copy !== undefined) return copy.snapshot;
  const snapshots = replies.map(({ snapshot }) => snapshot);
  if (next.isForced) return salvageSnapshots(snapshots, maxTtlMs);
  const majority = next.previous.length === 0 ? 0 : majorityOf(next.previous.length);
  return snapshots.length >= majority ? mergeSnapshots(snapshots, majority) : undefined;
}
