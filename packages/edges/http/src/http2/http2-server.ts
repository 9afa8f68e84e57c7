import type { EventEmitter } from "node:events";
import type { IncomingHttpHeaders, IncomingMessage, RequestListener, ServerResponse } from "node:http";
import {
  constants,
  performServerHandshake,
  type ServerHttp2Session,
  type ServerHttp2Stream,
  type ServerOptions,
} from "node:http2";
import type { TLSSocket } from "node:tls";
import type { MeshError } from "@pi-controller/schema";
import { watchBody } from "../http/body.ts";
import { correlationIdOf, problemOf, requestTimedOut } from "../http/problem.ts";
import type { ParserComponents } from "../http/request-parser.ts";
import { SpareSlots } from "../http/spare-slots.ts";
import type { ApiLimits } from "../options.ts";
import { GrpcHandover, isGrpc } from "./grpc-handover.ts";
import { IdleTimer } from "./idle-timer.ts";
import { Http2Request, Http2Response } from "./messages.ts";
import { refusalOf } from "./refusals.ts";

interface Components
  extends Pick<
    ParserComponents,
    "clock" | "isOutdated" | "loadGrpc" | "logger" | "random" | "requestFilter"
  > {
  readonly onRequest: RequestListener;
}

interface Connection {
  readonly socket: TLSSocket;
  /** The key for the limits per client; undefined if it is exempt. */
  readonly client: string | undefined;
  readonly idleTimer: IdleTimer;
}

/** How long a client may keep a connection or stream open after we have closed it. */
const LINGER_MS = 2_000;
/** Requests and gRPC calls on one connection. Clients queue further ones. */
const MAX_STREAMS = 64;
/** A connection with this much unsent data gets no new streams. */
const MAX_CONNECTION_MEGABYTES = 8;
/** Browsers send each cookie as a header of its own, and keep up to 180 for a host. */
const MAX_HEADERS = 256;
/** Data that a client may send ahead. The default of 64 KiB would limit an upload to 1.6 MB/s at a round trip of 40 ms. */
const STREAM_WINDOW_BYTES = 256 * 1024;
const CONNECTION_WINDOW_BYTES = 4 * STREAM_WINDOW_BYTES;

/**
 * Serves HTTP/2 on decrypted connections. It passes gRPC calls to their edge, and all other requests to `onRequest`, as if they had
 * come over HTTP/1.1. Node's nghttp2 closes a connection that floods it with resets, settings or continuation frames.
 */
export class Http2Server {
  readonly #components: Components;
  readonly #limits: ApiLimits;
  readonly #grpc: GrpcHandover;
  readonly #sessions = new Set<ServerHttp2Session>();
  /** The client of each open request. */
  readonly #requests = new Map<ServerHttp2Stream, string | undefined>();
  readonly #spares: SpareSlots;
  #isStopped = false;

  constructor(components: Components, limits: ApiLimits) {
    this.#components = components;
    this.#limits = limits;
    this.#spares = new SpareSlots(components.clock, limits.maxSpareConnections);
    this.#grpc = new GrpcHandover(components, limits);
  }

