import { type IncomingMessage, type ServerResponse, STATUS_CODES } from "node:http";
import { createServer, type Server } from "node:https";
import type { Duplex } from "node:stream";
import { answerError } from "../api/api-server.ts";
import type { User } from "../api/authorization.ts";
import { asStatusError } from "../api/registry.ts";
import { StatusError, unauthorized } from "../api/status.ts";
import { FatalError } from "../log.ts";
import type { KeyPair } from "../pki/authority.ts";

export interface Handlers {
  /** Undefined as long as the server cannot know anybody. */
  readonly identify: ((request: IncomingMessage) => Promise<User | undefined>) | undefined;
  readonly handle: (
    path: string,
    request: IncomingMessage,
    response: ServerResponse,
    user: User,
  ) => Promise<void>;
  readonly upgrade: (request: IncomingMessage, socket: Duplex, head: Buffer, user: User) => Promise<void>;
}

export interface ListenerOptions {
  readonly address: string | undefined;
  readonly port: number;
  readonly serving: KeyPair;
  readonly serverCa: string;
  readonly clientCa: string;
}

/** Port 6443. Says who the cluster is to everybody, and anything else only to clients that it knows. */
export class Listener {
  readonly #options: ListenerOptions;
  readonly #server: Server;
  #handlers: Handlers | undefined;

  constructor(options: ListenerOptions) {
    this.#options = options;
    const { serving, serverCa, clientCa } = options;
    this.#server = createServer(
      {
        cert: serving.certificate + serverCa,
        key: serving.key,
        ca: clientCa,
        requestCert: true,
        rejectUnauthorized: false,
        minVersion: "TLSv1.2",
      },
      (request, response) => {
        this.#answer(request, response).catch((error: unknown) => answerError(response, error));
      },
    );
    this.#server.on("upgrade", (request, socket, head: Buffer) => {
      socket.on("error", () => {});
      this.#upgrade(request, socket, head).catch((error: unknown) => {
        const { code, message } = asStatusError(error);
        socket.end(`HTTP/1.1 ${code} ${STATUS_CODES[code]}\r\nconnection: close\r\n\r\n${message}`);
      });
    });
    // Watches stay open for as long as they like.
    this.#server.requestTimeout = 0;
    // As long as those of Kubernetes' API server: clients need no new handshake for each look.
    this.#server.keepAliveTimeout = 90_000;
  }

  /** @throws FatalError when the port is taken */
  listen(): Promise<void> {
    const { address, port } = this.#options;
    return new Promise((resolve, reject) => {
      this.#server.once("error", (error: NodeJS.ErrnoException) => {
        const isTaken = error.code === "EADDRINUSE";
        const where = `listen tcp ${address ?? ""}:${port}: bind`;
        reject(new FatalError(`${where}: ${isTaken ? "address already in use" : error.message}`));
      });
      this.#server.listen({ port, ...(address === undefined ? {} : { host: address }) }, resolve);
    });
  }

  /** From now on it answers all that there is. */
  serve(handlers: Handlers): void {
    this.#handlers = handlers;
  }

  close(): Promise<void> {
    this.#server.closeAllConnections();
    return new Promise((resolve) => {
      this.#server.close(() => resolve());
    });
  }

  async #upgrade(request: IncomingMessage, socket: Duplex, head: Buffer): Promise<void> {
    const user = await this.#handlers?.identify?.(request);
    if (user === undefined) throw unauthorized();
    await this.#handlers?.upgrade(request, socket, head, user);
  }

  async #answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const path = (request.url ?? "/").split("?")[0] as string;
    if (path === "/cacerts") {
      response.writeHead(200, { "content-type": "text/plain" }).end(this.#options.serverCa);
      return;
    }
    if (path === "/ping") {
      response.end("pong");
      return;
    }
    if (this.#handlers?.identify === undefined)
      throw new StatusError(503, "ServiceUnavailable", "apiserver not ready");
    const user = await this.#handlers.identify(request);
    if (user === undefined) throw unauthorized();
    await this.#handlers.handle(path, request, response, user);
  }
}
