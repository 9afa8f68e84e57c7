import {
  answerRequest,
  askPeer,
  type IncomingRequest,
  type Network,
  type PeerInput,
  type PeerOutput,
  peerMethod,
} from "@pi-controller/mesh";
import { type Clock, RecentMap } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import {
  envelopeSchema,
  keyOf,
  type StatementOf,
  type Trust,
  tokenIdSchema,
  userIdSchema,
} from "@pi-controller/trust";
import * as z from "zod";
import { CLAIM_METHOD } from "./state.ts";

const codeSchema = z.object({
  user: userIdSchema,
  factor: tokenIdSchema,
  /** A TOTP time step, or the hash of a recovery code. */
  value: z.union([z.int(), z.string().max(32)]),
});
/** Identifies a code without revealing it. */
export type CodeId = z.infer<typeof codeSchema>;

const MAX_USES = 16;
const claimMethod = peerMethod({
  name: CLAIM_METHOD,
  input: z.object({ code: codeSchema, use: envelopeSchema }),
  output: z.object({ uses: z.array(envelopeSchema).max(MAX_USES), withdrawn: z.boolean() }),
  maxRequestBytes: 8_192,
  maxResponseBytes: 64 * 1024,
});
type Request = PeerInput<typeof claimMethod>;
type Answer = PeerOutput<typeof claimMethod>;

const REQUEST = { timeoutMs: 3_000 };
/** No further member is asked after this long, because a user is waiting. */
const ROUND_MS = 5_000;
const MEMBERS_AT_A_TIME = 16;
const MAX_WITHDRAWN = 256;

export interface CodeClaimsComponents {
  readonly trust: Pick<Trust, "view" | "merge" | "envelopes">;
  readonly network: Pick<Network, "request" | "self" | "status">;
  readonly clock: Pick<Clock, "monotonic">;
  /** Whether a member is believed to be down, so that waiting for it is pointless. */
  readonly isDown: (node: NodeId) => boolean;
}

/**
 * Makes sure that connected nodes accept a code only once. It needs no majority, so that a cut-off node still lets people in.
 *
 * A node records its use of a code first, and then asks all others for theirs. So of two concurrent claims, at least one sees
 * the other. If both do, the node with the higher id withdraws its claim and says so, and the other one accepts the code.
 */
export class CodeClaims {
  readonly #components: CodeClaimsComponents;
  readonly #pending = new Set<string>();
  /** Codes that this node has recorded as used, but will never accept. */
  readonly #withdrawn = new RecentMap<string, true>(MAX_WITHDRAWN);

  constructor(components: CodeClaimsComponents) {
    this.#components = components;
  }

  /**
   * @param record publishes this node's `code-use` statement with the code in it
   * @returns whether this node may accept the code
   * @throws whatever `record` throws
   */
  async claim(code: CodeId, record: () => Promise<void>): Promise<boolean> {
    const { network, trust } = this.#components;
    const key = textOf(code);
    if (this.#pending.has(key) || this.#usesOf(code).length > 0) return false;
    this.#pending.add(key);
    try {
      await record();
      const [use] = trust.envelopes(
        this.#usesOf(code)
          .filter(({ node }) => node === network.self)
          .map(keyOf),
      );
      if (use === undefined) throw new MeshError("UNAVAILABLE", "Could not record the use of the code");
      const answers = await this.#askAll({ code, use });
      await trust.merge([...answers.values()].flatMap(({ uses }) => uses));
      const isTaken = this.#usesOf(code).some(
        ({ node }) => node !== network.self && answers.get(node)?.withdrawn !== true,
      );
      if (isTaken) this.#withdrawn.set(key, true);
      return !this.#withdrawn.has(key);
    } finally {
      this.#pending.delete(key);
    }
  }

  /** Handles another node's request. @throws MeshError INVALID_ARGUMENT if it is malformed */
  answer({ from, payload }: Pick<IncomingRequest, "from" | "payload">): Promise<Uint8Array> {
    const { network, trust } = this.#components;
    return answerRequest(claimMethod, payload, async (claim) => {
      await trust.merge([claim.use]);
      const key = textOf(claim.code);
      const uses = this.#usesOf(claim.code);
      // The user has signed a real claim, so a stolen node cannot make this one withdraw.
      const isSigned = uses.some(({ node }) => node === from);
      if (isSigned && from < network.self && this.#pending.has(key)) this.#withdrawn.set(key, true);
      const others = uses.filter(({ node }) => node !== from).slice(0, MAX_USES);
      return { uses: [...trust.envelopes(others.map(keyOf))], withdrawn: this.#withdrawn.has(key) };
    });
  }

  /** The statements by which a code is used up. A time step uses up the earlier ones too. */
  #usesOf({ factor, user, value }: CodeId): readonly StatementOf<"code-use">[] {
    return (this.#components.trust.view.codeUses.get(user) ?? []).filter(
      (use) =>
        use.factor === factor &&
        (typeof value === "number" ? use.step >= value : use.recoveryCodes.includes(value)),
    );
  }

  async #askAll(request: Request): Promise<Map<NodeId, Answer>> {
    const { clock, isDown, network, trust } = this.#components;
    const others = [...trust.view.members.keys()].filter((node) => node !== network.self);
    const connected = new Set(network.status().connections.map(({ peer }) => peer));
    const waiting = [
      ...others.filter((node) => connected.has(node)),
      ...others.filter((node) => !connected.has(node) && !isDown(node)),
    ];
    const answers = new Map<NodeId, Answer>();
    const endMs = clock.monotonic() + ROUND_MS;
    const work = async (): Promise<void> => {
      for (
        let node = waiting.shift();
        node !== undefined && clock.monotonic() < endMs;
        node = waiting.shift()
      ) {
        try {
          answers.set(node, await askPeer(network, node, claimMethod, request, REQUEST));
        } catch (error) {
          if (!(error instanceof MeshError)) throw error;
        }
      }
    };
    await Promise.all(Array.from({ length: MEMBERS_AT_A_TIME }, work));
    return answers;
  }
}

function textOf({ factor, user, value }: CodeId): string {
  return `${user} ${factor} ${value}`;
}
