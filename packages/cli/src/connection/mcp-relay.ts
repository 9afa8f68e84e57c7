// Relays MCP's stdio transport to a node's /mcp. The tools exist only there, so pictl needs neither them nor the SDK.
import { createInterface } from "node:readline";
import { Readable } from "node:stream";
import type { ReadableStream } from "node:stream/web";
import { plainText, type Terminal } from "@pi-controller/cli-kit";
import { type ClientFetch, errorOfAnswer } from "@pi-controller/client";
import type { Failover } from "@pi-controller/client/failover-parts";
import { MeshError, parseJson } from "@pi-controller/schema";
import * as z from "zod";
import { addAdvice, isConnectionError } from "./advice.ts";
import type { Connection } from "./contexts.ts";
import { failoverOf } from "./failover.ts";
import { transportOf } from "./transport.ts";

export interface RelayOptions {
  /** One JSON-RPC message per line. */
  readonly input: NodeJS.ReadableStream;
  readonly terminal: Pick<Terminal, "note" | "print">;
  readonly isReadOnly: boolean;
}

const PARSE_ERROR = -32_700;
const INTERNAL_ERROR = -32_603;
const CANCELLED = "notifications/cancelled";
/** How long requests may still take after the input has ended. A script that pipes them in wants their answers. */
const SHUTDOWN_GRACE_MS = 5_000;
const VERSION_KEY = "io.modelcontextprotocol/protocolVersion";

const idSchema = z.union([z.string(), z.number()]);
/** The node reports what is wrong with any other value. */
const headerValueSchema = z
  .string()
  .regex(/^[!-~]{1,200}$/)
  .optional()
  .catch(undefined);
/** The fields that the relay reads. The line itself is sent on unchanged. */
const messageSchema = z.object({
  jsonrpc: z.literal("2.0"),
  id: idSchema.nullish(),
  method: headerValueSchema,
  params: z
    .object({
      name: headerValueSchema,
      requestId: idSchema.optional(),
      _meta: z.object({ [VERSION_KEY]: headerValueSchema }).optional(),
    })
    .optional()
    .catch(undefined),
});
type Message = z.output<typeof messageSchema>;
type Id = z.output<typeof idSchema>;
type NodeResponse = Awaited<ReturnType<ClientFetch>>;

/** Relays messages until the input ends. Pending requests then get a few seconds, unless they wait for the user. */
export async function relayMcp(connection: Connection, options: RelayOptions): Promise<void> {
  const relay = new Relay(connection, options);
  const pending = new Set<Promise<void>>();
  for await (const line of linesOf(options.input)) {
    if (line.trim() === "") continue;
    const relayed: Promise<void> = relay.relay(line).finally(() => pending.delete(relayed));
    pending.add(relayed);
  }
  relay.onInputEnded();
  const deadline = setTimeout(() => relay.cancelAll(), SHUTDOWN_GRACE_MS);
  await Promise.all(pending);
  clearTimeout(deadline);
}

class Relay {
  readonly #connection: Connection;
  readonly #terminal: RelayOptions["terminal"];
  readonly #url: URL;
  readonly #fetch: ClientFetch;
  /** Plans exist only on the node that made them, so the relay stays there until that node goes down. */
  readonly #failover: Failover;
  readonly #requests = new Map<Id, AbortController>();
  /** The node's open questions to the user, each with the request that waits for the reply. */
  readonly #questions = new Map<Id, Id>();
  readonly #stopped = new AbortController();
  #hasInput = true;
  #sessionId: string | null = null;

  constructor(connection: Connection, { isReadOnly, terminal }: RelayOptions) {
    const [baseUrl = ""] = connection.urls;
    this.#connection = connection;
    this.#terminal = terminal;
    this.#url = new URL(`${baseUrl.replace(/\/$/, "")}/mcp?readOnly=${isReadOnly}`);
    const { failover, trust } = failoverOf(connection);
    this.#fetch = transportOf(trust, connection.socketPath, true).fetch;
    this.#failover = failover;
  }

