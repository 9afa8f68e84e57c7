import {
  createServer,
  type IncomingMessage,
  type RequestListener,
  type Server,
  type ServerResponse,
} from "node:http";
import type { AddressInfo, Server as NetServer, Socket } from "node:net";
import type { Duplex } from "node:stream";
import { type Clock, type Logger, type Random, senderOf } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import type { ApiSettings } from "../options.ts";
import { Arrivals } from "./arrivals.ts";
import { hasNoBody, UPLOAD_BEGINS } from "./body.ts";
import {
  believeProxy,
  connectionInfo,
  endsOf,
  isLoopback,
  normalAddress,
  noteOpened,
  setUnixUser,
} from "./connection-info.ts";
import { decidePlain, type PlainDecision, secureLocation } from "./http-redirect.ts";
import { addressOf, listenForUsers, listenOnAll, type UserSocket } from "./listen.ts";
import { answerOnSocket, correlationIdOf, HttpRejection, loggedProblem, problemOf } from "./problem.ts";
import type { RequestFilter } from "./request-filter.ts";
import { HSTS, plainHeaders } from "./security-headers.ts";
import { onFirstByte, type SecureContextSource, TlsHandshakes } from "./tls.ts";

export interface ServerComponents {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly random: Random;
  readonly requestFilter: Pick<RequestFilter, "allowsAddress" | "admitTarget" | "isProxy">;
  /** Without it there is plain HTTP alone, and that for this machine itself. */
  readonly tls?: SecureContextSource | undefined;
  readonly onRequest: RequestListener;
  /** @throws MeshError when there is no WebSocket to be had */
  readonly onUpgrade: (request: IncomingMessage, socket: Duplex, head: Buffer) => void;
}

type Options = Pick<
  ApiSettings,
  "hosts" | "port" | "portOption" | "plainHttp" | "hsts" | "userSocket" | "limits"
>;

/** How often Node looks for requests that take too long. */
const TIMEOUT_CHECK_MS = 1_000;

/** HTTP with and without TLS on one port, with its bounds, from listening to the last goodbye. */
export class HttpServer {
  readonly #components: ServerComponents;
  readonly #options: Options;
  readonly #arrivals: Arrivals;
  readonly #tls: TlsHandshakes | undefined;
  #listeners: readonly NetServer[] = [];
  #http: Server | undefined;
  #isStopping = false;

  constructor(components: ServerComponents, options: Options) {
    this.#components = components;
    this.#options = options;
    this.#arrivals = new Arrivals(components, options.limits);
    const { logger, tls } = components;
    this.#tls = tls && new TlsHandshakes({ source: tls, logger }, options.limits);
  }

  /** From the moment that `stop` is called: no request is begun any more. */
  get isStopping(): boolean {
    return this.#isStopping;
  }

  /** Where the server listens, first the first of its hosts. @throws MeshError FAILED_PRECONDITION before it does */
  addresses(): readonly AddressInfo[] {
    const addresses = this.#listeners.flatMap((listener) => addressOf(listener) ?? []);
    if (addresses.length === 0) throw new MeshError("FAILED_PRECONDITION", "The API is not listening");
    return addresses;
  }

