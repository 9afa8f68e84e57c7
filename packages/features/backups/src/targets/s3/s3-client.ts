import { hash } from "node:crypto";
import { Agent as HttpAgent, request as httpRequest, type IncomingMessage } from "node:http";
import { Agent as HttpsAgent, request as httpsRequest } from "node:https";
import { setTimeout as sleep } from "node:timers/promises";
import { createSecureContext } from "node:tls";
import { errorCode, trustedAuthorities } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import type { RequestBody } from "./request-body.ts";
import { defaultRegion, type S3Address } from "./s3-address.ts";
import {
  connectionError,
  expectedRegion,
  isWebPage,
  isWrongRegion,
  refusalError,
  type S3Answer,
  s3ErrorCode,
} from "./s3-errors.ts";
import { type S3Credentials, signedHeaders, uriEncode } from "./signature.ts";

/** How long a connection may be idle. Shorter than `pictl` waits, so that a user sees the cause. */
const IDLE_MS = 25_000;
/** For large uploads, which wait in buffers on a slow line, and which the server then has to store. */
const SLOW_IDLE_MS = 300_000;
const SMALL_BODY_BYTES = 64 * 1024;
const MAX_ANSWER_BYTES = 64 * 1024;
/** A large file takes hundreds of requests, so one transient failure must not abort it. */
const RETRY_PAUSES_MS = [200, 1_000];
const TRANSIENT_STATUSES = new Set([429, 500, 502, 503, 504]);
const TRANSIENT_ERRORS = new Set(["ECONNRESET", "EPIPE"]);
const ACTIONS = { GET: "read", PUT: "write", POST: "write", DELETE: "delete" } as const;

export interface S3Request {
  readonly method: keyof typeof ACTIONS;
  /** The file, within the address's folder; undefined for the bucket itself. */
  readonly name: string | undefined;
  readonly query?: Readonly<Record<string, string>>;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: RequestBody;
  /** Whether the server may need minutes to answer. */
  readonly isSlow?: boolean;
}

export interface S3ClientOptions {
  readonly address: S3Address;
  readonly credentials: S3Credentials;
  /** If undefined, the client switches to the region that the server asks for. */
  readonly region: string | undefined;
}

/** A request that the server refused. The answer lets callers handle the refusals that they expect. */
export class S3ResponseError extends MeshError {
  readonly #answer: S3Answer;

  constructor({ code, details, message }: MeshError, answer: S3Answer) {
    super(code, message, details);
    this.#answer = answer;
  }

  get answer(): S3Answer {
    return this.#answer;
  }
}

/** Sends signed requests for the files of one folder. Its methods throw S3ResponseError, or MeshError UNAVAILABLE. */
export class S3Client {
  readonly #options: S3ClientOptions;
  readonly #agent: HttpAgent;
  readonly #closed = new AbortController();
  #region: string;

  static async open(options: S3ClientOptions): Promise<S3Client> {
    if (options.address.server.protocol === "http:")
      return new S3Client(options, new HttpAgent({ keepAlive: true }));
    const secureContext = createSecureContext({ ca: await trustedAuthorities() });
    return new S3Client(options, new HttpsAgent({ keepAlive: true, secureContext }));
  }

  private constructor(options: S3ClientOptions, agent: HttpAgent) {
    this.#options = options;
    this.#agent = agent;
    this.#region = options.region ?? defaultRegion(options.address.server.hostname);
  }

  /** Sends a request whose answer is a short document, or empty. */
  call(request: S3Request): Promise<S3Answer> {
    return this.stream(request, async (response) => {
      const answer = await readAnswer(response);
      // S3 reports some failures with status 200, and so does a web server that is not S3 at all.
      if (s3ErrorCode(answer) !== undefined || isWebPage(answer)) throw this.#refusal(request, answer);
      return answer;
    });
  }

