import { answerRequest, askPeer, type IncomingRequest } from "@pi-controller/mesh";
import { whileAlive } from "@pi-controller/procedures";
import { abortable, errorMessage, RateLimiter } from "@pi-controller/runtime";
import { MeshError, type NodeId, requireNoWait } from "@pi-controller/schema";
import { type InputOf, type Method, type OutputOf, requests } from "./messages.ts";
import type { SchedulerContext } from "./ports.ts";

export type Handlers = {
  readonly [Name in Method]: (input: InputOf<Name>, from: NodeId) => OutputOf<Name> | Promise<OutputOf<Name>>;
};

/** For each peer. A job takes about five requests. */
const RATE = { perSecond: 500, burst: 2_000, maxSenders: 1_024 };
/** An offer includes acquiring a lock and asking the custodians. */
const TIMEOUT_MS: Readonly<Record<Method, number>> = {
  "jobs.deliver": 3_000,
  "jobs.offer": 8_000,
  "jobs.start": 3_000,
  "jobs.status": 2_000,
  "jobs.claim": 2_000,
  "jobs.report": 3_000,
  "jobs.signed-job": 2_000,
  "jobs.text": 3_000,
};

/** Sends and answers the scheduler's requests. A request to this node is a plain call. */
export class SchedulerRpc {
  readonly #context: Pick<SchedulerContext, "clock" | "membership" | "network">;
  readonly #handlers: () => Handlers;
  readonly #rate = new RateLimiter(RATE);

  constructor(context: Pick<SchedulerContext, "clock" | "membership" | "network">, handlers: () => Handlers) {
    this.#context = context;
    this.#handlers = handlers;
  }

  /** @throws MeshError as `Network.request`, at once if the node is known to be away; the signal's reason */
  async ask<Name extends Method>(
    node: NodeId,
    method: Name,
    input: InputOf<Name>,
    signal?: AbortSignal,
  ): Promise<OutputOf<Name>> {
    const { membership, network } = this.#context;
    if (node === network.self)
      return abortable(Promise.resolve(this.#handlers()[method](input, node)), signal);
    const request = async (whileThere: AbortSignal): Promise<OutputOf<Name>> => {
      whileThere.throwIfAborted();
      return askPeer(network, node, requests[method], input, {
        timeoutMs: TIMEOUT_MS[method],
        signal: whileThere,
      });
    };
    return whileAlive(membership, node, request, signal);
  }

  /** Like `ask`, but a node that does not answer gives undefined. */
  async tryAsk<Name extends Method>(
    node: NodeId,
    method: Name,
    input: InputOf<Name>,
    signal?: AbortSignal,
  ): Promise<OutputOf<Name> | undefined> {
    try {
      return await this.ask(node, method, input, signal);
    } catch {
      signal?.throwIfAborted();
      return undefined;
    }
  }

  /** @throws MeshError RESOURCE_EXHAUSTED, INVALID_ARGUMENT, or the handler's error */
  // oxlint-disable-next-line typescript/no-unnecessary-type-parameters -- it ties the input of a method to its handler
  async answer<Name extends Method>(method: Name, { from, payload }: IncomingRequest): Promise<Uint8Array> {
    requireNoWait(this.#rate.take(from, this.#context.clock.monotonic()), "Too many job requests");
    return answerRequest(requests[method], payload, (input) => this.#handlers()[method](input, from));
  }
}

/** Says why a request to a node failed, in words that can follow its name. */
export function failureOf(error: unknown): string {
  const code = error instanceof MeshError ? error.code : undefined;
  const isSilent = code === "UNAVAILABLE" || code === "DEADLINE_EXCEEDED" || code === "CANCELLED";
  return isSilent ? "not responding" : errorMessage(error).slice(0, 300);
}
