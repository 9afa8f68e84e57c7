import {
  createServer,
  type IncomingMessage,
  type RequestListener,
  type Server,
  type ServerResponse,
} from "node:http";
import type { AddressInfo, Server as NetServer, Socket } from "node:net";
import type { Duplex } from "node:stream";
import { type Clock, isLoopback, type Logger, type Random, senderOf, urlHost } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import type { ApiSettings } from "../options.ts";
import { Arrivals } from "./arrivals.ts";
import { hasNoBody, UPLOAD_BEGINS } from "./body.ts";
import {
  believeProxy,
  connectionInfo,
  endsOf,
  normalAddress,
  noteOpened,
  setUnixUser,
} from "./connection-info.ts";
import { decidePlain, type PlainDecision, secureLocation } from "./http-redirect.ts";
import { addressOf, listenForUsers, listenOnAll, type UserSocket } from "./listen.ts";
import { answerOnSocket, correlationIdOf, HttpRejection, loggedProblem, problemOf } from "./problem.ts";
import type { RequestFilter } from "./request-filter.ts";
import { HSTS, plainHeaders } from "./security-headers.ts";
import { onFirstByte, type SecureContextSource, tlsHandshakes } from "./tls.ts";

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

export interface HttpServer {
  /** @throws MeshError FAILED_PRECONDITION when the port is taken, PERMISSION_DENIED, INVALID_ARGUMENT */
  start(signal: AbortSignal): Promise<void>;
  /** Takes no more connections, and lets the requests under way end, though not for ever. */
  stop(): Promise<void>;
  /** From the moment that `stop` is called: no request is begun any more. */
  isStopping(): boolean;
  /** Where the server listens, first the first of its hosts. @throws MeshError FAILED_PRECONDITION before it does */
  addresses(): readonly AddressInfo[];
  /**
   * How programs on this machine reach the server: over the loopback where it listens there, otherwise by its first
   * address.
   *
   * @throws MeshError FAILED_PRECONDITION before it listens
   */
  url(): string;
}