  /** Sends a request and retries it after transient failures. @param read consumes each successful response */
  async stream<T>(request: S3Request, read: (response: IncomingMessage) => Promise<T>): Promise<T> {
    for (let attempt = 0; ; attempt++) {
      try {
        const response = await this.#send(request);
        if ((response.statusCode ?? 0) >= 300) throw this.#refusal(request, await readAnswer(response));
        return await read(response);
      } catch (error) {
        const pauseMs = RETRY_PAUSES_MS[attempt];
        if (pauseMs === undefined || this.#closed.signal.aborted) throw this.#explain(error);
        if (this.#switchRegion(error)) continue;
        if (!isTransient(error)) throw this.#explain(error);
        await sleep(pauseMs);
      }
    }
  }

  close(): void {
    this.#closed.abort();
    this.#agent.destroy();
  }

  #send(request: S3Request): Promise<IncomingMessage> {
    const { body, isSlow = (body?.bytes ?? 0) > SMALL_BODY_BYTES, method } = request;
    const { server } = this.#options.address;
    const timeout = isSlow ? SLOW_IDLE_MS : IDLE_MS;
    const options = {
      ...this.#sign(request),
      method,
      timeout,
      agent: this.#agent,
      signal: this.#closed.signal,
    };
    return new Promise((resolve, reject) => {
      const outgoing = (server.protocol === "https:" ? httpsRequest : httpRequest)(server, options);
      let incoming: IncomingMessage | undefined;
      outgoing.on("error", reject).on("response", (response) => {
        incoming = response;
        // A server may refuse an upload before it has received all of it.
        response.on("close", () => outgoing.writableFinished || outgoing.destroy());
        resolve(response);
      });
      outgoing.on("timeout", () => {
        (incoming ?? outgoing).destroy(new Error(`it did not respond for ${timeout / 1_000} seconds`));
      });
      const content = body?.open().on("error", (error) => outgoing.destroy(error));
      outgoing.on("close", () => content?.destroy());
      if (content === undefined) outgoing.end();
      else content.pipe(outgoing);
    });
  }

  #sign({ body, headers, method, name, query = {} }: S3Request) {
    const { address, credentials } = this.#options;
    const key = name === undefined ? [] : [...address.folders, ...name.split("/")];
    const path = `/${[address.bucket, ...key].map(uriEncode).join("/")}`;
    const search = Object.entries(query)
      .toSorted(([one], [other]) => (one < other ? -1 : 1))
      .map(([key, value]) => `${key}=${uriEncode(value)}`)
      .join("&");
    const signed = signedHeaders(
      {
        method,
        path,
        query: search,
        headers: { host: address.server.host },
        bodySha256: body?.sha256 ?? hash("sha256", ""),
      },
      { ...credentials, region: this.#region, now: new Date() },
    );
    const ofBody = body && { "content-length": String(body.bytes), "content-md5": body.md5 };
    return {
      path: search === "" ? path : `${path}?${search}`,
      headers: { ...headers, ...ofBody, ...signed },
    };
  }

  /** @returns whether the error named another region, which later requests now use */
  #switchRegion(error: unknown): boolean {
    if (this.#options.region !== undefined || !(error instanceof S3ResponseError)) return false;
    const region = expectedRegion(error.answer, this.#region);
    if (region === undefined || !isWrongRegion(error.answer, this.#region)) return false;
    this.#region = region;
    return true;
  }

  #refusal({ method }: S3Request, answer: S3Answer): S3ResponseError {
    const { address, credentials } = this.#options;
    const { secretAccessKey } = credentials;
    const request = {
      address,
      action: ACTIONS[method],
      region: this.#region,
      secretAccessKey,
      nowMs: Date.now(),
    };
    return new S3ResponseError(refusalError(answer, request), answer);
  }

  #explain(error: unknown): MeshError {
    return error instanceof MeshError ? error : connectionError(error, this.#options.address);
  }
}

function isTransient(error: unknown): boolean {
  if (!(error instanceof S3ResponseError)) return TRANSIENT_ERRORS.has(errorCode(error) ?? "");
  return TRANSIENT_STATUSES.has(error.answer.status) || s3ErrorCode(error.answer) === "InternalError";
}

async function readAnswer(response: IncomingMessage): Promise<S3Answer> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of response as AsyncIterable<Buffer>) {
    chunks.push(chunk);
    bytes += chunk.length;
    if (bytes >= MAX_ANSWER_BYTES) break;
  }
  return {
    status: response.statusCode ?? 0,
    headers: response.headers,
    text: Buffer.concat(chunks).toString(),
  };
}
