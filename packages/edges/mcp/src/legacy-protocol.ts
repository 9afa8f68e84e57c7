import { randomUUID } from "node:crypto";
import {
  INVALID_REQUEST,
  isJSONRPCRequest,
  isJSONRPCResponse,
  WebStandardStreamableHTTPServerTransport,
} from "@modelcontextprotocol/server";
import type { Clock } from "@pi-controller/runtime";
import { clientOfSession, sessionIdOf } from "./client.ts";
import { PLAN_LIFETIME_MS } from "./plans.ts";
import type { ServerFactory } from "./server.ts";

interface LegacyRequest {
  readonly request: Request;
  readonly body: unknown;
  /** The caller's credential. */
  readonly owner: string;
  readonly closed: AbortSignal;
}

/**
 * Serves the revisions up to 2025-11-25 without sessions. The SDK can do that too, but then cannot ask the user anything: the
 * question goes out in one response, and its reply comes in another request.
 */
export class LegacyProtocol {
  readonly #clock: Clock;
  /** Open questions, by owner and id. Each belongs to a running tool call, so `ClientLimits` bounds them. */
  readonly #questions = new Map<string, (reply: unknown) => void>();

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
    const client = clientOfSession(request.headers.get("mcp-session-id"));
    const mayAsk = client?.canAskUser === true && isJSONRPCRequest(body) && body.method === "tools/call";
    const transport = new WebStandardStreamableHTTPServerTransport({ enableJsonResponse: !mayAsk });
    const server = serverFor(client, async (question, relatedRequestId) => {
      const id = randomUUID();
      const reply = this.#replyTo(`${owner} ${id}`, closed);
      await transport.send({ jsonrpc: "2.0", id, ...question }, { relatedRequestId });
      return reply;
    });
    await server.connect(transport);
    const response = await transport.handleRequest(request, { parsedBody: body });
    const sessionId = sessionIdOf(body);
    if (sessionId !== undefined) response.headers.set("mcp-session-id", sessionId);
    return response;
  }

  /** @returns undefined if the client disconnects, or no reply comes while a plan lasts */
  async #replyTo(key: string, closed: AbortSignal): Promise<unknown> {
    if (closed.aborted) return undefined;
    const { promise, resolve } = Promise.withResolvers<unknown>();
    const giveUp = () => resolve(undefined);
    const timer = this.#clock.setTimer(giveUp, PLAN_LIFETIME_MS);
    closed.addEventListener("abort", giveUp, { once: true });
    this.#questions.set(key, resolve);
    try {
      return await promise;
    } finally {
      timer.cancel();
      this.#questions.delete(key);
    }
  }
}
