import type { Ballot } from "./messages.ts";

export function isHigherBallot(one: Ballot, other: Ballot): boolean {
  return one.round === other.round ? one.proposer > other.proposer : one.round > other.round;
}
