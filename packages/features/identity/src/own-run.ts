import type { SelfReportSigner } from "@pi-controller/mesh";
import type { NodeId, NodeMachine, SignOfLife, SignOfLifeQuestion } from "@pi-controller/schema";
import { makeQuestion, makeSign } from "./sign-of-life.ts";

/** This run of the peer's process, which no copy of its data can claim to be. */
export interface OwnRun {
  readonly id: string;
  readonly node: NodeId;
  /** Creates a signed question for another machine with the same identity. */
  ask(challenge: string): SignOfLifeQuestion;
  /**
   * @param challenge 64 hexadecimal digits, from the caller
   * @param run an earlier run of this machine to answer as
   */
  answer(challenge: string, run?: string): SignOfLife;
}

/**
 * @param describe describes this machine to an admin
 * @param id 32 random hexadecimal digits
 */
export function ownRun(
  node: NodeId,
  signer: Pick<SelfReportSigner, "sign">,
  describe: () => Omit<NodeMachine, "run">,
  id: string,
): OwnRun {
  return {
    id,
    node,
    ask: (challenge) => makeQuestion(signer, challenge),
    answer: (challenge, run = id) => makeSign(signer, { node, challenge, machine: { run, ...describe() } }),
  };
}
