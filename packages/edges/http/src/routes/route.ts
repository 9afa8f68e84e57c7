import { type Acting, type Endpoint, notLoggedIn, type Principal } from "@pi-controller/access";
import type { Arrival, Right } from "@pi-controller/procedures";
import type { UploadedFile } from "@pi-controller/procedures/upload";
import { type ErrorCode, type MeshError, parseInput } from "@pi-controller/schema";
import type * as z from "zod";
import type { Caller } from "../access/caller.ts";

export type Method = "GET" | "POST" | "PUT" | "DELETE";

/** Who may use a route: anybody, any logged-in user (for their own data), or users with a right. */
export type RouteAccess = "public" | "authenticated" | Right;

export interface AnswerSpec {
  readonly description: string;
  /** Of the JSON body; a media type for a body that is not JSON; null for none. */
  readonly body: z.ZodType | string | null;
  readonly headers?: readonly ("ETag" | "Location" | "Set-Cookie")[];
}

/** What the OpenAPI document says of a route. Who may is asked before anything of the request but its head is looked at. */
export interface RouteSpec {
  readonly access: RouteAccess;
  /** How the gateway limits, authorizes and audits it, beyond `access`. */
  readonly policy?: Partial<Omit<Endpoint, "name" | "right">>;
  readonly method: Method;
  /** With parameters in braces, as `/api/v1/nodes/{id}`. */
  readonly path: string;
  readonly operationId: string;
  /** What it is about, as `nodes`. */
  readonly tag: string;
  readonly summary: string;
  readonly description?: string | undefined;
  /** Pages that another node has served may ask, with a bearer token and never with a cookie. */
  readonly fromOtherNodes?: true | undefined;
  /** What the audit log calls it, where the right that it takes does not say it. */
  readonly action?: string | undefined;
  readonly params?: z.ZodObject | undefined;
  readonly query?: z.ZodObject | undefined;
  readonly body?: z.ZodType | undefined;
  /** Of the body, where it may be larger than usual. */
  readonly maxBodyBytes?: number | undefined;
  /** For a body beyond that, which may also take its time: how large this caller may send it. @throws MeshError */
  readonly maxLargeBodyBytes?: ((caller: Caller, authorization: string | undefined) => number) | undefined;
  /** Whether a request without a body is one with an empty object. */
  readonly bodyOptional?: true | undefined;
  /** Takes a file as its body, which is not kept in memory: see `RawRequest.openUpload`. */
  readonly upload?: { readonly maxBytes: number };
  /** Which of these headers it looks at. */
  readonly headers?: readonly ("If-Match" | "If-None-Match" | "Idempotency-Key")[] | undefined;
  readonly answers: Readonly<Record<number, AnswerSpec>>;
  /** Errors of its own; those that any route can have need no mention. */
  readonly errors?: readonly ErrorCode[];
  /** What errors mean here, where their names do not say it. */
  readonly meanings?: Readonly<Partial<Record<ErrorCode, string>>> | undefined;
}

export interface RouteAnswer {
  readonly status: number;
  /** JSON unless the route's spec says otherwise; then text or bytes. */
  readonly body?: unknown;
  readonly headers?: Readonly<Record<string, string>>;
  /** Gives the browser a session of this user; null ends the one that it has. */
  readonly session?: { readonly secret: string; readonly principal: Principal } | null;
  /** Ties a login at a provider to the browser; null unties it. */
  readonly oidcState?: string | null;
  /**
   * Why it failed, for the audit log, where the answer is no problem: a browser that followed a link is led on to a page;
   * of many writes some were refused.
   */
  readonly failure?: MeshError;
}

/** A request as it comes in: nothing of it has been checked but who makes it, and that they may. */
export interface RawRequest {
  readonly params: Readonly<Record<string, string>>;
  readonly query: Readonly<Record<string, unknown>>;
  readonly readBody: () => Promise<unknown>;
  /** The body of a route with `upload`, as it comes. */
  readonly openUpload: () => UploadedFile;
  readonly ifMatch: string | undefined;
  readonly ifNoneMatch: string | undefined;
  /** The header `Idempotency-Key`, as it came. */
  readonly idempotencyKey: string | undefined;
  /** How long ago the request came in. */
  readonly elapsedMs: () => number;
  /** The target as in the request line. */
  readonly target: string;
  readonly caller: Caller;
  readonly arrival: Arrival;
  /** For the audit log: a name that the path does not have, such as the user's who logs in. */
  readonly nameTarget: (target: string) => void;
}

export interface Route extends RouteSpec {
  /** Checks the request against the schemas, then answers it. @throws MeshError */
  answer(request: RawRequest): Promise<RouteAnswer>;
}

type Parsed<Schema extends z.ZodType | undefined> = Schema extends z.ZodType ? z.infer<Schema> : undefined;

interface RouteDefinition<
  Params extends z.ZodObject | undefined,
  Query extends z.ZodObject | undefined,
  Body extends z.ZodType | undefined,
  Allowed extends RouteAccess,
> extends RouteSpec {
  readonly access: Allowed;
  readonly handle: (
    request: Omit<RawRequest, "params" | "query" | "readBody"> & {
      readonly params: Parsed<Params>;
      readonly query: Parsed<Query>;
      readonly body: Parsed<Body>;
      /** On whose behalf; strangers get to public routes alone. */
      readonly acting: Allowed extends "public" ? undefined : Acting;
    },
  ) => RouteAnswer | Promise<RouteAnswer>;
}

/** Makes a route of its description and of a handler that gets what the schemas made of the request. */
export function route<
  const Allowed extends RouteAccess,
  Params extends z.ZodObject | undefined = undefined,
  Query extends z.ZodObject | undefined = undefined,
  Body extends z.ZodType | undefined = undefined,
>(
  definition: RouteDefinition<Params, Query, Body, Allowed> & {
    readonly params?: Params;
    readonly query?: Query;
    readonly body?: Body;
  },
): Route {
  const { handle, ...spec } = definition;
  return {
    ...spec,
    async answer(request) {
      const { readBody, ...rest } = request;
      const acting = actingOf(request.caller, definition.access);
      const params = parsed(definition.params, request.params, "path");
      // A route without a query says nothing of one: to add `?_=1` against a cache is no error.
      const query = parsed(definition.query, request.query, "query");
      const body = parsed(definition.body, definition.body && (await readBody()), "body");
      return handle({ ...rest, params, query, body, acting });
    },
  };
}

/** A second look: whatever has gone wrong before, a route that is not public is answered to nobody unknown. */
function actingOf<Allowed extends RouteAccess>(
  { principal, origin }: Caller,
  access: Allowed,
): Allowed extends "public" ? undefined : Acting {
  if (access !== "public" && principal === undefined) throw notLoggedIn();
  const acting = access === "public" || principal === undefined ? undefined : { ...origin, principal };
  return acting as Allowed extends "public" ? undefined : Acting;
}

function parsed<Schema extends z.ZodType | undefined>(
  schema: Schema | undefined,
  input: unknown,
  what: string,
): Parsed<Schema> {
  return (schema === undefined ? undefined : parseInput(schema, input, what)) as Parsed<Schema>;
}
