import {
  fieldProblems,
  MeshError,
  networkErrorCause,
  parseJson,
  plainWords,
  problemText,
} from "@pi-controller/schema";
import type * as z from "zod";
import { errorOfAnswer } from "./problem.ts";
import type { ClientClock } from "./time.ts";

export interface CallOptions {
  /** Gives up after this time with DEADLINE_EXCEEDED; the client's own default otherwise. */
  readonly timeoutMs?: number;
  /** Gives up with CANCELLED when it aborts. */
  readonly signal?: AbortSignal;
}

export interface HttpRequest {
  readonly method: "GET" | "POST" | "PUT" | "DELETE";
  /** Below the base URL, with a leading slash, already encoded. */
  readonly path: string;
  readonly query?: Readonly<Record<string, string | number | boolean | readonly string[] | undefined>>;
  readonly body?: unknown;
  /** Sent as it is, in place of `body`. */
  readonly file?: Blob;
  readonly ifMatch?: string | undefined;
  readonly idempotencyKey?: string | undefined;
  /** Sent in place of the client's own credentials. */
  readonly bearer?: string;
  /** Media type of an answer that is text; JSON when left out. */
  readonly accept?: string | undefined;
  /** Statuses beside 2xx that are answers too and no errors. */
  readonly alsoAccept?: readonly number[];
}

export interface HttpAnswer<Body> {
  readonly status: number;
  readonly body: Body;
  /** From the `ETag` header, without its quotes; empty when there was none. */
  readonly revision: string;
}

export interface ClientRequest {
  readonly method: string;
  readonly headers: Record<string, string>;
  readonly body: string | Blob | null;
  readonly signal: AbortSignal;
  readonly cache: "no-store";
  readonly credentials: "same-origin";
  readonly redirect: "error";
}

/** As much of `fetch` as a client needs. */
export type ClientFetch = (url: URL, request: ClientRequest) => Promise<ClientResponse>;

export interface ClientResponse {
  readonly ok: boolean;
  readonly status: number;
  /** @param name in lower case */
  readonly headers: { get(name: string): string | null };
  text(): Promise<string>;
  /** Needed for downloads alone. */
  readonly body?: ReadableStream<Uint8Array> | null;
}

export interface Download {
  /** Under which to save it; empty when the peer gave none. */
  readonly fileName: string;
  readonly bytes: number | undefined;
  /** Throws a MeshError when it ends too early. */
  readonly content: ReadableStream<Uint8Array>;
}

interface Components {
  readonly fetch: ClientFetch;
  readonly clock: ClientClock;
}

interface Options {
  readonly baseUrl: URL;
  readonly timeoutMs: number;
  readonly credentials: ClientCredentials | undefined;
}

export type HttpConnection = ReturnType<typeof httpConnection>;

/** Makes requests to one peer's API; turns all that can go wrong into MeshErrors. */
export function httpConnection({ fetch, clock }: Components, options: Options) {
  const { baseUrl, credentials } = options;

  /**
   * @param schema what the body of the answer must be; null when there is none
   * @throws MeshError what the peer said; UNAVAILABLE when it could not be reached; DEADLINE_EXCEEDED;
   *   CANCELLED; INTERNAL when the answer makes no sense
   */
  async function ask<Schema extends z.ZodType>(
    request: HttpRequest,
    schema: Schema,
    call: CallOptions = {},
  ): Promise<HttpAnswer<z.infer<Schema>>> {
    const readAll = async (response: ClientResponse) => ({ response, text: await response.text() });
    const { response, text } = await within(request, call, readAll);
    const body = response.ok && request.accept !== undefined ? text : parseJson(text || "null");
    if (!response.ok && !request.alsoAccept?.includes(response.status)) {
      throw errorOfAnswer(response.status, body, response.headers.get("retry-after"));
    }
    const parsed = schema.safeParse(body, { error: plainWords });
    if (!parsed.success) {
      // A half-right answer to a failed request is a problem; to a good one, a peer that speaks differently.
      if (!response.ok) throw errorOfAnswer(response.status, body, response.headers.get("retry-after"));
      throw new MeshError(
        "INTERNAL",
        `Unexpected answer from the peer to ${request.method} ${request.path}: ` +
          problemText(fieldProblems(parsed.error).slice(0, 1)),
      );
    }
    const revision = (response.headers.get("etag") ?? "").replace(/^(?:W\/)?"(.*)"$/, "$1");
    return { status: response.status, body: parsed.data, revision };
  }

  /** The body of the answer alone. @throws MeshError as `ask` */
  async function read<Schema extends z.ZodType>(
    request: HttpRequest,
    schema: Schema,
    call?: CallOptions,
  ): Promise<z.infer<Schema>> {
    return (await ask(request, schema, call)).body;
  }

  /**
   * Asks for a file, which is handed on as it comes. The time that the caller gives is that until the answer begins, and then the
   * longest silence.
   *
   * @throws MeshError as `ask`, and so does the content; UNIMPLEMENTED with a `fetch` that gives no streams
   */
  async function open(request: HttpRequest, call: CallOptions = {}): Promise<Download> {
    return within(request, call, async (response, limit) => {
      const { headers, ok, status } = response;
      if (!ok) throw errorOfAnswer(status, parseJson(await response.text()), headers.get("retry-after"));
      const { body } = response;
      if (!body) throw new MeshError("UNIMPLEMENTED", "This fetch gives no streams");
      const length = headers.get("content-length");
      return {
        fileName: /filename="([^"]+)"/.exec(headers.get("content-disposition") ?? "")?.[1] ?? "",
        bytes: length === null ? undefined : Number(length),
        content: limitedContent(body, limit, `The peer at ${baseUrl.host} broke the file off`),
      };
    });
  }

  /** One HTTP exchange, with what `take` reads of its answer, within the time that the caller gives. */
  async function within<T>(
    request: HttpRequest,
    { signal, timeoutMs = options.timeoutMs }: CallOptions,
    take: (response: ClientResponse, limit: TimeLimit) => Promise<T>,
  ): Promise<T> {
    const authorization = await authorizationOf(
      request.bearer === undefined ? credentials : { bearer: request.bearer },
    );
    const limit = timeLimit(clock, timeoutMs, signal);
    try {
      const response = await fetch(urlOf(request), {
        method: request.method,
        headers: headersOf(request, authorization),
        body: request.file ?? (request.body === undefined ? null : JSON.stringify(request.body)),
        signal: limit.signal,
        cache: "no-store",
        credentials: "same-origin",
        redirect: "error",
      });
      return await take(response, limit);
    } catch (error) {
      if (error instanceof MeshError) throw error;
      throw limit.errorOf(error, `The peer at ${baseUrl.host} cannot be reached`);
    } finally {
      limit.stop();
    }
  }

  function urlOf(request: Pick<HttpRequest, "path" | "query">): URL {
    const url = new URL(baseUrl.pathname.replace(/\/$/, "") + request.path, baseUrl);
    for (const [name, value] of Object.entries(request.query ?? {})) {
      for (const each of Array.isArray(value) ? (value as readonly string[]) : [value]) {
        if (each !== undefined) url.searchParams.append(name, String(each));
      }
    }
    return url;
  }

  return { ask, read, open, url: urlOf };
}

