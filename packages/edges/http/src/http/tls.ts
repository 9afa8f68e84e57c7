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
 * The server's side of TLS 1.3 (RFC 8446) on sockets that others accepted. A renewed certificate counts for
 * connections from then on; those that live keep theirs. Node's TLS is loaded with the first connection: it takes 5 MB,
 * and many a peer is asked by nobody for weeks.
 */
export function tlsHandshakes(
  { source, logger }: Components,
  options: { readonly handshakeTimeoutMs: number },
) {
  const subscriptions = new Subscriptions();
  let isRunning = false;
  /** What there was at the start: should what there is at the first connection not do. */
  let initial: SecureContext | undefined;
  /** Never listens: it is given its connections. Undefined before the first. */
  let current: Promise<Server> | undefined;
  /** By the four numbers of a connection, since a TLS socket does not tell which one is under it. */
  const waiting = new Map<string, (socket: TLSSocket) => void>();

  function start(): void {
    isRunning = true;
    initial = source.secureContext();
    subscriptions.add(source.observe(() => void replace()));
  }

  function stop(): void {
    isRunning = false;
    subscriptions.end();
    current = undefined;
  }

  /**
   * Takes a socket whose first bytes are still to be read.
   *
   * @param onSecure called when the handshake has ended well; otherwise the socket is closed
   */
  function accept(socket: Socket, onSecure: (secured: TLSSocket) => void): void {
    if (!isRunning) {
      socket.destroy();
      return;
    }
    current ??= first();
    current.then(
      (server) => handOver(server, socket, onSecure),
      (error: unknown) => {
        // Key and certificate are no pair, for instance: the next connection tries what is there then.
        current = undefined;
        logger.error({ error }, "Could not use the certificate");
        socket.destroy();
      },
    );
  }

  function handOver(server: Server, socket: Socket, onSecure: (secured: TLSSocket) => void): void {
    if (socket.destroyed || !isRunning) {
      socket.destroy();
      return;
    }
    const name = nameOf(socket);
    waiting.set(name, onSecure);
    socket.once("close", () => void waiting.delete(name));
    // Documented by Node: a connection may be given to a server by this event.
    server.emit("connection", socket);
  }

  async function first(): Promise<Server> {
    try {
      return await create(source.secureContext());
    } catch (error) {
      if (initial === undefined) throw error;
      logger.error({ error }, "Could not use the renewed certificate; still using the previous one");
      return create(initial);
    }
  }

  /** Never rejects. */
  async function replace(): Promise<void> {
    if (current === undefined) return;
    try {
      const server = await create(source.secureContext());
      if (!isRunning) return;
      current = Promise.resolve(server);
      logger.info({}, "Using the renewed certificate");
    } catch (error) {
      logger.error({ error }, "Could not use the renewed certificate; still using the previous one");
    }
  }

  /** A new server and not `setSecureContext` on the old one: whether to ask for certificates cannot be changed there. */
  async function create({ key, cert, ca }: SecureContext): Promise<Server> {
    const { createServer } = await import("node:tls");
    const server = createServer({
      key,
      cert,
      ...(ca === undefined ? {} : { ca }),
      minVersion: "TLSv1.3",
      maxVersion: "TLSv1.3",
      ALPNProtocols: ["http/1.1"],
      handshakeTimeout: options.handshakeTimeoutMs,
      // With `ca`, browsers offer certificates issued under the mesh's root alone, and bother nobody without one.
      requestCert: ca !== undefined,
      // Who the client is gets judged for each request, by the fingerprint.
      rejectUnauthorized: false,
    });
    server.on("secureConnection", (socket) => {
      const name = nameOf(socket);
      const onSecure = waiting.get(name);
      waiting.delete(name);
      if (onSecure === undefined) socket.destroy();
      else onSecure(socket);
    });
    server.on("tlsClientError", (error: NodeJS.ErrnoException, socket) => {
      logger.debug({ code: error.code, error: error.message }, "A TLS handshake failed");
      socket.destroy();
    });
    return server;
  }

  return { start, stop, accept };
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
