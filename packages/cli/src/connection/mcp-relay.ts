// Relays MCP's stdio transport to a node's /mcp. The tools exist only there, so pictl needs neither them nor the SDK.
import { createInterface } from "node:readline";
import { Readable } from "node:stream";
import type { ReadableStream } from "node:stream/web";
import { plainText, type Terminal } from "@pi-controller/cli-kit";
import { type ClientFetch, errorOfAnswer } from "@pi-controller/client";
import { MeshError, parseJson } from "@pi-controller/schema";
import * as z from "zod";
import { addAdvice, isConnectionError } from "./advice.ts";
import type { Connection } from "./contexts.ts";
import { Failover } from "./failover.ts";
import { transportOf } from "./transport.ts";

export interface RelayOptions {
  /** One JSON-RPC message per line. */
  readonly input: NodeJS.ReadableStream;
  readonly terminal: Pick<Terminal, "note" | "print">;
  readonly isReadOnly: boolean;
}

const PARSE_ERROR = -32_700;
const INTERNAL_ERROR = -32_603;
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
type NodeResponse = Awaited<ReturnType<ClientFetch>>;

/** Relays messages until the input ends and every request has been answered. */
export async function relayMcp(connection: Connection, options: RelayOptions): Promise<void> {
  const relay = new Relay(connection, options);
  const pending = new Set<Promise<void>>();
  for await (const line of linesOf(options.input)) {
    if (line.trim() === "") continue;
    const relayed: Promise<void> = relay.relay(line).finally(() => pending.delete(relayed));
    pending.add(relayed);
  }
  await Promise.all(pending);
}

class Relay {
  readonly #connection: Connection;
  readonly #terminal: RelayOptions["terminal"];
  readonly #url: URL;
  readonly #fetch: ClientFetch;
  /** Plans exist only on the node that made them, so the relay stays there until that node goes down. */
  readonly #failover: Failover;
  readonly #requests = new Map<string | number, AbortController>();
  #sessionId: string | null = null;

  constructor(connection: Connection, { isReadOnly, terminal }: RelayOptions) {
    const [baseUrl = ""] = connection.urls;
    this.#connection = connection;
    this.#terminal = terminal;
    this.#url = new URL(`${baseUrl.replace(/\/$/, "")}/mcp?readOnly=${isReadOnly}`);
    this.#fetch = transportOf(connection.rootCertificate, connection.socketPath, true).fetch;
    this.#failover = new Failover(connection.urls, baseUrl);
  }

  /** Sends one message, and prints what comes back. A failure becomes the request's error. */
  async relay(line: string): Promise<void> {
    const message = messageSchema.safeParse(parseJson(line)).data;
    if (message === undefined)
      return this.#printError(null, PARSE_ERROR, "Expected one JSON-RPC message per line");
    // Over HTTP, a request is cancelled by disconnecting.
    if (message.method === "notifications/cancelled")
      return this.#requests.get(message.params?.requestId ?? "")?.abort();
    const id = message.method === undefined ? undefined : (message.id ?? undefined);
    const cancelled = new AbortController();
    if (id !== undefined) this.#requests.set(id, cancelled);
    try {
      await this.#failover.monitor(async (replaced) => {
        const response = await this.#post(line, message, AbortSignal.any([cancelled.signal, replaced]));
        await this.#printResponse(response, id);
      }, cancelled.signal);
    } catch (error) {
      if (cancelled.signal.aborted) return;
      const text = this.#explain(error);
      if (id === undefined) this.#terminal.note(`${plainText(text)}\n`);
      else this.#printError(id, INTERNAL_ERROR, text);
    } finally {
      if (id !== undefined) this.#requests.delete(id);
    }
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

  async #printResponse(response: NodeResponse, id: string | number | undefined): Promise<void> {
    this.#sessionId = response.headers.get("mcp-session-id") ?? this.#sessionId;
    if (response.headers.get("content-type") === "text/event-stream") {
      // A node writes each message as one line of data.
      for await (const line of linesOf(Readable.fromWeb(response.body as ReadableStream))) {
        if (line.startsWith("data: ")) this.#terminal.print(`${line.slice("data: ".length)}\n`);
      }
      return;
    }
    const body = parseJson(await response.text());
    if (response.status === 202) return;
    if (response.status === 405)
      throw new MeshError("UNIMPLEMENTED", "This node does not serve MCP: upgrade it");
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

  #printError(id: string | number | null, code: number, message: string): void {
    this.#terminal.print(`${JSON.stringify({ jsonrpc: "2.0", id, error: { code, message } })}\n`);
  }
}

function linesOf(input: NodeJS.ReadableStream): AsyncIterable<string> {
  return createInterface({ input, crlfDelay: Number.POSITIVE_INFINITY });
}
