import { generateKeyPairSync, hash, randomBytes } from "node:crypto";
import { once } from "node:events";
import { rm } from "node:fs/promises";
import {
  createServer as createPlainServer,
  type IncomingMessage,
  type Server,
  type ServerResponse,
} from "node:http";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import type { Duplex } from "node:stream";
import {
  type Clock,
  errorMessage,
  type Logger,
  lastingInterfaces,
  SerialQueue,
  SingleTimer,
} from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { reach } from "./client.ts";
import {
  MAX_ADDRESSES,
  type Offer,
  SOCKET_NAME,
  type Transfer,
  type TransferHandler,
  type Transfers,
} from "./transfers.ts";

/** A transfer without any request for this long has lost its client. restic renews its lock every 5 minutes. */
export const ABANDONED_MS = 20 * 60_000;
const MAX_TRANSFERS = 16;
const MAX_CONNECTIONS = 128;
const HANDSHAKE_MS = 10_000;
/** "No expiry" in RFC 5280. The key lasts only as long as the listener, and the two nodes' clocks may disagree. */
const NO_EXPIRY_MS = Date.UTC(9_999, 11, 31, 23, 59, 59);

export interface ListenerOptions {
  readonly port: number;
  /** Listens on this address only; by default on all. */
  readonly address?: string;
  /** A folder for the Unix socket, in which only this peer can write. */
  readonly socketFolder?: string | undefined;
}

interface Listening extends Omit<Offer, "token">, Pick<Transfer, "socket"> {
  close(): Promise<void>;
}

/** Serves transfers on one port, which is open only while there are any. */
export class TransferListener implements Transfers {
  readonly reach = reach;
  readonly #components: { readonly clock: Clock; readonly logger: Logger };
  readonly #options: ListenerOptions;
  /** By the SHA-256 of the token, so that the time of a look-up reveals nothing about it. */
  readonly #sessions = new Map<
    string,
    Transfer & { serve(...exchange: Parameters<TransferHandler>): void }
  >();
  readonly #queue = new SerialQueue();
  #listening: Listening | undefined;

  constructor(components: { readonly clock: Clock; readonly logger: Logger }, options: ListenerOptions) {
    this.#components = components;
    this.#options = options;
  }

