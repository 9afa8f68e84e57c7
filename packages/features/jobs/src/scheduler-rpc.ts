import { encodeJson, type IncomingRequest, readPayload } from "@pi-controller/mesh";
import { invalidResponse, whileAlive } from "@pi-controller/procedures";
import { abortable, errorMessage, RateLimiter } from "@pi-controller/runtime";
import { MeshError, type NodeId, requireNoWait } from "@pi-controller/schema";
import type * as z from "zod";
import { type InputOf, type Method, type OutputOf, requests } from "./messages.ts";
import type { SchedulerContext } from "./ports.ts";

export type Handlers = {
  readonly [Name in Method]: (input: InputOf<Name>, from: NodeId) => OutputOf<Name> | Promise<OutputOf<Name>>;
};

const MAX_MESSAGE_BYTES = 512 * 1024;
/** For each peer. A job takes about five requests. */
const RATE = { perSecond: 500, burst: 2_000, maxSenders: 1_024 };
/** An offer includes acquiring a lock and asking the custodians. */
const TIMEOUT_MS: Readonly<Record<Method, number>> = {
  "jobs.deliver": 3_000,
  "jobs.offer": 8_000,
  "jobs.status": 2_000,
  "jobs.report": 3_000,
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
    const request = async (whileThere: AbortSignal): Promise<Uint8Array> => {
      whileThere.throwIfAborted();
      return network.request(node, method, encodeJson(input), {
        timeoutMs: TIMEOUT_MS[method],
        signal: whileThere,
      });
    };
    const answer = await whileAlive(membership, node, request, signal);
    const output = readPayload(requests[method].output as z.ZodType, answer, MAX_MESSAGE_BYTES);
    if (output === undefined) throw invalidResponse(node);
    return output as OutputOf<Name>;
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
  async answer(method: Method, { from, payload }: IncomingRequest): Promise<Uint8Array> {
    requireNoWait(this.#rate.take(from, this.#context.clock.monotonic()), "Too many job requests");
    const input = readPayload(requests[method].input as z.ZodType, payload, MAX_MESSAGE_BYTES);
    if (input === undefined) throw new MeshError("INVALID_ARGUMENT", `Invalid ${method} request`);
    const handler = this.#handlers()[method] as (input: unknown, from: NodeId) => unknown;
    return encodeJson(await handler(input, from));
  }
}

/** Says why a request to a node failed, in words that can follow its name. */
export function failureOf(error: unknown): string {
  const code = error instanceof MeshError ? error.code : undefined;
  if (code === "UNIMPLEMENTED") return "its version does not support jobs";
  const isSilent = code === "UNAVAILABLE" || code === "DEADLINE_EXCEEDED" || code === "CANCELLED";
  return isSilent ? "not responding" : errorMessage(error).slice(0, 300);
}
