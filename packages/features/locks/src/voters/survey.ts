import type { NodeId } from "@pi-controller/schema";
import type { VoterState, Voters } from "../contract/index.ts";
import type { ReplyOf } from "../protocol/messages.ts";
import type { Transport } from "../protocol/transport.ts";
import { majorityOf, nodesOf, type Seat, type VoterSet } from "../protocol/voter-set.ts";

export interface VoterStatus {
  readonly node: NodeId;
  readonly state: VoterState;
  readonly recoveryMs: number;
}

/** Queries each voter's status. */
export async function surveyVoters(transport: Transport, set: VoterSet): Promise<readonly VoterStatus[]> {
  const nodes = transport.worthAsking(nodesOf(set.voters), 0);
  const { replies } = await transport.gather(nodes, { operation: "status", set, body: {} });
  return set.voters.map((seat) => {
    const reply = replies.get(seat.node);
    return { node: seat.node, state: stateOf(seat, reply), recoveryMs: reply?.recoveryMs ?? 0 };
  });
}

function stateOf(seat: Seat, reply: ReplyOf<"status"> | undefined): VoterState {
  if (reply === undefined) return "unreachable";
  if (reply.store !== seat.store) return "data lost";
  if (!reply.isSeated) return "joining";
  return reply.recoveryMs > 0 ? "recovering" : "ready";
}

export function isSeated({ state }: VoterStatus): boolean {
  return state === "ready" || state === "recovering";
}

/** @param statuses empty before the first set */
export function describeVoters(
  statuses: readonly VoterStatus[],
  memberCount: number,
): Pick<Voters, "isAvailable" | "summary" | "toleratedFailures"> {
  const majority = majorityOf(statuses.length);
  const seated = statuses.filter(isSeated);
  const waitMs = seated.map(({ recoveryMs }) => recoveryMs).sort((one, other) => one - other)[majority - 1];
  const toleratedFailures = Math.max(seated.length - majority, 0);
  const sentences = [situationText(statuses.length, seated.length, waitMs)];
  if (memberCount < 3)
    sentences.push("With fewer than three nodes there is no failover: one node grants all locks.");
  return { isAvailable: waitMs === 0, toleratedFailures, summary: sentences.join(" ") };
}

function situationText(size: number, seated: number, waitMs: number | undefined): string {
  if (size === 0) return "The voters are chosen when the first lock is used.";
  if (waitMs === undefined) {
    return (
      `Locks are unavailable: ${seated} of ${size} voters are working, but at least ${majorityOf(size)} must be. ` +
      "If the missing voters are permanently lost, run “pictl mesh locks reset-voters” to force a new set."
    );
  }
  if (waitMs > 0)
    return `Grants resume in ${Math.ceil(waitMs / 1_000)} s, when all earlier leases have expired.`;
  const spare = seated - majorityOf(size);
  return spare === 0
    ? "Locks are available, but cannot tolerate a voter failure."
    : `Locks are available, and can tolerate the failure of ${spare} ${spare === 1 ? "voter" : "voters"}.`;
}
