import { randomBytes } from "node:crypto";
import type { SelfReportSigner } from "@pi-controller/mesh";
import type { NodeId, NodeMachine, SignOfLife, SignOfLifeQuestion } from "@pi-controller/schema";
import { makeQuestion, makeSign } from "./sign-of-life.ts";

/** This run of the peer's process, which no copy of its data can claim to be. */
export interface OwnRun {
  readonly id: string;
  readonly node: NodeId;
  /** For another machine with the same identity. */
  ask(challenge: string): SignOfLifeQuestion;
  /** @param challenge 64 hexadecimal digits, from the caller */
  answer(challenge: string): SignOfLife;
}

/** @param describe this machine, for people */
export function ownRun(
  node: NodeId,
  signer: Pick<SelfReportSigner, "sign">,
  describe: () => Omit<NodeMachine, "run">,
): OwnRun {
  const id = randomBytes(16).toString("hex");
  return {
    id,
    node,
    ask: (challenge) => makeQuestion(signer, challenge),
    answer: (challenge) => makeSign(signer, { node, challenge, machine: { run: id, ...describe() } }),
  };
}
