import type { MeshContext } from "@pi-controller/feature";
import { askPeer } from "@pi-controller/mesh";
import { unlessLate } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import type { KnownSet } from "./known-set.ts";
import {
  locksMethod,
  type Operation,
  operations,
  type ReplyEnvelope,
  type ReplyOf,
  type RequestEnvelope,
  type RequestOf,
} from "./messages.ts";
import type { SeenProgress } from "./seen-progress.ts";
import type { LockTiming } from "./timing.ts";
import { idOf, type SetId } from "./voter-set.ts";

interface TransportComponents extends Pick<MeshContext, "clock" | "logger" | "membership" | "network"> {
  readonly known: KnownSet;
  readonly seen: SeenProgress;
  /** Answers this peer's requests to itself. */
  readonly answerLocally: (request: RequestEnvelope) => Promise<ReplyEnvelope>;
}

export interface Question<Op extends Operation> {
  readonly operation: Op;
  readonly set: SetId | undefined;
  readonly body: RequestOf<Op>;
}

export interface GatherOptions<Reply> {
  /** Ends the wait for the other replies. */
  readonly isDecided?: (replies: readonly Reply[]) => boolean;
  /** Also called for replies that arrive after the decision. */
  readonly onReply?: (reply: Reply, node: NodeId) => void;
}

export interface Gathered<Reply> {
  readonly replies: ReadonlyMap<NodeId, Reply>;
  /** Whether a node answered that it has no state for the set, or knows a newer one. */
  readonly wasDeclined: boolean;
}

/** Snapshots can be megabytes long. */
const SLOW_OPERATIONS: readonly Operation[] = ["seal", "install"];
const SLOW_FACTOR = 3;

/** Sends operations to other peers and to this one. A node that fails in any way simply gives no reply. */
export class Transport {
  readonly #components: TransportComponents;
  readonly #timing: LockTiming;

  constructor(components: TransportComponents, timing: LockTiming) {
    this.#components = components;
    this.#timing = timing;
  }

  /** Leaves out the nodes that are known to be down, as long as `needed` remain, so that nobody waits for them. */
  worthAsking(nodes: readonly NodeId[], needed: number): readonly NodeId[] {
    const up = nodes.filter((node) => !["dead", "left"].includes(this.#components.membership.stateOf(node)));
    return up.length >= needed ? up : nodes;
  }

  /** Asks all nodes at once, and resolves when the replies decide the matter or all requests have ended. Never rejects. */
  gather<Op extends Operation>(
    nodes: readonly NodeId[],
    question: Question<Op>,
    { isDecided, onReply }: GatherOptions<ReplyOf<Op>> = {},
  ): Promise<Gathered<ReplyOf<Op>>> {
    const { promise, resolve } = Promise.withResolvers<Gathered<ReplyOf<Op>>>();
    const replies = new Map<NodeId, ReplyOf<Op>>();
    let wasDeclined = false;
    const finish = () => resolve({ replies: new Map(replies), wasDeclined });
    const asking = nodes.map(async (node) => {
      const reply = await this.#ask(node, question);
      if (reply === "failed") return;
      if (reply === "declined" || reply === "outdated") {
        wasDeclined = true;
        if (reply === "outdated") finish();
        return;
      }
      replies.set(node, reply);
      onReply?.(reply, node);
      if (isDecided?.([...replies.values()]) === true) finish();
    });
    void Promise.all(asking).then(finish);
    return promise;
  }

  /** Sends an operation whose replies do not matter. */
  notify<Op extends Operation>(nodes: readonly NodeId[], question: Question<Op>): void {
    void this.gather(nodes, question);
  }

  async #ask<Op extends Operation>(
    node: NodeId,
    { body, operation, set }: Question<Op>,
  ): Promise<ReplyOf<Op> | "declined" | "failed" | "outdated"> {
    const { known, logger, seen } = this.#components;
    const timeoutMs = this.#timing.requestTimeoutMs * (SLOW_OPERATIONS.includes(operation) ? SLOW_FACTOR : 1);
    try {
      const request = { operation, set: set && idOf(set), seen: seen.of(node), body };
      const reply = await this.#send(node, request, timeoutMs);
      if (reply.progress !== undefined) seen.remember(node, reply.progress);
      known.learn(reply.newer);
      if (reply.body === undefined) return reply.newer === undefined ? "declined" : "outdated";
      return operations[operation].reply.parse(reply.body) as ReplyOf<Op>;
    } catch (error) {
      logger.debug({ error, node, operation }, "A lock request failed");
      return "failed";
    }
  }

  async #send(node: NodeId, request: RequestEnvelope, timeoutMs: number): Promise<ReplyEnvelope> {
    const { answerLocally, clock, network } = this.#components;
    if (node === network.self) {
      return unlessLate(clock, timeoutMs, answerLocally(request), () =>
        Promise.reject(new MeshError("DEADLINE_EXCEEDED", "This node's disk is not responding")),
      );
    }
    return askPeer(network, node, locksMethod, request, { timeoutMs });
  }
}
