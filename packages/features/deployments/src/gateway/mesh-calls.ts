import {
  ConcurrencyLimiter,
  type IncomingRequest,
  InvalidResponseError,
  isNotConnected,
} from "@pi-controller/mesh";
import { demand, forwardedError, whileAlive } from "@pi-controller/procedures";
import type { RelayContext, RelayResponse } from "@pi-controller/procedures/relay";
import { RateLimiter } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import type { DeploymentsComponents } from "../ports.ts";
import { type Call, NotDelivered, PodRequester } from "./call.ts";
import { callHeadSchema, decodeMessage, encodeMessage, responseHeadSchema } from "./call-message.ts";
import { CALL_METHOD, RIGHTS } from "./names.ts";

export interface MeshCallsComponents extends Pick<DeploymentsComponents, "clock" | "membership"> {
  readonly evidence: Pick<DeploymentsComponents["evidence"], "verify">;
  readonly network: Pick<DeploymentsComponents["network"], "request">;
}

/** A connection carries 256 requests at a time. Slow functions must leave room for membership and other calls. */
const IN_FLIGHT = { perSender: 96, inAll: 256 };
/** Total size limit for other nodes' requests, which stay in memory until they are answered. */
const MAX_RECEIVED_BYTES = 64 * 1024 * 1024;
const RATE = { perSecond: 4_000, burst: 8_000, maxSenders: 1_024 };

/** Carries calls between nodes. The receiving node verifies the caller and their rights again. */
export class MeshCalls {
  readonly #components: MeshCallsComponents;
  readonly #sending = new ConcurrencyLimiter({ ...IN_FLIGHT, refusal: overloaded });
  readonly #receiving = new ConcurrencyLimiter({ ...IN_FLIGHT, refusal: overloaded });
  readonly #rate = new RateLimiter(RATE);
  #receivedBytes = 0;

  constructor(components: MeshCallsComponents) {
    this.#components = components;
  }

  /** @throws NotDelivered; any other MeshError if the call may have run */
  async send(node: NodeId, call: Call, evidence: RelayContext["evidence"]): Promise<RelayResponse> {
    const { clock, membership, network } = this.#components;
    const { correlationId, requester, target } = call;
    const { body, ...request } = call.request;
    const caller =
      requester instanceof PodRequester ? { pod: requester.pod } : { evidence: await evidence(node) };
    const timeoutMs = Math.max(0, Math.floor(call.deadlineMs - clock.monotonic()));
    const payload = encodeMessage({ target, caller, correlationId, timeoutMs, ...request }, body);
    const ask = (signal: AbortSignal): Promise<Uint8Array> =>
      network.request(node, CALL_METHOD, payload, { timeoutMs, signal });
    const answer = await this.#sending
      .run(node, () => whileAlive(membership, node, ask, call.signal))
      .catch((error: unknown) => {
        if (isNotConnected(error, node))
          throw new NotDelivered(`Could not connect to ${membership.nameOf(node)}`, error);
        if (error instanceof MeshError && error.code === "UNIMPLEMENTED") {
          throw new NotDelivered(`${membership.nameOf(node)} is restarting`, error);
        }
        throw call.signal.aborted ? error : forwardedError(error, membership.nameOf(node));
      });
    const response = decodeMessage(responseHeadSchema, answer);
    if (response === undefined) throw new InvalidResponseError(node);
    if ("notDelivered" in response.head) throw new NotDelivered(response.head.notDelivered);
    return { ...response.head, body: response.body };
  }

  /** Answers another node's request. @throws MeshError */
  async receive(
    incoming: IncomingRequest,
    deliver: (call: Call) => Promise<RelayResponse>,
  ): Promise<Uint8Array> {
    const bytes = incoming.payload.byteLength;
    this.#receivedBytes += bytes;
    try {
      if (this.#receivedBytes > MAX_RECEIVED_BYTES) throw overloaded();
      if (this.#rate.take(incoming.from, this.#components.clock.monotonic()) > 0) throw overloaded();
      const { body, headers, status } = await this.#receiving.run(incoming.from, async () =>
        deliver(await this.#verified(incoming)),
      );
      return encodeMessage({ status, headers }, body);
    } catch (error) {
      if (error instanceof NotDelivered) return encodeMessage({ notDelivered: error.message });
      throw error;
    } finally {
      this.#receivedBytes -= bytes;
    }
  }

  async #verified(incoming: IncomingRequest): Promise<Call> {
    const { clock, evidence } = this.#components;
    const message = decodeMessage(callHeadSchema, incoming.payload);
    if (message === undefined) throw new MeshError("INVALID_ARGUMENT", "The forwarded call is not valid");
    const { caller, correlationId, target, timeoutMs, ...request } = message.head;
    const deadlineMs = clock.monotonic() + timeoutMs;
    const requester =
      "pod" in caller
        ? new PodRequester(caller.pod, incoming.from)
        : await evidence.verify(caller.evidence, incoming.from);
    demand(requester, { ...RIGHTS[target.action], name: target.class });
    const { signal } = incoming;
    return {
      target,
      request: { ...request, body: message.body },
      requester,
      correlationId,
      deadlineMs,
      signal,
    };
  }
}

function overloaded(): NotDelivered {
  return new NotDelivered("Too many calls are in progress between two nodes");
}
