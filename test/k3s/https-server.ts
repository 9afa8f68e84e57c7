import type { IncomingMessage } from "node:http";
import { createServer } from "node:https";
import type { Socket } from "node:net";
import { buffer } from "node:stream/consumers";
import type { JsonObject } from "./client/object.ts";
import { StatusError } from "./client/status-error.ts";
import { messageOf } from "./log.ts";
import type { KeyPair } from "./pki/authority.ts";

export interface ServerTls {
  readonly serving: KeyPair;
  /** The authority of client certificates. */
  readonly clientCa: string;
}

/** Returns the body of a response, as text or JSON. A `StatusError` sets the response's status. */
export type Handler = (request: IncomingMessage, body: Buffer) => Promise<string | JsonObject>;

/** Returns a function that serves HTTPS on the connections that it is given. */
export function httpsAcceptor({ serving, clientCa }: ServerTls, handle: Handler): (socket: Socket) => void {
  const tls = { cert: serving.certificate, key: serving.key, ca: clientCa };
  const server = createServer(
    { ...tls, requestCert: true, rejectUnauthorized: false },
    (request, response) => {
      const send = (status: number, body: string | JsonObject): void => {
        const isText = typeof body === "string";
        response.writeHead(status, { "content-type": isText ? "text/plain" : "application/json" });
        response.end(isText ? body : JSON.stringify(body));
      };
      buffer(request)
        .then((body) => handle(request, body))
        .then(
          (body) => send(200, body),
          (error: unknown) => {
            const { code, reason } =
              error instanceof StatusError ? error : { code: 500, reason: "InternalError" };
            send(code, {
              kind: "Status",
              apiVersion: "v1",
              status: "Failure",
              message: messageOf(error),
              reason,
              code,
            });
          },
        );
    },
  );
  // As long as the API server's, so that clients need no new handshake for each request.
  server.keepAliveTimeout = 90_000;
  return (socket) => server.emit("connection", socket);
}