  open(handler: TransferHandler): Promise<Transfer> {
    return this.#queue.run(async () => {
      if (this.#sessions.size >= MAX_TRANSFERS)
        throw new MeshError("RESOURCE_EXHAUSTED", `This node is already serving ${MAX_TRANSFERS} transfers`);
      this.#listening ??= await listen(this.#options, (request, response) =>
        this.#dispatch(request, response),
      );
      const { addresses, certificate, port } = this.#listening;
      return this.#addSession(
        { addresses, certificate, port, token: randomBytes(32).toString("base64url") },
        handler,
      );
    });
  }

  /** Ends all transfers. */
  async stop(): Promise<void> {
    await this.#queue.drained();
    await Promise.all([...this.#sessions.values()].map((session) => session.close()));
  }

  #addSession(offer: Offer, handler: TransferHandler): Transfer {
    const { clock, logger } = this.#components;
    const key = hash("sha256", offer.token);
    const running = new Map<ServerResponse, Promise<void>>();
    const { promise: ended, resolve } = Promise.withResolvers<void>();
    const expiry = new SingleTimer(clock, () => void close());
    const close = (): Promise<void> => {
      if (!this.#sessions.delete(key)) return ended;
      expiry.cancel();
      for (const response of running.keys()) response.destroy();
      resolve(Promise.all(running.values()).then(() => this.#closeIfUnused()));
      return ended;
    };
    const serve = (request: IncomingMessage, response: ServerResponse): void => {
      expiry.cancel();
      // A client that has lost its power never closes its connection.
      request.socket.setKeepAlive(true, 60_000).setTimeout(0);
      const handled = handler(request, response).catch((error: unknown) => {
        logger.debug({ error }, "A transfer's request failed");
        response.destroy();
      });
      const forget = (): void => {
        running.delete(response);
        if (running.size === 0 && this.#sessions.has(key)) expiry.set(ABANDONED_MS);
      };
      running.set(response, handled.then(forget));
    };
    expiry.set(ABANDONED_MS);
    this.#sessions.set(key, { offer, ended, close, serve });
    return { offer, ended, close, socket: this.#listening?.socket };
  }

  #dispatch(request: IncomingMessage, response: ServerResponse): void {
    const login = Buffer.from(
      request.headers.authorization?.replace(/^Basic /, "") ?? "",
      "base64",
    ).toString();
    const session = this.#sessions.get(hash("sha256", login.slice(login.indexOf(":") + 1)));
    if (session === undefined) response.writeHead(401, { connection: "close" }).end();
    else session.serve(request, response);
  }

  #closeIfUnused(): Promise<void> {
    return this.#queue.run(async () => {
      if (this.#sessions.size > 0) return;
      await this.#listening?.close();
      this.#listening = undefined;
    });
  }
}

async function listen(
  { address, port, socketFolder }: ListenerOptions,
  onRequest: (...exchange: Parameters<TransferHandler>) => void,
): Promise<Listening> {
  const addresses = address === undefined ? ownAddresses() : [address];
  const keys = generateKeyPairSync("ec", { namedCurve: "P-256" });
  const commonName = "Pi-Controller transfer";
  const names = { dnsNames: [], ipAddresses: addresses };
  const { buildCertificate } = await import("@pi-controller/trust/x509");
  const certificate = await buildCertificate(
    {
      commonName,
      subjectKey: keys.publicKey,
      notBeforeMs: 0,
      notAfterMs: NO_EXPIRY_MS,
      usage: "server",
      names,
    },
    { commonName, ...keys },
  );
  const server = createServer(
    {
      cert: certificate,
      key: keys.privateKey.export({ format: "pem", type: "pkcs8" }),
      minVersion: "TLSv1.3",
      // Go clients put ChaCha20 first on boards without AES instructions.
      honorCipherOrder: false,
      handshakeTimeout: HANDSHAKE_MS,
      headersTimeout: 60_000,
      // A move is a single request, and may take hours.
      requestTimeout: 0,
      keepAliveTimeout: 120_000,
    },
    onRequest,
  );
  server.maxConnections = MAX_CONNECTIONS;
  // `closeAllConnections` would miss those that are still in their handshake.
  const sockets = new Set<Duplex>();
  server.on("connection", (socket) => sockets.add(socket.once("close", () => sockets.delete(socket))));
  await once(server.listen({ port, host: address }), "listening").catch((error: unknown) => {
    throw new MeshError("UNAVAILABLE", `Cannot listen on apps-transfer-port ${port}: ${errorMessage(error)}`);
  });
  // A failed `accept` costs only that connection.
  server.on("error", () => undefined);
  const path = `${socketFolder}/${SOCKET_NAME}`;
  // Without the socket, this node's tasks use the port.
  const local =
    socketFolder === undefined ? undefined : await listenLocally(path, onRequest).catch(() => undefined);
  return {
    socket: local && path,
    addresses,
    certificate,
    port: (server.address() as AddressInfo).port,
    async close() {
      local?.close().closeAllConnections();
      const closed = new Promise((resolve) => server.close(resolve));
      for (const socket of sockets) socket.destroy();
      await closed;
    },
  };
}

async function listenLocally(
  path: string,
  onRequest: (...exchange: Parameters<TransferHandler>) => void,
): Promise<Server> {
  await rm(path, { force: true });
  const server = createPlainServer(onRequest).on("error", () => undefined);
  server.maxConnections = MAX_CONNECTIONS;
  await once(server.listen(path), "listening");
  return server;
}

/** Loopback is for this node's own tasks. Containers' networks and link-local IPv6 addresses are useless to other nodes. */
function ownAddresses(): string[] {
  const external = Object.entries(lastingInterfaces())
    .filter(([name]) => !/^(docker|br-|veth|cni|flannel)/.test(name))
    .flatMap(([, infos = []]) => infos)
    .filter(({ address, internal }) => !internal && !address.startsWith("fe80:"));
  return ["127.0.0.1", ...external.map(({ address }) => address)].slice(0, MAX_ADDRESSES);
}
