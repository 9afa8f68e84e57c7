import { hash, randomUUID } from "node:crypto";
import {
  INVALID_REQUEST,
  isJSONRPCRequest,
  isJSONRPCResponse,
  type RequestId,
  WebStandardStreamableHTTPServerTransport,
} from "@modelcontextprotocol/server";
import { type Clock, RecentMap } from "@pi-controller/runtime";
import * as z from "zod";
import { clientOfSession, sessionIdOf } from "./client.ts";
import type { AskUser } from "./confirmation.ts";
import { PLAN_LIFETIME_MS } from "./plans.ts";
import type { ServerFactory } from "./server.ts";

interface LegacyRequest {
  readonly request: Request;
  readonly body: unknown;
  /** The caller's credential. */
  readonly owner: string;
  readonly closed: AbortSignal;
}

const CANCELLED = "notifications/cancelled";
const cancellationSchema = z.object({
  method: z.literal(CANCELLED),
  params: z.object({ requestId: z.union([z.string(), z.number()]) }),
});
const MAX_EARLY_CANCELLATIONS = 256;
const NO_REPLY = Symbol("no reply");

/**
 * Serves the revisions up to 2025-11-25 without sessions. The SDK can do that too, but then cannot ask the user anything: the
 * question goes out in one response, and its reply comes in another request.
 */
export class LegacyProtocol {
  readonly #clock: Clock;
  /** Open questions, by owner and id. Each belongs to a running tool call, so `ClientLimits` bounds them. */
  readonly #questions = new Map<string, (reply: unknown) => void>();
  /** The running tool calls, with their keys. */
  readonly #calls = new Map<AbortController, string>();
  /** The keys of calls that were not running when they were cancelled. A cancellation can overtake its call. */
  readonly #cancelledEarly = new RecentMap<string, true>(MAX_EARLY_CANCELLATIONS);

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  async answer({ body, closed, owner, request }: LegacyRequest, serverFor: ServerFactory): Promise<Response> {
    if (Array.isArray(body)) {
      const error = { code: INVALID_REQUEST, message: "Batches are not supported" };
      return Response.json({ jsonrpc: "2.0", id: null, error }, { status: 400 });
    }
    if (isJSONRPCResponse(body)) {
      this.#questions.get(`${owner} ${String(body.id)}`)?.("result" in body ? body.result : undefined);
      return new Response(null, { status: 202 });
    }
    const session = request.headers.get("mcp-session-id");
    const keyOf = (id: RequestId) => hash("sha256", JSON.stringify([owner, session, id]));
    const cancelledId = cancellationSchema.safeParse(body).data?.params.requestId;
    if (cancelledId !== undefined) {
      const key = keyOf(cancelledId);
      // Only within a session are ids never used again.
      if (!this.#cancel(key) && session !== null) this.#cancelledEarly.set(key, true);
      return new Response(null, { status: 202 });
    }
    const client = clientOfSession(session);
    const isCall = isJSONRPCRequest(body) && body.method === "tools/call";
    const ended = isCall ? this.#track(keyOf(body.id), closed) : closed;
    const mayAsk = isCall && client?.canAskUser === true;
    const transport = new WebStandardStreamableHTTPServerTransport({ enableJsonResponse: !mayAsk });
    const askUser: AskUser = async (question, relatedRequestId) => {
      if (ended.aborted) return undefined;
      const id = randomUUID();
      const replied = this.#replyTo(`${owner} ${id}`, ended);
      await transport.send({ jsonrpc: "2.0", id, ...question }, { relatedRequestId });
      const reply = await replied;
      if (reply === NO_REPLY && !closed.aborted) {
        // Takes the question off the user's screen.
        await transport.send(
          { jsonrpc: "2.0", method: CANCELLED, params: { requestId: id } },
          { relatedRequestId },
        );
        // A cancelled call gets no response.
        if (ended.aborted) await transport.close();
      }
      return reply;
    };
    const server = serverFor(client, askUser, ended);
    await server.connect(transport);
    const response = await transport.handleRequest(request, { parsedBody: body });
    const sessionId = sessionIdOf(body);
    if (sessionId !== undefined) response.headers.set("mcp-session-id", sessionId);
    return response;
  }

  /** @returns a signal that aborts when the client cancels the call, or its response is closed */
  #track(key: string, closed: AbortSignal): AbortSignal {
    if (closed.aborted || this.#cancelledEarly.delete(key)) return AbortSignal.abort();
    const call = new AbortController();
    this.#calls.set(call, key);
    closed.addEventListener("abort", () => {
      this.#calls.delete(call);
      call.abort();
    });
    return call.signal;
  }

  /** @returns whether such a call was running */
  #cancel(key: string): boolean {
    const calls = [...this.#calls].filter(([, each]) => each === key);
    for (const [call] of calls) call.abort();
    return calls.length > 0;
  }

  /** @returns NO_REPLY if the call ends, or no reply comes while a plan lasts */
  async #replyTo(key: string, ended: AbortSignal): Promise<unknown> {
    const { promise, resolve } = Promise.withResolvers<unknown>();
    const giveUp = () => resolve(NO_REPLY);
    const timer = this.#clock.setTimer(giveUp, PLAN_LIFETIME_MS);
    ended.addEventListener("abort", giveUp, { once: true });
    this.#questions.set(key, resolve);
    try {
      return await promise;
    } finally {
      timer.cancel();
      this.#questions.delete(key);
    }
  }
}
