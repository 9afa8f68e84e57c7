import type { RequestListener } from "node:http";
import type { AddressInfo, Server, Socket } from "node:net";
import type { TLSSocket } from "node:tls";
import { isLoopback, senderOf, urlHost } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import type { Http2Server } from "../http2/http2-server.ts";
import type { ApiSettings } from "../options.ts";
import { endsOf, normalAddress, noteOpened, setUnixUser } from "./connection-info.ts";
import { ConnectionLimiter } from "./connection-limiter.ts";
import { decidePlain } from "./http-redirect.ts";
import { addressOf, listenForUsers, listenOnAll, type UserSocket } from "./listen.ts";
import { logErrors, RequestParser, type ServerComponents } from "./request-parser.ts";
import { SpareSlots } from "./spare-slots.ts";
import { onFirstByte, TlsTerminator } from "./tls.ts";

export type HttpServerOptions = Pick<
  ApiSettings,
  "hosts" | "port" | "portOption" | "plainHttp" | "hsts" | "userSocket" | "limits"
>;

/** How long another machine's spare connection waits. With the number of slots, this limits the rate of TLS handshakes. */
const SPARE_DELAY_MS = 500;

/** Accepts connections with and without TLS on one port, limits their number, and hands them to HTTP/1.1 or HTTP/2. */
export class HttpServer {
  readonly #components: ServerComponents;
  readonly #options: HttpServerOptions;
  readonly #limiter: ConnectionLimiter;
  readonly #spares: SpareSlots;
  /** The top layers of spare connections, which serve one request each. */
  readonly #singleUse = new WeakSet<Socket>();
  readonly #tls: TlsTerminator | undefined;
  readonly #parser: RequestParser;
  /** Loaded with its first connection, because many peers never get one. */
  #http2: Promise<Http2Server> | undefined;
  #listeners: readonly Server[] = [];
  #isStopping = false;
  readonly #isOutdated = (socket: Socket): boolean =>
    this.#singleUse.has(socket) || this.#tls?.isOutdated(socket) === true;

  constructor(components: ServerComponents, options: HttpServerOptions) {
    const { clock, logger, ownCertificates, tls } = components;
    this.#components = components;
    this.#options = options;
    this.#limiter = new ConnectionLimiter({ clock }, options.limits);
    this.#spares = new SpareSlots(clock, options.limits.maxSpareConnections);
    const { handshakeTimeoutMs } = options.limits;
    this.#tls = tls && new TlsTerminator({ source: tls, ownCertificates, logger }, { handshakeTimeoutMs });
    this.#parser = new RequestParser({ ...components, isOutdated: this.#isOutdated }, options);
  }