/** An id as one segment of a path. */
export const segment = (id: string) => encodeURIComponent(id);

function headersOf(request: HttpRequest, authorization: string | undefined): Record<string, string> {
  const headers: Record<string, string> = { accept: request.accept ?? "application/json" };
  if (request.body !== undefined) headers["content-type"] = "application/json";
  if (request.file !== undefined) headers["content-type"] = "application/octet-stream";
  if (request.ifMatch !== undefined) headers["if-match"] = `"${request.ifMatch}"`;
  if (request.idempotencyKey !== undefined) headers["idempotency-key"] = request.idempotencyKey;
  if (authorization !== undefined) headers["authorization"] = authorization;
  return headers;
}

/** @param problem what is wrong when it ends too early */
function limitedContent(
  body: ReadableStream<Uint8Array>,
  limit: TimeLimit,
  problem: string,
): ReadableStream<Uint8Array> {
  const reader = body.getReader();
  return new ReadableStream({
    async pull(controller) {
      limit.start();
      try {
        const { done, value } = await reader.read();
        if (done) controller.close();
        else controller.enqueue(value);
      } catch (error) {
        throw limit.errorOf(error, problem);
      } finally {
        limit.stop();
      }
    },
    cancel: (reason) => reader.cancel(reason),
  });
}

/**
 * Who the client says it is. A page that the peer served needs none: its session cookie goes along by itself.
 * A program has an API token or a JWT.
 */
export interface ClientCredentials {
  /** Sent as `Authorization: Bearer`. A function is asked before each request and each connection of a stream. */
  readonly bearer?: string | (() => string | Promise<string>);
}

/**
 * The value of the `Authorization` header.
 *
 * @returns undefined without a bearer token; a promise only when there is a function to ask. It rejects with
 *   MeshError: the function's own, or UNAVAILABLE
 */
export function authorizationOf(
  credentials: ClientCredentials | undefined,
): string | undefined | Promise<string> {
  const bearer = credentials?.bearer;
  if (bearer === undefined) return undefined;
  return typeof bearer === "string" ? `Bearer ${bearer}` : askedFor(bearer);
}

async function askedFor(bearer: () => string | Promise<string>): Promise<string> {
  try {
    return `Bearer ${await bearer()}`;
  } catch (error) {
    if (error instanceof MeshError) throw error;
    throw new MeshError("UNAVAILABLE", "No token was given", { cause: error });
  }
}

/** Ends a request when its time is over, or when its caller gives it up. */
interface TimeLimit {
  readonly signal: AbortSignal;
  /** Counts from now on, again. */
  start(): void;
  stop(): void;
  /** @param problem what is wrong when the request failed by itself */
  errorOf(cause: unknown, problem: string): MeshError;
}

function timeLimit(clock: ClientClock, timeoutMs: number, given: AbortSignal | undefined): TimeLimit {
  const deadline = new AbortController();
  const count = () => clock.setTimer(() => deadline.abort(), timeoutMs);
  let timer = count();
  return {
    signal: given === undefined ? deadline.signal : AbortSignal.any([deadline.signal, given]),
    start() {
      timer.cancel();
      timer = count();
    },
    stop: () => timer.cancel(),
    errorOf(cause, problem) {
      if (given?.aborted) return new MeshError("CANCELLED", "The request was cancelled", { cause });
      if (!deadline.signal.aborted) {
        const why = networkErrorCause(cause);
        return new MeshError("UNAVAILABLE", why === undefined ? problem : `${problem}: ${why}`, { cause });
      }
      return new MeshError("DEADLINE_EXCEEDED", `No answer from the peer in ${timeoutMs} ms`, { cause });
    },
  };
}
