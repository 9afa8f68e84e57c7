import { Agent, request as httpRequest, type IncomingHttpHeaders, type IncomingMessage } from "node:http";
import { FUNCTION_STATUS_HEADER, type RelayResponse } from "@pi-controller/procedures/relay";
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

/**
 * Shorter than the keep-alive time of common servers (gunicorn's is 2 s). A request that races with the server's close may
 * or may not have been read, so it could not be retried.
 */
const IDLE_MS = 1_500;

/** Calls one replica of a plain web function over HTTP/1.1. */
export class HttpClient implements FunctionClient {
  readonly #components: ClientComponents;
  readonly #endpoint: Endpoint;
  readonly #agent = new Agent({ keepAlive: true, timeout: IDLE_MS });

  constructor(components: ClientComponents, endpoint: Endpoint) {
    this.#components = components;
    this.#endpoint = endpoint;
  }

  async invoke(invocation: Invocation): Promise<RelayResponse> {
    const response = await this.#send(invocation);
    const body = await this.#components.reader.read(response);
    const { statusCode: status = 0 } = response;
    if (status < 200 || status > 599) throw invalidAnswer(`has the invalid status ${status}`);
    return { status, headers: headersOf(response.headers, invocation.authority), body };
  }

  /** Idle connections time out by themselves. */
  close(): void {}

  destroy(): void {
    this.#agent.destroy();
  }

  #send({ authority, classId, objectId, partition, request, signal }: Invocation): Promise<IncomingMessage> {
    const { body, method, query, subPath } = request;
    const headers = {
      ...request.headers,
      host: authority,
      "x-class": classId,
      "x-partition": String(partition),
      ...(objectId === undefined ? {} : { "x-object-id": objectId }),
      // Node sends the body of a GET or DELETE without any framing unless it is told the length.
      ...(body.byteLength === 0 ? {} : { "content-length": String(body.byteLength) }),
    };
    const path = `${subPath === "" ? "/" : subPath}${query === "" ? "" : `?${query}`}`;
    const { host, port } = this.#endpoint;
    return new Promise((resolve, reject) => {
      let isConnected = false;
      const outgoing = httpRequest(
        { agent: this.#agent, host, port, method, path, headers, signal },
        resolve,
      );
      outgoing.once("socket", (socket) => {
        isConnected = outgoing.reusedSocket;
        if (isConnected) return;
        const timer = this.#components.clock.setTimer(
          () => outgoing.destroy(new Error("Timeout")),
          CONNECT_TIMEOUT_MS,
        );
        socket.once("close", () => timer.cancel());
        socket.once("connect", () => {
          timer.cancel();
          isConnected = true;
        });
      });
      outgoing.on("error", (error) => reject(isConnected ? connectionLost(error) : cannotConnect(error)));
      outgoing.once("upgrade", (_response, socket) => {
        socket.destroy();
        reject(invalidAnswer("tried to switch to another protocol"));
      });
      outgoing.end(body);
    });
  }
}

function headersOf(received: IncomingHttpHeaders, authority: string): Record<string, string> {
  const headers: Record<string, string> = { [FUNCTION_STATUS_HEADER]: "HTTP" };
  for (const [name, value] of Object.entries(received))
    if (typeof value === "string") headers[name] ??= value;
  // Many servers build redirects from the Host header.
  const url = URL.parse(received.location ?? "");
  if (url?.hostname === authority) headers["location"] = `${url.pathname}${url.search}${url.hash}`;
  return headers;
}
