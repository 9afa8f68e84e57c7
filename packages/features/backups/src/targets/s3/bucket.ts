import { Agent as HttpAgent, type IncomingHttpHeaders } from "node:http";
import { Agent as HttpsAgent } from "node:https";
import type { Readable } from "node:stream";
import { setTimeout as sleep } from "node:timers/promises";
import { createSecureContext } from "node:tls";
import type { S3 } from "@aws-sdk/client-s3";
import { errorCode, trustedAuthorities } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { defaultRegion } from "./s3-address.ts";
import {
  connectionError,
  expectedRegion,
  type FailedRequest,
  isWebPage,
  isWrongRegion,
  S3Refusal,
  s3ErrorCode,
} from "./s3-errors.ts";
import { type SdkOptions, sdkClient } from "./sdk-client.ts";

/** How long a connection may be idle. Shorter than `pictl` waits, so that a user sees the cause. */
const IDLE_MS = 25_000;
/** For large uploads, which wait in buffers on a slow line, and which the server then has to store. */
const SLOW_IDLE_MS = 300_000;
/** Above a page of 1,000 of the longest keys. */
const MAX_ANSWER_BYTES = 2 * 1024 ** 2;
/** A large file takes hundreds of requests. The SDK would retry neither a streamed upload nor a download that breaks off. */
const RETRY_PAUSES_MS = [200, 1_000];
const TRANSIENT_STATUSES = new Set([429, 500, 502, 503, 504]);
const TRANSIENT_ERRORS = new Set(["ECONNRESET", "EPIPE"]);

export interface BucketOptions extends Pick<SdkOptions, "address" | "credentials"> {
  /** If undefined, requests switch to the region that the server asks for. */
  readonly region: string | undefined;
}

interface RawResponse {
  readonly statusCode: number;
  readonly headers: IncomingHttpHeaders;
  body: Readable | Uint8Array;
}

/** The connection to one folder of a bucket. */
export class Bucket {
  readonly #options: BucketOptions;
  readonly #agent: HttpAgent;
  #region: string;
  #isClosed = false;

  static async open(options: BucketOptions): Promise<Bucket> {
    if (options.address.server.protocol === "http:")
      return new Bucket(options, new HttpAgent({ keepAlive: true }));
    const secureContext = createSecureContext({ ca: await trustedAuthorities() });
    return new Bucket(options, new HttpsAgent({ keepAlive: true, secureContext }));
  }

  private constructor(options: BucketOptions, agent: HttpAgent) {
    this.#options = options;
    this.#agent = agent;
    this.#region = options.region ?? defaultRegion(options.address.server.hostname);
  }

  /** A file's address, as the SDK takes it. */
  locate(name: string): { readonly Bucket: string; readonly Key: string } {
    const { bucket, folders } = this.#options.address;
    return { Bucket: bucket, Key: [...folders, name].join("/").toWellFormed() };
  }

  /**
   * Runs one request, and repeats it after transient failures.
   *
   * @param options `isSlow` if the server may need minutes to answer
   * @throws S3Refusal; MeshError UNAVAILABLE
   */
  async run<T>(
    action: FailedRequest["action"],
    work: (s3: S3) => Promise<T>,
    { isSlow = false } = {},
  ): Promise<T> {
    const idleMs = isSlow ? SLOW_IDLE_MS : IDLE_MS;
    for (let attempt = 0; ; attempt++) {
      try {
        return await work(this.#client(action, idleMs));
      } catch (error) {
        const pauseMs = RETRY_PAUSES_MS[attempt];
        if (pauseMs === undefined || !(this.#switchRegion(error) || isTransient(error)))
          throw error instanceof MeshError ? error : connectionError(error, this.#options.address, idleMs);
        await sleep(pauseMs);
      }
    }
  }

  close(): void {
    this.#isClosed = true;
    this.#agent.destroy();
  }

  /** A client cannot change its region or timeout, so each attempt gets its own. They share the connections. */
  #client(action: FailedRequest["action"], idleMs: number): S3 {
    const { address, credentials } = this.#options;
    const region = this.#region;
    const s3 = sdkClient({ address, agent: this.#agent, credentials, idleMs, region });
    // It runs before the SDK's parser, which would take a web page or an empty list for a success.
    s3.middlewareStack.add(
      (next, { commandName }) =>
        async (request) => {
          if (this.#isClosed) throw new Error("the connection was closed");
          const result = await next(request);
          const response = result.response as RawResponse;
          const { headers, statusCode: status } = response;
          if (status < 300 && commandName === "GetObjectCommand") return result;
          response.body = await readAnswer(response.body as Readable);
          const answer = { status, headers, text: response.body.toString() };
          if (status >= 300 || s3ErrorCode(answer) !== undefined || isWebPage(answer))
            throw new S3Refusal(answer, { ...credentials, action, address, region, nowMs: Date.now() });
          if (commandName?.startsWith("List") && !/<\/List\w+Result>/.test(answer.text))
            throw incompleteList();
          return result;
        },
      { step: "deserialize", priority: "low" },
    );
    return s3;
  }

  /** @returns whether the error named another region, which later requests now use */
  #switchRegion(error: unknown): boolean {
    if (this.#options.region !== undefined || !(error instanceof S3Refusal)) return false;
    const region = expectedRegion(error.answer, error.region);
    if (region === undefined || !isWrongRegion(error.answer, error.region)) return false;
    this.#region = region;
    return true;
  }
}

export function incompleteList(): MeshError {
  return new MeshError("UNAVAILABLE", "The S3 server sent an incomplete list of files");
}

export function isTransient(error: unknown): boolean {
  if (!(error instanceof S3Refusal)) return TRANSIENT_ERRORS.has(errorCode(error) ?? "");
  return TRANSIENT_STATUSES.has(error.answer.status) || s3ErrorCode(error.answer) === "InternalError";
}

async function readAnswer(body: Readable): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of body as AsyncIterable<Buffer>) {
    chunks.push(chunk);
    bytes += chunk.length;
    if (bytes >= MAX_ANSWER_BYTES) break;
  }
  return Buffer.concat(chunks);
}
