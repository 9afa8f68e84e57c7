import type { NodeId } from "@pi-controller/schema";
import type { ConnectionGater, Introduction } from "../gating/ports.ts";

type Verdict = "member" | "stranger";

/** The gater and introduction of a peer that knows nobody at first. It examines each peer until the test decides. */
export class ReturningPeer {
  readonly members = new Set<NodeId>();
  readonly revoked = new Set<NodeId>();
  /** The unknown peers that got as far as the introduction. */
  readonly examined: NodeId[] = [];
  /** The number of introduction requests that it has answered. */
  answers = 0;
  readonly #verdict = Promise.withResolvers<Verdict>();

  readonly gater: ConnectionGater = {
    allows: (peer) => this.members.has(peer),
    isUnknown: (peer) => !this.revoked.has(peer),
    observe: () => () => {},
  };

  readonly introduction: Introduction = {
    introduce: async (peer, ask) => {
      if (this.members.has(peer)) return;
      this.examined.push(peer);
      await ask(new Uint8Array());
      if ((await this.#verdict.promise) === "member") this.members.add(peer);
    },
    answer: async () => {
      this.answers++;
      return new Uint8Array();
    },
  };

  /** Decides for all unknown peers that answer. */
  decide(verdict: Verdict): void {
    this.#verdict.resolve(verdict);
  }
}