  /** @throws MeshError FAILED_PRECONDITION if the port is taken, PERMISSION_DENIED, INVALID_ARGUMENT */
  async start(signal: AbortSignal): Promise<void> {
    const { logger } = this.#components;
    this.#isStopping = false;
    signal.throwIfAborted();
    this.#tls?.start();
    this.#parser.start();
    const onPorts = await listenOnAll(this.#options, (socket) => this.#accept(socket));
    this.#listeners = [...onPorts, ...(await this.#openUserSocket())];
    for (const listener of this.#listeners) {
      listener.on("error", (error) => logger.error({ error }, "The HTTP server failed"));
    }
    logger.info({ url: this.url() }, "The API is listening");
  }

  /** Accepts no more connections, and gives requests in flight `stopTimeoutMs` to finish. */
  async stop(): Promise<void> {
    const { clock } = this.#components;
    this.#isStopping = true;
    const closed = this.#listeners.map((listener) => new Promise((resolve) => listener.close(resolve)));
    this.#listeners = [];
    this.#limiter.closePending();
    this.#spares.closeAll();
    this.#parser.stop();
    const timer = clock.setTimer(() => this.#limiter.closeAll(), this.#options.limits.stopTimeoutMs);
    // `#acceptHttp2` has logged a failure to load.
    const http2 = this.#http2?.catch(() => undefined);
    this.#http2 = undefined;
    await Promise.all([...closed, http2?.then((server) => server?.stop())]);
    timer.cancel();
    this.#tls?.stop();
  }

  /** True once `stop` has been called. */
  isStopping(): boolean {
    return this.#isStopping;
  }

  /** The listening addresses, in the order of `hosts`. @throws MeshError FAILED_PRECONDITION before the start */
  addresses(): readonly AddressInfo[] {
    const found = this.#listeners.flatMap((listener) => addressOf(listener) ?? []);
    if (found.length === 0) throw new MeshError("FAILED_PRECONDITION", "The API is not listening");
    return found;
  }

  /**
   * The URL for programs on this machine: a loopback address if the server listens on one, otherwise its first address.
   *
   * @throws MeshError FAILED_PRECONDITION before the start
   */
  url(): string {
    const hosts = this.addresses().map(({ address, port }) => ({ host: reachable(address), port }));
    const [first] = hosts;
    const { host, port } = hosts.find((each) => isLoopback(each.host)) ?? first ?? { host: "", port: 0 };
    const connection = { secure: false, loopback: isLoopback(host) };
    const decision = decidePlain(connection, this.#options.plainHttp, this.#tls !== undefined);
    return `${decision === "redirect" ? "https" : "http"}://${urlHost(host)}:${port}`;
  }

  #accept(socket: Socket): void {
    const { clock, logger, requestFilter } = this.#components;
    const openedMs = clock.monotonic();
    logErrors(logger, socket, "A connection failed");
    const { remoteAddress, loopback } = endsOf(socket);
    if (!requestFilter.allowsAddress(remoteAddress)) {
      socket.destroy();
      return;
    }
    // Many users share a proxy's address, so the limits per address do not apply to it.
    const isShared = loopback || requestFilter.isProxy(remoteAddress);
    const client = isShared ? undefined : senderOf(remoteAddress);
    if (!this.#admit(socket, client)) return;
    const isSpare = this.#spares.has(socket);
    const serve = (topLayer: Socket | TLSSocket) => {
      this.#limiter.settle(socket);
      if (isSpare) this.#singleUse.add(topLayer);
      noteOpened(topLayer, openedMs);
      if ("alpnProtocol" in topLayer && topLayer.alpnProtocol === "h2") this.#acceptHttp2(topLayer, client);
      else this.#parser.accept(topLayer);
    };
    const begin = () =>
      onFirstByte(socket, (isTls) => {
        if (isTls && this.#tls !== undefined) this.#tls.accept(socket, serve);
        else serve(socket);
      });
    if (!isSpare || isShared) return begin();
    const timer = clock.setTimer(begin, SPARE_DELAY_MS);
    socket.once("close", () => timer.cancel());
  }

  #admit(socket: Socket, client: string | undefined): boolean {
    const isAdmitted = this.#limiter.add(socket, client) || this.#spares.take(socket, client);
    if (!isAdmitted) socket.destroy();
    return isAdmitted;
  }

  #acceptHttp2(socket: TLSSocket, client: string | undefined): void {
    const { logger } = this.#components;
    logErrors(logger, socket, "An HTTP/2 connection failed");
    // Node's HTTP/2 session would stay open after the client has closed its half.
    socket.allowHalfOpen = false;
    const onRequest: RequestListener = (request, response) => this.#parser.answer(request, response);
    const components = { ...this.#components, onRequest, isOutdated: this.#isOutdated };
    this.#http2 ??= import("../http2/http2-server.ts").then(
      ({ Http2Server }) => new Http2Server(components, this.#options.limits),
    );
    this.#http2
      .then((server) => server.accept(socket, client))
      .catch((error: unknown) => {
        logger.error({ error }, "Could not serve an HTTP/2 connection");
        socket.destroy();
      });
  }

  /** A failure is only logged: the API and the web UI work without this socket. */
  async #openUserSocket(): Promise<readonly Server[]> {
    const { logger } = this.#components;
    const { userSocket } = this.#options;
    if (userSocket === undefined) return [];
    try {
      return [await listenForUsers(userSocket, (socket) => this.#acceptLocalUser(userSocket, socket))];
    } catch (error) {
      logger.warn({ error }, "Could not open the socket for local users, so they have to log in");
      return [];
    }
  }

  #acceptLocalUser({ userOf }: UserSocket, socket: Socket): void {
    const { logger } = this.#components;
    logErrors(logger, socket, "A connection failed");
    if (!this.#admit(socket, undefined)) return;
    if (this.#spares.has(socket)) this.#singleUse.add(socket);
    this.#limiter.settle(socket);
    try {
      setUnixUser(socket, userOf(socket));
      this.#parser.accept(socket);
    } catch (error) {
      logger.warn({ error }, "Rejected a connection from a local user");
      socket.destroy();
    }
  }
}

/** Maps a listening address, which may be a wildcard, to one that this machine can connect to. */
function reachable(address: string): string {
  if (address === "0.0.0.0") return "127.0.0.1";
  return address === "::" ? "::1" : normalAddress(address);
}