/** HTTP with and without TLS on one port, with its bounds, from listening to the last goodbye. */
export function httpServer(components: ServerComponents, options: Options): HttpServer {
  const { clock, logger, random, requestFilter, onRequest, onUpgrade } = components;
  const { hsts, limits, plainHttp, userSocket } = options;
  const arrivals = new Arrivals({ clock }, limits);
  const tls = components.tls && tlsHandshakes({ source: components.tls, logger }, limits);
  let listeners: readonly NetServer[] = [];
  let http: Server | undefined;
  let isStopping = false;

  function addresses(): readonly AddressInfo[] {
    const found = listeners.flatMap((listener) => addressOf(listener) ?? []);
    if (found.length === 0) throw new MeshError("FAILED_PRECONDITION", "The API is not listening");
    return found;
  }

  function url(): string {
    const hosts = addresses().map(({ address, port }) => ({ host: reachable(address), port }));
    const [first] = hosts;
    const { host, port } = hosts.find((each) => isLoopback(each.host)) ?? first ?? { host: "", port: 0 };
    const connection = { secure: false, loopback: isLoopback(host) };
    const decision = decidePlain(connection, plainHttp, tls !== undefined);
    return `${decision === "redirect" ? "https" : "http"}://${urlHost(host)}:${port}`;
  }

  async function start(signal: AbortSignal): Promise<void> {
    isStopping = false;
    signal.throwIfAborted();
    tls?.start();
    http = createHttp();
    const onPorts = await listenOnAll(options, arrive);
    listeners = [...onPorts, ...(await openUserSocket())];
    for (const listener of listeners) {
      listener.on("error", (error) => logger.error({ error }, "The HTTP server failed"));
    }
    logger.info({ url: url() }, "The API is listening");
  }

  async function stop(): Promise<void> {
    isStopping = true;
    const closed = listeners.map((listener) => new Promise((resolve) => listener.close(resolve)));
    listeners = [];
    arrivals.closePending();
    // Closes the idle connections and ends the watch over slow requests.
    http?.close();
    http = undefined;
    const timer = clock.setTimer(() => arrivals.closeAll(), limits.stopTimeoutMs);
    await Promise.all(closed);
    timer.cancel();
    tls?.stop();
  }

  function createHttp(): Server {
    const server = createServer(
      {
        maxHeaderSize: limits.maxHeaderBytes,
        headersTimeout: limits.headersTimeoutMs,
        // Uploads may take longer than others: see `watchBody`.
        requestTimeout: 0,
        keepAliveTimeout: limits.keepAliveTimeoutMs,
        connectionsCheckingInterval: TIMEOUT_CHECK_MS,
        // Others, such as h2c that curl offers, are asked for in vain and answered as plain HTTP.
        shouldUpgradeCallback: (request) => request.headers.upgrade?.toLowerCase() === "websocket",
      },
      answer,
    );
    // A client that asks whether to send a large body is told to when it is wanted, after its rights were checked.
    server.on("checkContinue", (request: IncomingMessage, response: ServerResponse) => {
      // A body that was not wanted does not come, and nothing says so to what comes next on this connection.
      response.shouldKeepAlive = false;
      answer(request, response);
    });
    server.on("upgrade", upgrade);
    server.on("clientError", refuse);
    // Node closes those on which nothing moves; a WebSocket takes this off and has its own heartbeat.
    server.setTimeout(limits.stalledTimeoutMs);
    // It is given its connections; but Node watches over slow requests from this event on alone.
    server.emit("listening");
    return server;
  }

  /** What does not work about it keeps nobody from the pages. */
  async function openUserSocket(): Promise<readonly NetServer[]> {
    if (userSocket === undefined) return [];
    try {
      return [await listenForUsers(userSocket, (socket) => arriveFrom(userSocket, socket))];
    } catch (error) {
      logger.warn({ error }, "Users of this machine have to log in: cannot open their socket");
      return [];
    }
  }

  function arriveFrom({ userOf }: UserSocket, socket: Socket): void {
    logErrorsOf(socket, "A connection failed");
    if (!arrivals.add(socket, undefined)) return;
    arrivals.settle(socket);
    try {
      setUnixUser(socket, userOf(socket));
      handOver(socket);
    } catch (error) {
      logger.warn({ error }, "Refused a user of this machine");
      socket.destroy();
    }
  }

  function logErrorsOf(socket: Duplex, message: string): void {
    socket.on("error", (error) => logger.debug({ error: error.message }, message));
  }

  function arrive(socket: Socket): void {
    const openedMs = clock.monotonic();
    logErrorsOf(socket, "A connection failed");
    const { remoteAddress, loopback } = endsOf(socket);
    if (!requestFilter.allowsAddress(remoteAddress)) {
      socket.destroy();
      return;
    }
    // Through a proxy come many people.
    const isShared = loopback || requestFilter.isProxy(remoteAddress);
    if (!arrivals.add(socket, isShared ? undefined : senderOf(remoteAddress))) return;
    const serve = (lastLayer: Socket) => {
      arrivals.settle(socket);
      noteOpened(lastLayer, openedMs);
      handOver(lastLayer);
    };
    onFirstByte(socket, (isTls) => {
      if (isTls && tls !== undefined) tls.accept(socket, serve);
      else serve(socket);
    });
  }

  /** Documented by Node: a connection may be given to a server by this event. */
  function handOver(socket: Socket): void {
    if (http === undefined) socket.destroy();
    else http.emit("connection", socket);
  }

  /** Within its time the whole request must have come, unless it turns out to be an upload. */
  function watchBody(request: IncomingMessage): void {
    if (hasNoBody(request)) return;
    const timer = clock.setTimer(() => {
      if (request.complete) return;
      refuse({ message: "Request timeout", code: LATE }, request.socket);
    }, limits.requestTimeoutMs);
    const cancel = () => timer.cancel();
    request.once(UPLOAD_BEGINS, cancel).once("end", cancel).once("close", cancel);
  }

  function answer(request: IncomingMessage, response: ServerResponse): void {
    watchBody(request);
    const decision = decide(request);
    if (decision !== "serve") return answerPlain(request, response, decision);
    const isStrict = hsts && connectionInfo(request).secure;
    if (isStrict) response.setHeader("strict-transport-security", HSTS);
    onRequest(request, response);
  }

  /** Answers what came in the clear from another machine, without looking at what it asks for. */
  function answerPlain(
    request: IncomingMessage,
    response: ServerResponse,
    decision: "redirect" | "refuse",
  ): void {
    const correlationId = idOf(request);
    const headers = { ...plainHeaders, connection: "close", "x-correlation-id": correlationId };
    try {
      requestFilter.admitTarget(request);
      const location = secureLocation(request.headers.host ?? "", request.url ?? "");
      if (decision === "refuse" || location === undefined) throw plainRefused();
      response.writeHead(308, { ...headers, location }).end();
    } catch (error) {
      const refusal = loggedProblem(logger, { error, correlationId }, "A request without TLS failed");
      response.writeHead(refusal.problem.status, { ...headers, ...refusal.headers });
      response.end(JSON.stringify(refusal.problem));
    }
  }

  function upgrade(request: IncomingMessage, socket: Duplex, head: Buffer): void {
    logErrorsOf(socket, "A WebSocket's connection failed");
    try {
      // Browsers follow no redirect here, and a page that came over TLS would not have asked.
      if (decide(request) !== "serve") throw plainRefused();
      onUpgrade(request, socket, head);
    } catch (error) {
      const fields = { error, correlationId: idOf(request) };
      answerOnSocket(socket, loggedProblem(logger, fields, "A WebSocket handshake failed"));
    }
  }

  /** Whether it is served, by how it came to this peer or to its proxy. */
  function decide(request: IncomingMessage): PlainDecision {
    believeProxy(request, requestFilter.isProxy);
    return decidePlain(connectionInfo(request), plainHttp, tls !== undefined);
  }

  /** What does not even parse as HTTP, or takes too long. */
  function refuse(error: Pick<NodeJS.ErrnoException, "code" | "message">, socket: Duplex): void {
    logger.debug({ error: error.message, code: error.code }, "Refused an invalid HTTP request");
    answerOnSocket(socket, problemOf(rejectionOf(error.code), correlationIdOf(undefined, random)));
  }

  function idOf(request: IncomingMessage): string {
    return correlationIdOf(request.headers["x-correlation-id"], random);
  }

  return { start, stop, addresses, url, isStopping: () => isStopping };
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

function rejectionOf(code: string | undefined): MeshError {
  if (code === "HPE_HEADER_OVERFLOW")
    return new HttpRejection(431, "INVALID_ARGUMENT", "The headers are too large");
  if (code === LATE) return new HttpRejection(408, "DEADLINE_EXCEEDED", "The request timed out");
  return new MeshError("INVALID_ARGUMENT", "This is not an HTTP request");
}
