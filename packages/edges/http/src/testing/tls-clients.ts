import { once } from "node:events";
import type { IncomingHttpHeaders, IncomingMessage, OutgoingHttpHeaders } from "node:http";
import { type ClientHttp2Session, type ClientHttp2Stream, connect } from "node:http2";
import { request } from "node:https";
import { text } from "node:stream/consumers";
import type { ConnectionOptions } from "node:tls";
import { outsideAuthority } from "@pi-controller/trust/own-certificates-testing";
import { onTestFinished } from "vitest";
import type { SecureContextSource } from "../http/tls.ts";

export const authority = await outsideAuthority();
const context = { ...(await authority.issue(["door.local", "home.local"])), ca: authority.root };
const tls: SecureContextSource = { secureContext: () => context, observe: () => () => {} };

/** The settings for an API that serves only TLS, with a certificate for `door.local` and `home.local`. */
export const overTls = { plainHttp: "never", tls } as const;

export interface Answer {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly text: string;
}

interface Sending {
  readonly method?: string;
  readonly headers?: OutgoingHttpHeaders;
  /** Sent as JSON, without its length. */
  readonly body?: unknown;
  readonly tls?: Pick<ConnectionOptions, "cert" | "key" | "servername">;
}

/** Opens an HTTP/2 connection, which is closed when the test ends. */
export function http2Session(url: string, options: Sending["tls"] = {}): ClientHttp2Session {
  const session = connect(url, { rejectUnauthorized: false, ...options });
  onTestFinished(() => session.destroy());
  return session.on("error", () => {});
}

/** Reads a whole response. Rejects if the stream fails. */
export function answerOf(stream: ClientHttp2Stream): Promise<Answer> {
  return new Promise((resolve, reject) => {
    let [head, received] = [{ status: 0, headers: {} }, ""];
    stream.on("response", (headers) => {
      head = { status: Number(headers[":status"]), headers };
    });
    stream.setEncoding("utf8").on("data", (part: string) => {
      received += part;
    });
    stream.on("error", reject).on("close", () => resolve({ ...head, text: received }));
  });
}

const typeOf = (body: unknown) => (body === undefined ? {} : { "content-type": "application/json" });

async function sendHttp1(url: string, { method, headers, body, tls }: Sending = {}): Promise<Answer> {
  const options = { method, headers: { ...typeOf(body), ...headers }, agent: false, ...tls };
  const sent = request(url, { ...options, rejectUnauthorized: false });
  if (body !== undefined) sent.write(JSON.stringify(body));
  const [response] = (await once(sent.end(), "response")) as [IncomingMessage];
  return { status: response.statusCode ?? 0, headers: response.headers, text: await text(response) };
}

export function sendHttp2(url: string, sending: Sending = {}): Promise<Answer> {
  const { method = "GET", headers: { host, ...headers } = {}, body, tls } = sending;
  const { pathname, search, host: urlHost } = new URL(url);
  const target = { ":method": method, ":path": pathname + search, ":authority": host ?? urlHost };
  const stream = http2Session(url, tls).request({ ...target, ...typeOf(body), ...headers });
  return answerOf(body === undefined ? stream.end() : stream.end(JSON.stringify(body)));
}

/** For `describe.each`: a function for each protocol, which sends one request on a new connection. */
export const protocols = [
  ["HTTP/1.1", sendHttp1],
  ["HTTP/2", sendHttp2],
] as const;
