// One unary method needs little of gRPC, so this speaks it directly over HTTP/2. That also tells exactly whether a request was
// sent, which a gRPC library's UNAVAILABLE does not.
import {
  type ClientHttp2Session,
  type ClientHttp2Stream,
  connect,
  constants,
  type IncomingHttpHeaders,
} from "node:http2";
import { unescape as percentDecoded } from "node:querystring";
import type { RelayResponse } from "@pi-controller/procedures/relay";
import { abortable, errorCode, urlHost } from "@pi-controller/runtime";
import { type ErrorCode, MeshError } from "@pi-controller/schema";
import { NotDelivered } from "../call.ts";
import type { Endpoint } from "./endpoint-watch.ts";
import {
  type ClientComponents,
  CONNECT_TIMEOUT_MS,
  cannotConnect,
  connectionLost,
  type FunctionClient,
  type Invocation,
  invalidAnswer,
} from "./function-client.ts";
import { decodeInvocationResponse, encodeInvocation, httpResponseOf } from "./oprc-invocation.ts";

/** A flag for compression, and the message's length. */
const FRAME_HEAD_BYTES = 5;
/** Longer than any call. */
const IDLE_MS = 60_000;
const WRONG_PROTOCOL = "A web server needs `protocol: http`";

interface Connection {
  readonly session: ClientHttp2Session;
  /** Rejects with NotDelivered. */
  readonly ready: Promise<void>;
}

/** Calls one replica of an `oprc.OprcFunction`. */
export class GrpcClient implements FunctionClient {
  readonly #components: ClientComponents;
  readonly #endpoint: Endpoint;
  #connection: Connection | undefined;

  constructor(components: ClientComponents, endpoint: Endpoint) {
    this.#components = components;
    this.#endpoint = endpoint;
  }

  async invoke(invocation: Invocation): Promise<RelayResponse> {
    const stream = await this.#open(invocation);
    let metadata: IncomingHttpHeaders = {};
    const keep = (headers: IncomingHttpHeaders): void => {
      metadata = { ...metadata, ...headers };
    };
    stream.on("response", keep).on("trailers", keep);
    stream.end(framed(encodeInvocation(invocation)));
    const body = await this.#components.reader.read(stream).catch((error: unknown) => {
      // The server promises that it has not processed such a stream (RFC 9113 section 8.7).
      if (stream.rstCode === constants.NGHTTP2_REFUSED_STREAM)
        throw new NotDelivered("its replicas refused the call", error);
      const isProtocolError = error instanceof MeshError && errorCode(error.cause) === "ERR_HTTP2_ERROR";
      throw isProtocolError ? invalidAnswer(`is not HTTP/2. ${WRONG_PROTOCOL}`) : error;
    });
    checkStatus(metadata);
    return httpResponseOf(decodeInvocationResponse(unframed(body)), invocation.request.headers["accept"]);
  }

  close(): void {
    this.#connection?.session.close();
  }

  destroy(): void {
    this.#connection?.session.destroy();
  }

  async #open({ authority, objectId, signal, timeoutMs }: Invocation): Promise<ClientHttp2Stream> {
    const current = this.#connection?.session;
    if (this.#connection === undefined || current?.closed || current?.destroyed)
      this.#connection = this.#connect();
    const { ready, session } = this.#connection;
    if (session.connecting) await abortable(ready, signal);
    const headers = {
      ":method": "POST",
      ":authority": authority,
      ":path": `/oprc.OprcFunction/${objectId === undefined ? "InvokeFn" : "InvokeObj"}`,
      "content-type": "application/grpc",
      "grpc-timeout": `${Math.ceil(timeoutMs)}m`,
      te: "trailers",
    };
    try {
      // Errors reach the caller through the read of the response.
      return session.request(headers, { signal }).on("error", () => undefined);
    } catch (error) {
      throw cannotConnect(error);
    }
  }

  #connect(): Connection {
    const { host, port } = this.#endpoint;
    const session = connect(`http://${urlHost(host)}:${port}`, { settings: { enablePush: false } });
    const timer = this.#components.clock.setTimer(() => session.destroy(), CONNECT_TIMEOUT_MS);
    session.setTimeout(IDLE_MS, () => session.destroy());
    const ready = new Promise<void>((resolve, reject) => {
      session.once("connect", () => resolve());
      // Later errors fail the session's streams.
      session.on("error", (error) => reject(cannotConnect(error)));
      session.once("close", () => reject(cannotConnect(undefined)));
    }).finally(() => timer.cancel());
    // Every caller may have stopped waiting.
    ready.catch(() => undefined);
    return { session, ready };
  }
}

function framed(message: Uint8Array): Buffer {
  const head = Buffer.alloc(FRAME_HEAD_BYTES);
  head.writeUInt32BE(message.byteLength, 1);
  return Buffer.concat([head, message]);
}

function unframed(body: Buffer): Uint8Array {
  const isOneMessage =
    body.byteLength >= FRAME_HEAD_BYTES &&
    body[0] === 0 &&
    body.readUInt32BE(1) === body.byteLength - FRAME_HEAD_BYTES;
  if (!isOneMessage) throw invalidAnswer("is not one uncompressed gRPC message");
  return body.subarray(FRAME_HEAD_BYTES);
}

/**
 * The statuses that the original gateway passes on. The rest become UNAVAILABLE: a function's UNAUTHENTICATED, for one, says
 * nothing about the caller's login.
 */
const PASSED_ON: ReadonlyMap<string, ErrorCode> = new Map<string, ErrorCode>([
  ["3", "INVALID_ARGUMENT"],
  ["4", "DEADLINE_EXCEEDED"],
  ["5", "NOT_FOUND"],
]);

function checkStatus(metadata: IncomingHttpHeaders): void {
  if (metadata[":status"] === undefined) throw connectionLost();
  const status = metadata["grpc-status"]?.toString().slice(0, 10);
  if (status === undefined) throw invalidAnswer(`has no gRPC status. ${WRONG_PROTOCOL}`);
  if (status === "0") return;
  const message = percentDecoded(metadata["grpc-message"]?.toString() ?? "").slice(0, 500);
  throw new MeshError(
    PASSED_ON.get(status) ?? "UNAVAILABLE",
    `The function failed with gRPC status ${status}: ${JSON.stringify(message)}`,
  );
}
