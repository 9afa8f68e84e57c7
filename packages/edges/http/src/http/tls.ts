import type { Socket } from "node:net";
import type { Server, TLSSocket } from "node:tls";
import { type Logger, Subscriptions, type Unsubscribe } from "@pi-controller/runtime";

/** What the TLS server proves itself with; all PEM. */
interface SecureContext {
  readonly key: string;
  /** The certificate of the server, then those between it and the root. */
  readonly cert: string;
  /** The root that certificates of clients are issued under; none are asked for without it. */
  readonly ca?: string;
}

/** Port: certificate and key as they are now. */
export interface SecureContextSource {
  secureContext(): SecureContext;
  /** Calls back when there is a new one: for connections from then on. */
  observe(listener: () => void): Unsubscribe;
}

interface Components {
  readonly source: SecureContextSource;
  readonly logger: Logger;
}

/**
 * Terminates TLS 1.3 (RFC 8446) on sockets that are already accepted. A renewed certificate applies to new connections only.
 * Node's TLS module is loaded with the first connection, because it takes 5 MB and many peers get no request for weeks.
 */
export class TlsTerminator {
  readonly #components: Components;
  readonly #handshakeTimeoutMs: number;
  readonly #subscriptions = new Subscriptions();
  /** Handshakes in progress, by addresses and ports, because a TLS socket does not expose the socket that it wraps. */
  readonly #waiting = new Map<string, (socket: TLSSocket) => void>();
  #isRunning = false;
  /** The certificate at the start: a fallback if a renewed one is unusable at the first connection. */
  #initial: SecureContext | undefined;
  /** Is handed its connections, and never listens. Undefined until the first one. */
  #server: Promise<Server> | undefined;

  constructor(components: Components, options: { readonly handshakeTimeoutMs: number }) {
    this.#components = components;
    this.#handshakeTimeoutMs = options.handshakeTimeoutMs;
  }

  start(): void {
    this.#isRunning = true;
    this.#initial = this.#components.source.secureContext();
    this.#subscriptions.add(this.#components.source.observe(() => void this.#replaceServer()));
  }

  stop(): void {
    this.#isRunning = false;
    this.#subscriptions.end();
    this.#server = undefined;
  }

  /**
   * Takes a socket whose first bytes are still to be read.
   *
   * @param onSecure called when the handshake has ended well; otherwise the socket is closed
   */
  accept(socket: Socket, onSecure: (secured: TLSSocket) => void): void {
    if (!this.#isRunning) {
      socket.destroy();
      return;
    }
    this.#server ??= this.#createFirstServer();
    this.#server.then(
      (server) => this.#handOver(server, socket, onSecure),
      (error: unknown) => {
        // Key and certificate are no pair, for instance: the next connection tries what is there then.
        this.#server = undefined;
        this.#components.logger.error({ error }, "Could not use the certificate");
        socket.destroy();
      },
    );
  }

  #handOver(server: Server, socket: Socket, onSecure: (secured: TLSSocket) => void): void {
    if (socket.destroyed || !this.#isRunning) {
      socket.destroy();
      return;
    }
    const name = nameOf(socket);
    this.#waiting.set(name, onSecure);
    socket.once("close", () => void this.#waiting.delete(name));
    // Documented by Node: a connection may be given to a server by this event.
    server.emit("connection", socket);
  }

  async #createFirstServer(): Promise<Server> {
    try {
      return await this.#createServer(this.#components.source.secureContext());
    } catch (error) {
      if (this.#initial === undefined) throw error;
      this.#components.logger.error(
        { error },
        "Could not use the renewed certificate; still using the previous one",
      );
      return this.#createServer(this.#initial);
    }
  }

  /** Never rejects. */
  async #replaceServer(): Promise<void> {
    if (this.#server === undefined) return;
    try {
      const server = await this.#createServer(this.#components.source.secureContext());
      if (!this.#isRunning) return;
      this.#server = Promise.resolve(server);
      this.#components.logger.info({}, "Using the renewed certificate");
    } catch (error) {
      this.#components.logger.error(
        { error },
        "Could not use the renewed certificate; still using the previous one",
      );
    }
  }

  /** A new server and not `setSecureContext` on the old one: whether to ask for certificates cannot be changed there. */
  async #createServer({ key, cert, ca }: SecureContext): Promise<Server> {
    const { createServer } = await import("node:tls");
    const server = createServer({
      key,
      cert,
      ...(ca === undefined ? {} : { ca }),
      minVersion: "TLSv1.3",
      maxVersion: "TLSv1.3",
      ALPNProtocols: ["http/1.1"],
      handshakeTimeout: this.#handshakeTimeoutMs,
      // With `ca`, browsers offer certificates issued under the mesh's root alone, and bother nobody without one.
      requestCert: ca !== undefined,
      // Who the client is gets judged for each request, by the fingerprint.
      rejectUnauthorized: false,
    });
    server.on("secureConnection", (socket) => {
      const name = nameOf(socket);
      const onSecure = this.#waiting.get(name);
      this.#waiting.delete(name);
      if (onSecure === undefined) socket.destroy();
      else onSecure(socket);
    });
    server.on("tlsClientError", (error: NodeJS.ErrnoException, socket) => {
      this.#components.logger.debug({ code: error.code, error: error.message }, "A TLS handshake failed");
      socket.destroy();
    });
    return server;
  }
}

function nameOf({ remoteAddress, remotePort, localAddress, localPort }: Socket): string {
  return `${remoteAddress} ${remotePort} ${localAddress} ${localPort}`;
}

/** Type of the record that every TLS handshake begins with (RFC 8446 section 5.1); no method of HTTP does. */
const TLS_HANDSHAKE = 0x16;

/**
 * Looks at the first byte that comes, and puts it back: the next reader of the socket gets everything.
 *
 * @param decide called once, unless the connection ends before a byte comes; it is destroyed then
 */
export function onFirstByte(socket: Socket, decide: (isTls: boolean) => void): void {
  socket.once("readable", () => {
    const chunk: unknown = socket.read();
    if (!(chunk instanceof Uint8Array) || chunk[0] === undefined) {
      socket.destroy();
      return;
    }
    socket.unshift(chunk);
    decide(chunk[0] === TLS_HANDSHAKE);
  });
}
