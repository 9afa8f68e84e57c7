import type { NodeId } from "@pi-controller/schema";
import { isHigherBallot } from "../protocol/ballots.ts";
import type { Ballot, Proposal } from "../protocol/messages.ts";
import type { Transport } from "../protocol/transport.ts";
import { majorityOf, type VoterSet } from "../protocol/voter-set.ts";

export interface Election {
  /** Undefined for the first set. */
  readonly current: VoterSet | undefined;
  readonly acceptors: readonly NodeId[];
  /** Never used before. */
  readonly ballot: Ballot;
  readonly proposed: VoterSet;
}

export type ElectionResult = { readonly chosen: VoterSet } | { readonly highestRound: number };

/** One round of single-decree Paxos on the successor of a set. The chosen set may be another proposer's. */
export async function electSuccessor(
  transport: Transport,
  { acceptors, ballot, current: set, proposed }: Election,
): Promise<ElectionResult> {
  const majority = majorityOf(acceptors.length);
  let highestRound = ballot.round;
  const inFavor = <Reply extends { readonly promised: Ballot }>(replies: Iterable<Reply>) =>
    [...replies].filter(({ promised }) => !isHigherBallot(promised, ballot));
  const options = {
    isDecided: (replies: readonly { readonly promised: Ballot }[]) => inFavor(replies).length >= majority,
    onReply: ({ promised }: { readonly promised: Ballot }) => {
      highestRound = Math.max(highestRound, promised.round);
    },
  };
  const nodes = transport.worthAsking(acceptors, majority);

  const prepared = await transport.gather(nodes, { operation: "prepare", set, body: { ballot } }, options);
  const promises = inFavor(prepared.replies.values());
  if (promises.length < majority) return { highestRound };

  const next = latest(promises.flatMap(({ accepted }) => accepted ?? []))?.next ?? proposed;
  const accepted = await transport.gather(
    nodes,
    { operation: "accept", set, body: { ballot, next } },
    options,
  );
  return inFavor(accepted.replies.values()).length >= majority ? { chosen: next } : { highestRound };
}

function latest(proposals: readonly Proposal[]): Proposal | undefined {
  return proposals.toSorted((one, other) => (isHigherBallot(one.ballot, other.ballot) ? -1 : 1))[0];
}
