import { Agent as HttpAgent, get as httpGet, type IncomingMessage } from "node:http";
import { Agent as HttpsAgent, get as httpsGet } from "node:https";
import { readUpTo } from "@pi-controller/runtime";
import { describeNetworkError, MeshError } from "@pi-controller/schema";

export interface WebFile {
  /** Null when the server does not say. */
  readonly bytes: number | null;
  readonly content: AsyncIterable<Uint8Array>;
  /** Must be called, however much of the content was read. */
  readonly close: () => void;
}

type Environment = Readonly<Record<string, string | undefined>>;

interface Agents {
  readonly http: HttpAgent;
  readonly https: HttpsAgent;
}

const SILENCE_MS = 30_000;
const MAX_REDIRECTS = 5;
/** The maximum number of times that an interrupted download is resumed. */
const MAX_RESUMES = 10;

/** Downloads from web servers. It follows redirects, but not from HTTPS to HTTP. */
export class WebClient {
  readonly #env: Environment;
  /** Created on first use, because the second one loads TLS. */
  #agents: Agents | undefined;

  /** @param env supplies `HTTPS_PROXY`, `HTTP_PROXY` and `NO_PROXY` */
  constructor(env: Environment) {
    this.#env = env;
  }

  /** Reads a small file that may change, so caches on the way have to revalidate it. @throws MeshError NOT_FOUND, UNAVAILABLE */
  async text(url: string, maxBytes: number, signal: AbortSignal): Promise<string> {
    const response = await this.#get(url, signal, { "cache-control": "no-cache" });
    const content = await readUpTo(response, maxBytes).catch((error: unknown) => {
      throw failure(url, error, signal);
    });
    if (content.length > maxBytes) throw downloadError(url, "the response is too large");
    return content.toString("utf8");
  }

  /** @throws MeshError NOT_FOUND, UNAVAILABLE; so does reading the content */
  async file(url: string, signal: AbortSignal): Promise<WebFile> {
    const response = await this.#get(url, signal);
    const length = response.headers["content-length"];
    const bytes = length === undefined ? null : Number(length);
    return { bytes, content: this.#content(url, response, bytes, signal), close: () => response.destroy() };
  }

  /** Resumes after a broken connection, if the server supports that. */
  async *#content(
    url: string,
    first: IncomingMessage,
    bytes: number | null,
    signal: AbortSignal,
  ): AsyncGenerator<Uint8Array> {
    let response = first;
    let done = 0;
    for (let resumes = 0; ; resumes++) {
      let reason = "the connection was interrupted";
      try {
        for await (const chunk of response as AsyncIterable<Buffer>) {
          done += chunk.byteLength;
          yield chunk;
        }
        if (bytes === null || done === bytes) return;
      } catch (error) {
        if (signal.aborted) throw failure(url, error, signal);
        reason = describeNetworkError(error);
      }
      if (bytes === null || resumes >= MAX_RESUMES) throw downloadError(url, reason);
      response = await this.#get(url, signal, { range: `bytes=${done}-` });
      const range = response.headers["content-range"];
      if (response.statusCode !== 206 || range?.startsWith(`bytes ${done}-`) !== true) {
        response.destroy();
        throw downloadError(url, reason);
      }
    }
  }

  async #get(
    url: string,
    signal: AbortSignal,
    headers: Record<string, string> = {},
  ): Promise<IncomingMessage> {
    let target = new URL(url);
    for (let redirects = 0; redirects <= MAX_REDIRECTS; redirects++) {
      const response = await this.#ask(target, signal, headers);
      const { statusCode = 0 } = response;
      if (statusCode === 200 || statusCode === 206) return response;
      response.destroy();
      const { location } = response.headers;
      if (statusCode === 404) throw new MeshError("NOT_FOUND", `${url} not found`);
      if (statusCode < 300 || statusCode > 399 || location === undefined) {
        throw downloadError(url, `the server responded with status ${statusCode}`);
      }
      const next = URL.parse(location, target.href);
      if (next === null) throw downloadError(url, "the server redirected to an invalid address");
      if (next.protocol !== "https:" && next.protocol !== target.protocol) {
        throw downloadError(
          url,
          `the server redirected to ${next.protocol}//${next.host}, which is not encrypted`,
        );
      }
      target = next;
    }
    throw downloadError(url, "too many redirects");
  }

  #ask(url: URL, signal: AbortSignal, headers: Record<string, string>): Promise<IncomingMessage> {
    return new Promise((resolve, reject) => {
      const isSecure = url.protocol === "https:";
      this.#agents ??= createAgents(url, this.#env);
      const agent = isSecure ? this.#agents.https : this.#agents.http;
      const options = { agent, headers: { "user-agent": "pi-controller", ...headers }, signal };
      const request = (isSecure ? httpsGet : httpGet)(url, options, resolve);
      request.setTimeout(SILENCE_MS, () => request.destroy(new Error("no data received for 30 s")));
      request.on("error", (error) => reject(failure(url.href, error, signal)));
      // After "101 Switching Protocols", Node emits neither a response nor an error.
      request.on("close", () => reject(downloadError(url.href, "the connection was closed")));
    });
  }
}

function createAgents(url: URL, env: Environment): Agents {
  const proxyEnv = { ...env };
  try {
    return { http: new HttpAgent({ proxyEnv }), https: new HttpsAgent({ proxyEnv }) };
  } catch {
    // Node's error quotes the address, with its password.
    throw downloadError(url.href, "HTTP_PROXY or HTTPS_PROXY is not a valid address");
  }
}

function failure(url: string, error: unknown, signal: AbortSignal): MeshError {
  if (error instanceof MeshError) return error;
  if (signal.aborted && signal.reason instanceof MeshError) return signal.reason;
  return downloadError(url, signal.aborted ? "the request timed out" : describeNetworkError(error), error);
}

/** An error that names the server, and not the whole URL. */
export function downloadError(url: string, reason: string, cause?: unknown): MeshError {
  return new MeshError("UNAVAILABLE", `Download from ${new URL(url).host} failed: ${reason}`, { cause });
}
