import {
  FUNCTION_STATUS_HEADER,
  type OutgoingRelayRequest,
  type ReceivedRelayResponse,
} from "@pi-controller/procedures/relay";
import { type HttpMethod, JSON_LINES } from "@pi-controller/procedures/route";
import {
  fieldError,
  fieldProblems,
  MeshError,
  parseJson,
  problemText,
  RECENT_CODE_FIELD,
} from "@pi-controller/schema";
import type * as z from "zod";
import type { CallOptions, DryRunOption } from "./call-options.ts";
import { authorizationOf, type ClientCredentials } from "./credentials.ts";
import type { ClientFetch, ClientRequest, ClientResponse } from "./fetch-types.ts";
import { chunksOf, jsonLines } from "./json-lines.ts";
import { parseAnswer } from "./open-answers.ts";
import { errorOfAnswer } from "./problem.ts";
import { RequestTimeout } from "./request-timeout.ts";
import type { ClientClock } from "./time.ts";

export interface HttpRequest {
  readonly method: HttpMethod;
  /** Below the base URL, with a leading slash, already encoded. */
  readonly path: string;
  readonly query?: Readonly<Record<string, string | number | boolean | readonly string[] | undefined>>;
  readonly body?: unknown;
  /** Sent as it is, in place of `body`. */
  readonly file?: Blob;
  readonly ifMatch?: string | readonly string[] | undefined;
  readonly idempotencyKey?: string | undefined;
  /** Sent in place of the client's own credentials. */
  readonly bearer?: string;
  /** Media type of a text response; JSON by default. */
  readonly accept?: string | undefined;
  /** Statuses besides 2xx that do not count as errors. */
  readonly alsoAccept?: readonly number[];
}

/** A request whose method and headers the caller has chosen. */
interface AnyRequest extends Omit<HttpRequest, "method"> {
  readonly method: string;
  /** Replace the usual ones. */
  readonly headers?: Readonly<Record<string, string>>;
  readonly redirect?: ClientRequest["redirect"];
}

export interface HttpAnswer<Body> {
  readonly status: number;
  readonly body: Body;
  /** From the `ETag` header, without its quotes; empty when there was none. */
  readonly revision: string;
}

export interface Download {
  /** The suggested file name; empty if the peer gave none. */
  readonly fileName: string;
  readonly bytes: number | undefined;
  /** Throws a MeshError when it ends too early. */
  readonly content: ReadableStream<Uint8Array>;
}

/**
 * Called when a change needs a recent code of the user's second factor. It should get one, and call `second-factor.verify`.
 * The change is sent again when it resolves, and fails with its error when it rejects.
 *
 * @param password the user's password, if the change has it
 */
export type CodePrompt = (password: string | undefined) => Promise<unknown>;

interface HttpComponents {
  readonly onCodeNeeded?: CodePrompt | undefined;
  readonly fetch: ClientFetch;
  readonly clock: ClientClock;
}

type AnyOptions = CallOptions & Partial<DryRunOption>;

/** The fields of a request that make the peer hash a password. */
const HASHED_FIELDS = ["password", "newPassword", "piPassword"] as const;

interface HttpOptions {
  readonly baseUrl: URL;
  readonly timeoutMs: number;
  /** Replaces `timeoutMs` for a request that carries a password. */
  readonly passwordTimeoutMs?: number;
  readonly credentials: ClientCredentials | undefined;
}

/** Sends requests to one peer's API, and turns every failure into a MeshError. */
export class HttpConnection {
  readonly #components: HttpComponents;
  readonly #options: HttpOptions;
  /** Changes that are refused together share one prompt, because a code works only once. */
  #prompt: Promise<unknown> | undefined;

  constructor(components: HttpComponents, options: HttpOptions) {
    this.#components = components;
    this.#options = options;
  }

