// The client side of the gateway's routes, for the SDK and `pictl`. Safe to import in a browser.
import type { ReceivedRelayResponse, SendRelayRequest } from "@pi-controller/procedures/relay";
import { fieldError, MeshError, parseJson } from "@pi-controller/schema";
import { base64 } from "@scure/base";
import * as z from "zod";

type Options = Parameters<SendRelayRequest>[1];

/** A little longer than the gateway's deadline, so that its explanation arrives. */
const CALL_TIMEOUT_MS = 35_000;

export interface ClassAddress {
  /** `PACKAGE.CLASS`, or the name of a deployment. */
  readonly class: string;
  /** 0 by default. */
  readonly partition?: number | undefined;
}

export interface ObjectReference extends ClassAddress {
  readonly id: string;
}

export interface ObjectListQuery extends ClassAddress {
  /** Lists only the ids with this prefix. */
  readonly prefix?: string | undefined;
  /** The wanted size of the page: 100 by default, and at most 1,000. */
  readonly limit?: number | undefined;
  /** The `nextCursor` of the previous page. */
  readonly cursor?: string | undefined;
}

/** In no particular order. A page before the last may be empty, and an id may be on several pages. */
export interface ObjectIdPage {
  readonly ids: readonly string[];
  /** Null on the last page. */
  readonly nextCursor: string | null;
}

export interface FunctionCall extends ClassAddress {
  /** The name under which the class binds the function. */
  readonly function: string;
  /** The object to call it on. */
  readonly objectId?: string | undefined;
  /** POST by default. Only a web function takes another. */
  readonly method?: string | undefined;
  /** For a web function: a path with an optional query, such as `/items?page=2`. */
  readonly path?: string | undefined;
  readonly headers?: Readonly<Record<string, string>> | undefined;
  readonly body?: string | Uint8Array | undefined;
  /** Sent as JSON, in place of `body`. */
  readonly json?: unknown;
}

export interface FunctionResponse extends ReceivedRelayResponse {
  /** Whether the status is 2xx. */
  readonly ok: boolean;
  text(): string;
  /** @throws SyntaxError */
  json(): unknown;
}

/** Every method throws a MeshError if the gateway refuses the request or cannot deliver it. */
export interface CallsClient {
  readonly calls: {
    /** Resolves with the function's response, whatever its status. */
    invoke(call: FunctionCall, options?: Options): Promise<FunctionResponse>;
  };
  readonly objects: {
    list(query: ObjectListQuery, options?: Options): Promise<ObjectIdPage>;
    /** @throws MeshError NOT_FOUND */
    get(object: ObjectReference, options?: Options): Promise<Record<string, Uint8Array>>;
    /** Creates the object, or replaces all of its entries. Text is stored as UTF-8. */
    put(
      object: ObjectReference,
      entries: Readonly<Record<string, string | Uint8Array>>,
      options?: Options,
    ): Promise<void>;
    /** Succeeds if there is no such object. */
    delete(object: ObjectReference, options?: Options): Promise<void>;
  };
}

export function callsClient(send: SendRelayRequest): CallsClient {
  const json = "application/json";
  return {
    calls: {
      async invoke(call, options) {
        const { body, headers, method = "POST" } = call;
        const content = call.json === undefined ? body : JSON.stringify(call.json);
        // `fetch` would refuse it with an error that looks like an unreachable peer.
        if (content !== undefined && /^(get|head)$/i.test(method))
          throw fieldError("Invalid call", "method", "must not be GET or HEAD if there is a body");
        const given = Object.entries(headers ?? {}).map(
          ([name, value]) => [name.toLowerCase(), value] as const,
        );
        const request = {
          method: method.toUpperCase(),
          path: callPath(call),
          headers: {
            ...(call.json !== undefined && { "content-type": json, accept: json }),
            ...Object.fromEntries(given),
          },
          body: content === undefined ? undefined : new Blob([new Uint8Array(bytesOf(content))]),
        };
        const response = await send(request, { timeoutMs: CALL_TIMEOUT_MS, ...options });
        const text = (): string => new TextDecoder().decode(response.body);
        const ok = response.status >= 200 && response.status < 300;
        return { ...response, ok, text, json: () => JSON.parse(text()) as unknown };
      },
    },
    objects: {
      async list({ cursor = "", limit, prefix = "", ...address }, options) {
        const query = new URLSearchParams({
          prefix,
          cursor,
          ...(limit !== undefined && { limit: String(limit) }),
        });
        const path = `${classPath(address)}/objects?${query.toString()}`;
        return pageIn((await send({ method: "GET", path, headers: {} }, options)).body);
      },
      async get(object, options) {
        const { body } = await send(
          { method: "GET", path: objectPath(object), headers: { accept: json } },
          options,
        );
        return entriesIn(body);
      },
      async put(object, entries, options) {
        const encoded = Object.entries(entries).map(
          ([key, value]) => [key, { data: base64.encode(bytesOf(value)) }] as const,
        );
        const body = new Blob([JSON.stringify({ entries: Object.fromEntries(encoded) })]);
        await send(
          { method: "PUT", path: objectPath(object), headers: { "content-type": json }, body },
          options,
        );
      },
      async delete(object, options) {
        await send({ method: "DELETE", path: objectPath(object), headers: {} }, options);
      },
    },
  };
}

/** The path and query of a call at the gateway. @throws MeshError INVALID_ARGUMENT */
export function callPath(call: FunctionCall): string {
  const base = call.objectId === undefined ? classPath(call) : objectPath({ ...call, id: call.objectId });
  return `${base}/invokes/${segment("function", call.function)}${subPath(call.path ?? "")}`;
}

function classPath({ class: name, partition = 0 }: ClassAddress): string {
  return `/api/class/${segment("class", name)}/${partition}`;
}

function objectPath(object: ObjectReference): string {
  return `${classPath(object)}/objects/${segment("id", object.id)}`;
}

/** A URL resolves dot segments, so the request would reach another route. */
function segment(field: string, value: string): string {
  if (/^\.{0,2}$/.test(value)) throw fieldError(`Invalid ${field}`, field, "must not be empty, . or ..");
  return encodeURIComponent(value);
}

/** Resolves the path by itself, so that `..` cannot lead out of the function. */
function subPath(path: string): string {
  if (path === "") return "";
  const { pathname, search } = new URL(`http://function/${path.replace(/^\//, "")}`);
  return `${pathname}${search}`;
}

function parsed<T>(schema: z.ZodType<T>, body: Uint8Array): T {
  const { data } = schema.safeParse(parseJson(new TextDecoder().decode(body)));
  if (data === undefined) throw new MeshError("INTERNAL", "The node sent an invalid response");
  return data;
}

function pageIn(body: Uint8Array): ObjectIdPage {
  const schema = z.object({
    objects: z.array(z.object({ object_id: z.string() })),
    next_cursor: z.string().optional(),
  });
  const page = parsed(schema, body);
  return { ids: page.objects.map((object) => object.object_id), nextCursor: page.next_cursor ?? null };
}

function entriesIn(body: Uint8Array): Record<string, Uint8Array> {
  const schema = z.object({ entries: z.record(z.string(), z.object({ data: z.base64() })) });
  return Object.fromEntries(
    Object.entries(parsed(schema, body).entries).map(([key, { data }]) => [key, base64.decode(data)]),
  );
}

function bytesOf(value: string | Uint8Array): Uint8Array {
  return typeof value === "string" ? new TextEncoder().encode(value) : value;
}