  /** Cancels the requests that wait for a reply, which can no longer come. */
  onInputEnded(): void {
    this.#hasInput = false;
    for (const request of this.#questions.values()) this.#requests.get(request)?.abort();
  }

  cancelAll(): void {
    this.#stopped.abort();
  }

  /** Sends one message, and prints what comes back. A failure becomes the request's error. */
  async relay(line: string): Promise<void> {
    const message = messageSchema.safeParse(parseJson(line)).data;
    if (message === undefined)
      return this.#printError(null, PARSE_ERROR, "Expected one JSON-RPC message per line");
    // Over HTTP, a request is cancelled by disconnecting.
    if (message.method === CANCELLED) return this.#requests.get(message.params?.requestId ?? "")?.abort();
    const id = message.method === undefined ? undefined : (message.id ?? undefined);
    if (message.method === undefined) this.#questions.delete(message.id ?? "");
    const request = new AbortController();
    const cancelled = AbortSignal.any([request.signal, this.#stopped.signal]);
    if (id !== undefined) this.#requests.set(id, request);
    try {
      await this.#failover.run(
        async (signal) => this.#printResponse(await this.#post(line, message, signal), id),
        { signal: cancelled, isRepeatable: false, endsWithNode: true },
      );
    } catch (error) {
      if (cancelled.aborted) return;
      const text = this.#explain(error);
      if (id === undefined) this.#terminal.note(`${plainText(text)}\n`);
      else this.#printError(id, INTERNAL_ERROR, text);
    } finally {
      if (id !== undefined) this.#forget(id);
    }
  }

  /** Withdraws the request's open questions, since the node can no longer do so. */
  #forget(id: Id): void {
    this.#requests.delete(id);
    for (const [requestId, request] of this.#questions) {
      if (request !== id) continue;
      this.#questions.delete(requestId);
      this.#terminal.print(
        `${JSON.stringify({ jsonrpc: "2.0", method: CANCELLED, params: { requestId } })}\n`,
      );
    }
  }

  /** Prints a message from the stream that answers a request. */
  #printStreamed(line: string, request: Id | undefined): void {
    const { id, method, params } = messageSchema.safeParse(parseJson(line)).data ?? {};
    if (method === CANCELLED) this.#questions.delete(params?.requestId ?? "");
    else if (method !== undefined && id !== undefined && id !== null && request !== undefined) {
      if (!this.#hasInput) return this.#requests.get(request)?.abort();
      this.#questions.set(id, request);
    }
    this.#terminal.print(`${line}\n`);
  }

  #post(body: string, { method, params }: Message, signal: AbortSignal): Promise<NodeResponse> {
    const { token } = this.#connection;
    const version = params?._meta?.[VERSION_KEY];
    const headers = Object.entries({
      accept: "application/json, text/event-stream",
      "content-type": "application/json",
      authorization: token && `Bearer ${token}`,
      "mcp-session-id": this.#sessionId,
      // Since 2026-07-28, headers repeat these fields of the body.
      "mcp-protocol-version": version,
      "mcp-method": version && method,
      "mcp-name": version && params?.name,
    }).filter((header): header is [string, string] => typeof header[1] === "string");
    return this.#fetch(this.#failover.locate(this.#url), {
      method: "POST",
      headers: Object.fromEntries(headers),
      body,
      signal,
      cache: "no-store",
      credentials: "same-origin",
      redirect: "error",
    });
  }

  async #printResponse(response: NodeResponse, id: Id | undefined): Promise<void> {
    this.#sessionId = response.headers.get("mcp-session-id") ?? this.#sessionId;
    if (response.headers.get("content-type") === "text/event-stream") {
      // A node writes each message as one line of data.
      for await (const line of linesOf(Readable.fromWeb(response.body as ReadableStream))) {
        if (line.startsWith("data: ")) this.#printStreamed(line.slice("data: ".length), id);
      }
      return;
    }
    const body = parseJson(await response.text());
    if (response.status === 202) return;
    if (!messageSchema.safeParse(body).success) throw errorOfAnswer(response.status, body, null);
    // An error of the transport has no id, without which the client would wait forever.
    if (id !== undefined) this.#terminal.print(`${JSON.stringify({ ...(body as object), id })}\n`);
  }

  #explain(error: unknown): string {
    const reason = error instanceof Error ? error.message : String(error);
    const failure =
      error instanceof MeshError
        ? error
        : new MeshError("UNAVAILABLE", `The node did not respond: ${reason}`, { cause: error });
    return (isConnectionError(failure) ? addAdvice(failure, this.#connection) : failure).message;
  }

  #printError(id: Id | null, code: number, message: string): void {
    this.#terminal.print(`${JSON.stringify({ jsonrpc: "2.0", id, error: { code, message } })}\n`);
  }
}

function linesOf(input: NodeJS.ReadableStream): AsyncIterable<string> {
  return createInterface({ input, crlfDelay: Number.POSITIVE_INFINITY });
}