  /**
   * @param schema validates the body of the response, which is null if there is none; undefined accepts any JSON
   * @throws MeshError the peer's error; UNAVAILABLE if it is unreachable; DEADLINE_EXCEEDED; CANCELLED; INTERNAL if the response
   *   does not match the schema
   */
  async send<Schema extends z.ZodType>(
    request: HttpRequest,
    schema: Schema | undefined,
    call: CallOptions = {},
  ): Promise<HttpAnswer<z.infer<Schema>>> {
    const password = (request.body as { readonly password?: string } | undefined)?.password;
    return this.withCodePrompt(() => this.#sendOnce(request, schema, call), password);
  }

  /** Runs a request, and once more after `onCodeNeeded` if it was refused for lack of a recent code. */
  async withCodePrompt<Result>(attempt: () => Promise<Result>, password?: string): Promise<Result> {
    try {
      return await attempt();
    } catch (error) {
      const { onCodeNeeded } = this.#components;
      const needsCode = error instanceof MeshError && error.details.fields?.[0]?.field === RECENT_CODE_FIELD;
      if (!needsCode || onCodeNeeded === undefined) throw error;
      await (this.#prompt ??= onCodeNeeded(password).finally(() => (this.#prompt = undefined)));
      return attempt();
    }
  }

  async #sendOnce<Schema extends z.ZodType>(
    request: HttpRequest,
    schema: Schema | undefined,
    call: AnyOptions,
  ): Promise<HttpAnswer<z.infer<Schema>>> {
    const readAll = async (response: ClientResponse) => ({ response, text: await response.text() });
    const { response, text } = await this.#exchange(request, call, readAll);
    const body = response.ok && request.accept !== undefined ? text : parseJson(text || "null");
    if (!response.ok && !request.alsoAccept?.includes(response.status)) throw errorOf(response, body);
    const hasNoPreview = call.dryRun && response.status === 204;
    const parsed = hasNoPreview ? undefined : schema && parseAnswer(schema, body);
    // A proxy or a captive portal may answer with a page of its own, or with nothing.
    const isMissing = body === undefined || (body === null && text === "" && response.status === 200);
    if (parsed === undefined ? isMissing : !parsed.success) {
      if (!response.ok) throw errorOf(response, body);
      const problem = parsed?.error ? problemText(fieldProblems(parsed.error).slice(0, 1)) : "must be JSON";
      throw unexpectedResponse(request, problem);
    }
    const revision = (response.headers.get("etag") ?? "").replace(/^(?:W\/)?"(.*)"$/, "$1");
    return {
      status: response.status,
      body: (parsed === undefined ? body : parsed.data) as z.infer<Schema>,
      revision,
    };
  }

  /** Like `send`, but returns only the body. */
  async read<Schema extends z.ZodType>(
    request: HttpRequest,
    schema: Schema | undefined,
    call?: CallOptions,
  ): Promise<z.infer<Schema>> {
    return (await this.send(request, schema, call)).body;
  }

  /** Yields each line of a response in `JSON_LINES`, or the body of a plain one, without validation. @throws MeshError as `send` */
  async *stream(request: HttpRequest, call: CallOptions = {}): AsyncGenerator<unknown, void> {
    const accept = `${JSON_LINES}, application/json`;
    yield* await this.withCodePrompt(() =>
      this.#exchange({ ...request, accept }, call, async (response, timeout) => {
        if (response.headers.get("content-type")?.startsWith(JSON_LINES)) return jsonLines(response, timeout);
        const body = parseJson(await response.text());
        if (!response.ok) throw errorOf(response, body);
        if (body === undefined) throw unexpectedResponse(request, "must be JSON");
        return [body];
      }),
    );
  }

  /**
   * Streams a file. The timeout applies to the start of the response, and then to each pause in it.
   *
   * @throws MeshError as `send`, and so does the content; UNIMPLEMENTED if `fetch` has no streams
   */
  download(request: HttpRequest, call: CallOptions = {}): Promise<Download> {
    return this.#exchange(request, call, async (response, timeout) => {
      if (!response.ok) throw errorOf(response, parseJson(await response.text()));
      const { body, headers } = response;
      if (!body) throw new MeshError("UNIMPLEMENTED", "This fetch does not support streams");
      const length = headers.get("content-length");
      return {
        fileName: /filename="([^"]+)"/.exec(headers.get("content-disposition") ?? "")?.[1] ?? "",
        bytes: length === null ? undefined : Number(length),
        content: withReadTimeout(
          body,
          timeout,
          `The download from ${this.#options.baseUrl.host} was interrupted`,
        ),
      };
    });
  }

  /** Sends bytes to a function or store. @throws MeshError as `send`, but not for a status that a function has chosen */
  relay({ body, ...request }: OutgoingRelayRequest, call: CallOptions = {}): Promise<ReceivedRelayResponse> {
    return this.#exchange(
      { ...request, ...(body && { file: body }), redirect: "manual" },
      call,
      async (response) => {
        const { headers, ok, status } = response;
        // A browser hides a redirect behind status 0.
        const isFunctions = status === 0 || headers.get(FUNCTION_STATUS_HEADER) !== null;
        if (!ok && !isFunctions) throw errorOf(response, parseJson(await response.text()));
        return { status, headers, body: await readAllBytes(response) };
      },
    );
  }

  url({ path, query = {} }: Pick<HttpRequest, "path" | "query">): URL {
    const { baseUrl } = this.#options;
    const url = new URL(baseUrl.pathname.replace(/\/$/, "") + path, baseUrl);
    for (const [name, value] of Object.entries(query)) {
      for (const each of Array.isArray(value) ? (value as readonly string[]) : [value]) {
        if (each !== undefined) url.searchParams.append(name, String(each));
      }
    }
    return url;
  }

  #timeoutOf({ body }: AnyRequest): number {
    const { timeoutMs, passwordTimeoutMs = timeoutMs } = this.#options;
    const fields = body as Readonly<Record<string, unknown>> | null | undefined;
    return HASHED_FIELDS.some((name) => fields?.[name] !== undefined) ? passwordTimeoutMs : timeoutMs;
  }

  /** Sends a request and runs `consume` on its response, both within the timeout. */
  async #exchange<T>(
    request: AnyRequest,
    { dryRun, signal, timeoutMs = this.#timeoutOf(request) }: AnyOptions,
    consume: (response: ClientResponse, timeout: RequestTimeout) => Promise<T>,
  ): Promise<T> {
    const { clock } = this.#components;
    const { baseUrl, credentials } = this.#options;
    const sent = dryRun ? asDryRun(request) : request;
    const authorization = await authorizationOf(
      request.bearer === undefined ? credentials : { bearer: request.bearer },
    );
    const timeout = new RequestTimeout(clock, timeoutMs, signal);
    timeout.start();
    try {
      const response = await this.#components.fetch(this.url(sent), {
        method: sent.method,
        headers: headersOf(sent, authorization),
        body: sent.file ?? (sent.body === undefined ? null : JSON.stringify(sent.body)),
        signal: timeout.signal,
        cache: "no-store",
        credentials: "same-origin",
        redirect: sent.redirect ?? "error",
      });
      return await consume(response, timeout);
    } catch (error) {
      if (error instanceof MeshError) throw error;
      throw timeout.errorOf(error, `The peer at ${baseUrl.host} cannot be reached`);
    } finally {
      timeout.stop();
    }
  }
}