  /**
   * How programs on this machine reach the server: over the loopback where it listens there, otherwise by its first
   * address.
   *
   * @throws MeshError FAILED_PRECONDITION before it listens
   */
  url(): string {
    const hosts = this.addresses().map(({ address, port }) => ({ host: reachable(address), port }));
    const [first] = hosts;
    const { host, port } = hosts.find((each) => isLoopback(each.host)) ?? first ?? { host: "", port: 0 };
    const connection = { secure: false, loopback: isLoopback(host) };
    const decision = decidePlain(connection, this.#options.plainHttp, this.#tls !== undefined);
    return `${decision === "redirect" ? "https" : "http"}://${host.includes(":") ? `[${host}]` : host}:${port}`;
  }

  /** @throws MeshError FAILED_PRECONDITION when the port is taken, PERMISSION_DENIED, INVALID_ARGUMENT */
  async start(signal: AbortSignal): Promise<void> {
    const { logger } = this.#components;
    this.#isStopping = false;
    signal.throwIfAborted();
    this.#tls?.start();
    this.#http = this.#createHttp();
    const listeners = await listenOnAll(this.#options, (socket) => this.#arrive(socket));
    this.#listeners = [...listeners, ...(await this.#listenForUsers())];
    for (const listener of this.#listeners) {
      listener.on("error", (error) => logger.error({ error }, "The HTTP server failed"));
    }
    logger.info({ url: this.url() }, "The API is listening");
  }

  /** Takes no more connections, and lets the requests under way end, though not for ever. */
  async stop(): Promise<void> {
    const listeners = this.#listeners;
    const http = this.#http;
    this.#isStopping = true;
    this.#listeners = [];
    this.#http = undefined;
    const closed = listeners.map(
      (listener) => new Promise<void>((resolve) => listener.close(() => resolve())),
    );
    this.#arrivals.closePending();
    // Closes the idle connections and ends the watch over slow requests.
    http?.close();
    const timer = this.#components.clock.setTimer(
      () => this.#arrivals.closeAll(),
      this.#options.limits.stopTimeoutMs,
    );
    await Promise.all(closed);
    timer.cancel();
    this.#tls?.stop();
  }

  #createHttp(): Server {
    const { limits } = this.#options;
    const http = createServer(
      {
        maxHeaderSize: limits.maxHeaderBytes,
        headersTimeout: limits.headersTimeoutMs,
        // Uploads may take longer than others: see `#watchBody`.
        requestTimeout: 0,
        keepAliveTimeout: limits.keepAliveTimeoutMs,
        connectionsCheckingInterval: TIMEOUT_CHECK_MS,
        // Others, such as h2c that curl offers, are asked for in vain and answered as plain HTTP.
        shouldUpgradeCallback: (request) => request.headers.upgrade?.toLowerCase() === "websocket",
      },
      (request, response) => this.#request(request, response),
    );
    // A client that asks whether to send a large body is told to when it is wanted, after its rights were checked.
    http.on("checkContinue", (request: IncomingMessage, response: ServerResponse) => {
      // A body that was not wanted does not come, and nothing says so to what comes next on this connection.
      response.shouldKeepAlive = false;
      this.#request(request, response);
    });
    http.on("upgrade", (request, socket, head) => this.#upgrade(request, socket, head));
    http.on("clientError", (error, socket) => this.#refuse(error, socket));
    // Node closes those on which nothing moves; a WebSocket takes this off and has its own heartbeat.
    http.setTimeout(limits.stalledTimeoutMs);
    // It is given its connections; but Node watches over slow requests from this event on alone.
    http.emit("listening");
    return http;
  }

  /** What does not work about it keeps nobody from the pages. */
  async #listenForUsers(): Promise<readonly NetServer[]> {
    const { userSocket } = this.#options;
    if (userSocket === undefined) return [];
    try {
      return [await listenForUsers(userSocket, (socket) => this.#arriveFrom(userSocket, socket))];
    } catch (error) {
      this.#components.logger.warn(
        { error },
        "Users of this machine have to log in: cannot open their socket",
      );
      return [];
    }
  }

  #arriveFrom({ userOf }: UserSocket, socket: Socket): void {
    this.#logErrorsOf(socket, "A connection failed");
    if (!this.#arrivals.add(socket, undefined)) return;
    this.#arrivals.settle(socket);
    try {
      setUnixUser(socket, userOf(socket));
      this.#serve(socket);
    } catch (error) {
      this.#components.logger.warn({ error }, "Refused a user of this machine");
      socket.destroy();
    }
  }

  #logErrorsOf(socket: Duplex, message: string): void {
    socket.on("error", (error) => this.#components.logger.debug({ error: error.message }, message));
  }

  #arrive(socket: Socket): void {
    const openedMs = this.#components.clock.monotonic();
    this.#logErrorsOf(socket, "A connection failed");
    const { remoteAddress, loopback } = endsOf(socket);
    if (!this.#components.requestFilter.allowsAddress(remoteAddress)) {
      socket.destroy();
      return;
    }
    // Through a proxy come many people.
    const isShared = loopback || this.#components.requestFilter.isProxy(remoteAddress);
    if (!this.#arrivals.add(socket, isShared ? undefined : senderOf(remoteAddress))) return;
    const serve = (lastLayer: Socket) => {
      this.#arrivals.settle(socket);
      noteOpened(lastLayer, openedMs);
      this.#serve(lastLayer);
    };
    onFirstByte(socket, (isTls) => {
      if (isTls && this.#tls !== undefined) this.#tls.accept(socket, serve);
      else serve(socket);
    });
  }

  /** Documented by Node: a connection may be given to a server by this event. */
  #serve(socket: Socket): void {
    if (this.#http === undefined) socket.destroy();
    else this.#http.emit("connection", socket);
  }

  /** Within its time the whole request must have come, unless it turns out to be an upload. */
  #watchBody(request: IncomingMessage): void {
    if (hasNoBody(request)) return;
    const timer = this.#components.clock.setTimer(() => {
      if (request.complete) return;
      this.#refuse(Object.assign(new Error("Request timeout"), { code: LATE }), request.socket);
    }, this.#options.limits.requestTimeoutMs);
    const cancel = () => timer.cancel();
    request.once(UPLOAD_BEGINS, cancel).once("end", cancel).once("close", cancel);
  }

  #request(request: IncomingMessage, response: ServerResponse): void {
    this.#watchBody(request);
    const decision = this.#decide(request);
    if (decision !== "serve") return this.#answerPlain(request, response, decision);
    const isStrict = this.#options.hsts && connectionInfo(request).secure;
    if (isStrict) response.setHeader("strict-transport-security", HSTS);
    this.#components.onRequest(request, response);
  }

