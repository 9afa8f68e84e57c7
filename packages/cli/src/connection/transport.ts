import { type IncomingMessage, request as requestPlain } from "node:http";
import { request as requestByTls } from "node:https";
import { connect } from "node:net";
import { pipeline, Readable } from "node:stream";
import { text } from "node:stream/consumers";
import type { ReadableStream } from "node:stream/web";
import type { ClientFetch, ClientOptions, ClientRequest } from "@pi-controller/client";

export type Transport = Required<Pick<ClientOptions, "fetch">> & Pick<ClientOptions, "WebSocket">;

/**
 * Requests to a mesh.
 *
 * @param rootCertificate in PEM: that one alone is believed; null for what the system trusts
 * @param socketPath of a Unix socket to ask over
 */
export function transportOf(rootCertificate: string | null, socketPath?: string): Transport {
  return { fetch: quickFetch(socketPath === undefined ? trustIn(rootCertificate) : { socketPath }) };
}

/** The same with streams. What they take is loaded only then, and works where Node has no WebSockets of its own. */
export async function streamingTransportOf(
  rootCertificate: string | null,
  socketPath?: string,
): Promise<Transport> {
  const { WebSocket: Socket } = await import("ws");
  const way =
    socketPath === undefined
      ? trustIn(rootCertificate)
      : { createConnection: () => connect({ path: socketPath }) };
  class TrustingSocket extends Socket {
    constructor(url: URL, options: object = {}) {
      super(url, { ...options, ...way });
    }
  }
  return {
    ...transportOf(rootCertificate, socketPath),
    WebSocket: TrustingSocket as unknown as typeof WebSocket,
  };
}

/** What to give TLS: this root certificate alone, or nothing where the system trusts the page. */
export function trustIn(rootCertificate: string | null): { readonly ca?: string } {
  return rootCertificate === null ? {} : { ca: rootCertificate };
}

interface Way {
  readonly ca?: string;
  readonly socketPath?: string;
}

/**
 * As `fetch`, for what a client needs: Node's own takes longer to load than all else that a command does.
 *
 * @param way the root certificate to believe, if it is not one of the system's, or the Unix socket to ask over
 * @param onAnswer is told of each answer, whose headers a client does not see
 */
export function quickFetch(way: Way, onAnswer: (answer: IncomingMessage) => void = () => {}): ClientFetch {
  return (url, request) => ask(url, request, way, onAnswer);
}

async function ask(
  url: URL,
  { body, headers, method, signal }: ClientRequest,
  way: Way,
  onAnswer: (answer: IncomingMessage) => void,
): ReturnType<ClientFetch> {
  const request = url.protocol === "https:" ? requestByTls : requestPlain;
  const answer = await new Promise<IncomingMessage>((resolve, reject) => {
    const options = { method, headers, signal, agent: false, ...way } as const;
    const asked = request(url, options, resolve).once("error", reject);
    if (body === null || typeof body === "string") {
      asked.end(body);
    } else {
      asked.setHeader("content-length", body.size);
      pipeline(Readable.fromWeb(body.stream() as ReadableStream), asked, (error) => error && reject(error));
    }
  });
  onAnswer(answer);
  const status = answer.statusCode ?? 0;
  return {
    ok: status >= 200 && status < 300,
    status,
    headers: { get: (name) => [answer.headers[name]].flat()[0] ?? null },
    text: () => text(answer),
    get body() {
      return Readable.toWeb(answer) as globalThis.ReadableStream<Uint8Array>;
    },
  };
}