/** Only the API refuses a dry run that it cannot make. A function would make the change. */
function asDryRun(request: AnyRequest): AnyRequest {
  if (!request.path.startsWith("/api/v2/") || request.redirect === "manual")
    throw fieldError("Invalid option: dryRun", "dryRun", "is not supported by this request");
  return { ...request, query: { ...request.query, dryRun: true } };
}

function unexpectedResponse({ method, path }: HttpRequest, problem: string): MeshError {
  return new MeshError("INTERNAL", `Unexpected response from the peer to ${method} ${path}: ${problem}`);
}

function errorOf({ headers, status }: ClientResponse, body: unknown): MeshError {
  return errorOfAnswer(status, body, headers.get("retry-after"));
}

/** Encodes an id as one segment of a path. */
export const segment = (id: string): string => encodeURIComponent(id);

async function readAllBytes(response: ClientResponse): Promise<Uint8Array> {
  if (response.body === undefined)
    throw new MeshError("UNIMPLEMENTED", "This fetch does not support streams");
  const chunks: Uint8Array<ArrayBuffer>[] = [];
  for await (const chunk of chunksOf(response)) chunks.push(new Uint8Array(chunk));
  return new Uint8Array(await new Blob(chunks).arrayBuffer());
}

function headersOf(request: AnyRequest, authorization: string | undefined): Record<string, string> {
  if (request.headers !== undefined)
    return { ...request.headers, ...(authorization !== undefined && { authorization }) };
  const headers: Record<string, string> = { accept: request.accept ?? "application/json" };
  if (request.body !== undefined) headers["content-type"] = "application/json";
  if (request.file !== undefined) headers["content-type"] = "application/octet-stream";
  if (request.ifMatch !== undefined) headers["if-match"] = `"${[request.ifMatch].flat().join('", "')}"`;
  if (request.idempotencyKey !== undefined) headers["idempotency-key"] = request.idempotencyKey;
  if (authorization !== undefined) headers["authorization"] = authorization;
  return headers;
}

/** @param problem the message for a stream that ends too early */
function withReadTimeout(
  body: ReadableStream<Uint8Array>,
  timeout: RequestTimeout,
  problem: string,
): ReadableStream<Uint8Array> {
  const reader = body.getReader();
  return new ReadableStream({
    async pull(controller) {
      timeout.start();
      try {
        const { done, value } = await reader.read();
        if (done) controller.close();
        else controller.enqueue(value);
      } catch (error) {
        throw timeout.errorOf(error, problem);
      } finally {
        timeout.stop();
      }
    },
    cancel: (reason) => reader.cancel(reason),
  });
}
