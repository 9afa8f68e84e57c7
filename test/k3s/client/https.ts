import type { IncomingMessage } from "node:http";
import { Agent, type RequestOptions, request } from "node:https";
import type { SecureContextOptions } from "node:tls";

export interface HttpsAnswer {
  readonly status: number;
  readonly statusText: string;
  readonly body: string;
}

export interface Credentials extends SecureContextOptions {
  /** Value of the `Authorization` header. */
  readonly authorization?: string | undefined;
  /** Only for fetching the certificate that later connections are verified against. */
  readonly trustsAnybody?: boolean;
  readonly ALPNProtocols?: string[];
}

export interface Ask {
  readonly method?: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string | Buffer;
  readonly timeoutMs?: number;
}

const TIMEOUT_MS = 10_000;

/** An HTTPS client with persistent connections. */
export class HttpsClient {
  readonly #agent: Agent;
  readonly #authorization: string | undefined;

  constructor({ authorization, trustsAnybody = false, ...tls }: Credentials) {
    this.#agent = new Agent({ ...tls, keepAlive: true, rejectUnauthorized: !trustsAnybody });
    this.#authorization = authorization;
  }

  /** @throws Error if there is no response; an error status does not throw */
  async ask(url: string, ask: Ask = {}): Promise<HttpsAnswer> {
    const response = await this.open(url, { ...ask, timeoutMs: ask.timeoutMs ?? TIMEOUT_MS });
    const chunks: Buffer[] = [];
    for await (const chunk of response as AsyncIterable<Buffer>) chunks.push(chunk);
    const { statusCode = 0, statusMessage = "" } = response;
    return {
      status: statusCode,
      statusText: `${statusCode} ${statusMessage}`,
      body: Buffer.concat(chunks).toString(),
    };
  }

  /** Sends a request, and returns the response as soon as it starts. */
  open(url: string, { method = "GET", headers = {}, body, timeoutMs }: Ask): Promise<IncomingMessage> {
    const authorization = this.#authorization === undefined ? {} : { authorization: this.#authorization };
    const options: RequestOptions = {
      agent: this.#agent,
      method,
      headers: {
        ...authorization,
        ...headers,
        ...(body === undefined ? {} : { "content-length": Buffer.byteLength(body) }),
      },
      ...(timeoutMs === undefined ? {} : { signal: AbortSignal.timeout(timeoutMs) }),
    };
    return new Promise((resolve, reject) => {
      request(url, options, resolve).on("error", reject).end(body);
    });
  }

  close(): void {
    this.#agent.destroy();
  }
}
