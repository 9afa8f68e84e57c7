import type { KnownNodes, MeshContext } from "@pi-controller/feature";
import type { RequestHandler } from "@pi-controller/mesh";
import { type CallContext, Dispatcher, type Requester } from "@pi-controller/procedures";
import { seededRandom, silentLogger } from "@pi-controller/runtime";
import { sampleNodeId, VirtualClock } from "@pi-controller/runtime/testing";
import { MeshError, type NodeId } from "@pi-controller/schema";

export interface WiredNode extends Pick<MeshContext, "clock" | "logger" | "network" | "nodes" | "now"> {
  readonly id: NodeId;
  readonly calls: Dispatcher;
  /** The procedures that this node has audited for other nodes, each with its outcome. */
  readonly audited: string[];
}

/** Every user has every right. A user's evidence is their name. */
const requesterOf = (userName: string): Requester => ({
  userName,
  userId: userName,
  refusal: () => undefined,
});

/** The context of a call by a user. */
export function callBy(userName: string): CallContext {
  return {
    requester: requesterOf(userName),
    correlationId: "",
    idempotencyKey: undefined,
    timeoutMs: 8_000,
    evidence: async () => userName,
    signIntent: async () => userName,
  };
}

/** Nodes with real dispatchers, whose requests arrive without delay. Tests with real files can then leave the clock alone. */
export class WiredNodes {
  readonly clock = new VirtualClock();
  readonly ids: readonly NodeId[];
  /** Nodes that do not answer, although the others still believe them to be alive. */
  readonly unreachable = new Set<NodeId>();
  /** Nodes that the others do not believe to be alive, although they answer. */
  readonly suspects = new Set<NodeId>();
  /** Every request between nodes, as text. */
  readonly requests: { readonly to: NodeId; readonly text: string }[] = [];
  readonly #handlers = new Map<string, RequestHandler>();

  constructor(count: number) {
    this.ids = Array.from({ length: count }, (_, index) => sampleNodeId(index));
  }

  /** Starts a node's peer, which replaces any earlier one. */
  start(id: NodeId): WiredNode {
    const { clock } = this;
    const network = this.#networkOf(id);
    const nodes: KnownNodes = {
      self: id,
      all: () => this.ids,
      nameOf: (node) => node,
      isAlive: (node) => !this.suspects.has(node),
    };
    const audited: string[] = [];
    const calls = new Dispatcher({
      clock,
      network,
      logger: silentLogger,
      random: seededRandom(1),
      nodes: { ...nodes, stateOf: () => "alive", observe: () => () => {} },
      evidence: { verify: async (userName) => requesterOf(userName) },
      audit: { record: ({ outcome, procedure }) => void audited.push(`${procedure} ${outcome}`) },
    });
    calls.serve();
    return { id, audited, calls, clock, logger: silentLogger, network, nodes, now: () => clock.now() };
  }

  #networkOf(self: NodeId): WiredNode["network"] {
    return {
      self,
      handle: (method, handler) => {
        this.#handlers.set(`${self} ${method}`, handler);
        return () => void this.#handlers.delete(`${self} ${method}`);
      },
      request: async (to, method, payload) => {
        if (this.unreachable.has(to)) throw new MeshError("UNAVAILABLE", "No connection");
        const handler = this.#handlers.get(`${to} ${method}`);
        if (handler === undefined)
          throw new MeshError("UNIMPLEMENTED", `This peer does not answer ${method}`);
        this.requests.push({ to, text: Buffer.from(payload).toString() });
        return handler({ from: self, payload, signal: new AbortController().signal });
      },
    };
  }
}
