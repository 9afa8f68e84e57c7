import { randomBytes } from "node:crypto";
import type { SelfReportSigner } from "@pi-controller/mesh";
import type { NodeId, NodeMachine, SignOfLife, SignOfLifeQuestion } from "@pi-controller/schema";
import { makeQuestion, makeSign } from "./sign-of-life.ts";

/** This run of the peer's process, which no copy of its data can claim to be. */
export class OwnRun {
  readonly id = randomBytes(16).toString("hex");
  readonly node: NodeId;
  readonly #signer: Pick<SelfReportSigner, "sign">;
  readonly #describe: () => Omit<NodeMachine, "run">;

  /** @param describe this machine, for people */
  constructor(
    node: NodeId,
    signer: Pick<SelfReportSigner, "sign">,
    describe: () => Omit<NodeMachine, "run">,
  ) {
    this.node = node;
    this.#signer = signer;
    this.#describe = describe;
  }

  /** For another machine with the same identity. */
  ask(challenge: string): SignOfLifeQuestion {
    return makeQuestion(this.#signer, challenge);
  }

  /** @param challenge 64 hexadecimal digits, from the caller */
  answer(challenge: string): SignOfLife {
    const machine = { run: this.id, ...this.#describe() };
    return makeSign(this.#signer, { node: this.node, challenge, machine });
  }
}