  /** @param client the key for the limits per client; undefined to exempt it */
  accept(socket: TLSSocket, client: string | undefined): void {
    const { clock, isOutdated, logger } = this.#components;
    if (this.#isStopped || !socket.writable) {
      socket.destroy();
      return;
    }
    const session = performServerHandshake(socket, sessionOptions(this.#limits));
    session.on("error", (error: Error) => logger.debug({ error: error.message }, "An HTTP/2 session failed"));
    session.setLocalWindowSize(CONNECTION_WINDOW_BYTES);
    const destroySoon = () => this.#destroyUnlessClosed(socket);
    const idleTimer = new IdleTimer(clock, this.#limits.keepAliveTimeoutMs, () => {
      session.close();
      destroySoon();
    });
    this.#sessions.add(session);
    // Node waits for ever for the client to close its half.
    socket.once("finish", destroySoon);
    socket.once("close", () => {
      idleTimer.stop();
      this.#sessions.delete(session);
    });
    session.on("stream", (stream, fields) => {
      this.#serve(stream, fields, { socket, client, idleTimer });
      if (isOutdated(socket)) session.close();
    });
  }

  /** Sends GOAWAY, so that each connection closes after its open requests. Resolves when the gRPC edge has stopped. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    for (const session of this.#sessions) session.close();
    await this.#grpc.stop();
  }

  #serve(stream: ServerHttp2Stream, fields: IncomingHttpHeaders, connection: Connection): void {
    const { logger } = this.#components;
    const { client, idleTimer, socket } = connection;
    stream.on("error", (error) => logger.debug({ error: error.message }, "An HTTP/2 stream failed"));
    if (stream.closed) {
      // It was reset in the packet that opened it.
      stream.destroy();
    } else if (isGrpc(fields)) {
      // After a login, the gRPC edge watches the connection, with pings and a longer timeout.
      this.#grpc.accept({ stream, headers: fields, socket }, () => idleTimer.stop());
    } else if (this.#hasRoom(client) || this.#spares.take(stream, client)) {
      if (!this.#spares.has(stream)) this.#requests.set(stream, client);
      idleTimer.hold();
      stream.once("close", () => {
        this.#requests.delete(stream);
        idleTimer.release();
      });
      this.#answer(stream, fields, socket);
    } else {
      stream.close(constants.NGHTTP2_REFUSED_STREAM);
    }
  }

  /** An open request ties up as much memory as a connection of HTTP/1.1, so it has the same limits. */
  #hasRoom(client: string | undefined): boolean {
    const { maxConnections, maxConnectionsPerAddress } = this.#limits;
    if (this.#requests.size >= maxConnections) return false;
    if (client === undefined || this.#requests.size < maxConnectionsPerAddress) return true;
    return [...this.#requests.values()].filter((each) => each === client).length < maxConnectionsPerAddress;
  }

  #answer(stream: ServerHttp2Stream, fields: IncomingHttpHeaders, socket: TLSSocket): void {
    const { clock, onRequest } = this.#components;
    const { maxHeaderBytes, requestTimeoutMs, stalledTimeoutMs } = this.#limits;
    const [request, response] = [new Http2Request(stream, fields, socket), new Http2Response(stream)];
    stream.setTimeout(stalledTimeoutMs, () => stream.destroy(new Error("The stream has stalled")));
    response.once("finish", () => {
      request.destroy();
      if (!request.complete) this.#stopSender(stream);
    });
    const refusal = refusalOf(fields, socket, maxHeaderBytes);
    if (refusal !== undefined) return this.#refuse(response, refusal);
    const message = request as unknown as IncomingMessage;
    watchBody(message, { clock, requestTimeoutMs }, () => request.destroy(requestTimedOut()));
    onRequest(message, response as unknown as ServerResponse);
  }

  #refuse(response: Http2Response, refusal: MeshError): void {
    const { logger, random } = this.#components;
    logger.debug({ error: refusal.message }, "Rejected an invalid HTTP/2 request");
    const { problem, headers } = problemOf(refusal, correlationIdOf(undefined, random));
    response.statusCode = problem.status;
    response.setHeader("x-correlation-id", problem.correlationId);
    for (const [name, value] of Object.entries(headers)) response.setHeader(name, value);
    response.end(JSON.stringify(problem));
  }

  /** Tells a client that has its response to send no more of the body (RFC 9113 section 8.1). */
  #stopSender(stream: ServerHttp2Stream): void {
    // Lets the end of the response go out first.
    setImmediate(() => {
      if (stream.state.remoteClose !== 0) return;
      stream.close();
      this.#destroyUnlessClosed(stream);
    });
  }

  #destroyUnlessClosed(closing: EventEmitter & { readonly destroyed: boolean; destroy(): void }): void {
    if (closing.destroyed) return;
    const timer = this.#components.clock.setTimer(() => closing.destroy(), LINGER_MS);
    closing.once("close", () => timer.cancel());
  }
}

function sessionOptions({ maxConnectionsPerAddress }: ApiLimits): ServerOptions {
  return {
    maxSessionMemory: MAX_CONNECTION_MEGABYTES,
    maxHeaderListPairs: MAX_HEADERS,
    settings: {
      // A browser opens a second connection for requests without cookies, and both must fit into its address's limit.
      maxConcurrentStreams: Math.min(MAX_STREAMS, Math.ceil(maxConnectionsPerAddress / 2)),
      initialWindowSize: STREAM_WINDOW_BYTES,
    },
  };
}