  /** Answers what came in the clear from another machine, without looking at what it asks for. */
  #answerPlain(request: IncomingMessage, response: ServerResponse, decision: "redirect" | "refuse"): void {
    const correlationId = this.#correlationId(request);
    const headers = { ...plainHeaders, connection: "close", "x-correlation-id": correlationId };
    try {
      this.#components.requestFilter.admitTarget(request);
      const location = secureLocation(request.headers.host ?? "", request.url ?? "");
      if (decision === "refuse" || location === undefined) throw plainRefused();
      response.writeHead(308, { ...headers, location }).end();
    } catch (error) {
      const { logger } = this.#components;
      const answer = loggedProblem(logger, { error, correlationId }, "A request without TLS failed");
      response
        .writeHead(answer.problem.status, {
          ...headers,
          ...answer.headers,
          "content-type": "application/problem+json",
        })
        .end(JSON.stringify(answer.problem));
    }
  }

  #upgrade(request: IncomingMessage, socket: Duplex, head: Buffer): void {
    this.#logErrorsOf(socket, "A WebSocket's connection failed");
    try {
      // Browsers follow no redirect here, and a page that came over TLS would not have asked.
      if (this.#decide(request) !== "serve") throw plainRefused();
      this.#components.onUpgrade(request, socket, head);
    } catch (error) {
      const fields = { error, correlationId: this.#correlationId(request) };
      answerOnSocket(socket, loggedProblem(this.#components.logger, fields, "A WebSocket handshake failed"));
    }
  }

  /** Whether it is served, by how it came to this peer or to its proxy. */
  #decide(request: IncomingMessage): PlainDecision {
    believeProxy(request, this.#components.requestFilter.isProxy);
    return decidePlain(connectionInfo(request), this.#options.plainHttp, this.#tls !== undefined);
  }

  /** What does not even parse as HTTP, or takes too long. */
  #refuse(error: NodeJS.ErrnoException, socket: Duplex): void {
    const { logger, random } = this.#components;
    logger.debug({ error: error.message, code: error.code }, "Refused an invalid HTTP request");
    answerOnSocket(socket, problemOf(rejectionOf(error), correlationIdOf(undefined, random)));
  }

  #correlationId(request: IncomingMessage): string {
    return correlationIdOf(request.headers["x-correlation-id"], this.#components.random);
  }
}

/** The address by which this machine reaches what listens on an address, which may be all there are. */
function reachable(address: string): string {
  if (address === "0.0.0.0") return "127.0.0.1";
  return address === "::" ? "::1" : normalAddress(address);
}

/** Node's, for headers that come too slowly; and ours, for bodies. */
const LATE = "ERR_HTTP_REQUEST_TIMEOUT";

const plainRefused = () =>
  new MeshError("PERMISSION_DENIED", "This node requires HTTPS for other machines: use https://");

function rejectionOf(error: NodeJS.ErrnoException): MeshError {
  if (error.code === "HPE_HEADER_OVERFLOW") {
    return new HttpRejection(431, "INVALID_ARGUMENT", "The headers are too large");
  }
  if (error.code === LATE) {
    return new HttpRejection(408, "DEADLINE_EXCEEDED", "The request timed out");
  }
  return new MeshError("INVALID_ARGUMENT", "This is not an HTTP request");
}
