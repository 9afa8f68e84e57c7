import type { IncomingHttpHeaders } from "node:http";
import type { Acting, Endpoint, Principal } from "@pi-controller/access";
import { notLoggedIn } from "@pi-controller/access/errors";
import type { Arrival, CallContext, HttpMethod, Right } from "@pi-controller/procedures";
import type { RelayImplementation } from "@pi-controller/procedures/relay";
import type { UploadedFile } from "@pi-controller/procedures/upload";
import { type ErrorCode, type MeshError, parseInput } from "@pi-controller/schema";
import type * as z from "zod";
import type { Caller } from "../access/caller.ts";
import type { HoldBytes } from "../http/body.ts";
import { noRevision, revisionsOfIfMatch } from "../http/entity-tag.ts";

/** Who may use a route: anybody, any logged-in user (for their own data), or users with a right. */
export type RouteAccess = "public" | "authenticated" | Right;

export interface AnswerSpec {
  readonly description: string;
  /** The schema of a JSON body, the media type of another body, or null for none. */
  readonly body: z.ZodType | string | null;
  /** With the body `EVENT_STREAM`: builds the schema of each event's `data`. */
  readonly messages?: () => z.ZodType;
  /** Whether a client can ask for `JSON_LINES` instead. */
  readonly isStreamable?: boolean;
  readonly headers?: readonly ("ETag" | "Location" | "Set-Cookie")[];
}

/** Describes a route for the router, the gateway and OpenAPI. `access` is checked before the body is read. */
export interface RouteSpec {
  readonly access: RouteAccess;
  /** How the gateway limits, authorizes and audits it, beyond `access`. */
  readonly policy?: Partial<Omit<Endpoint, "name" | "right">>;
  readonly method: HttpMethod;
  /** With parameters in braces, such as `/api/v2/nodes/{id}`. */
  readonly path: string;
  /** Also matches every other method, and every path below this one. */
  readonly isPrefix?: true | undefined;
  /** Also matches with a final slash, for a URL that users type into other programs. */
  readonly allowsFinalSlash?: true | undefined;
  /** Passes bytes to a user's program, and answers with that program's status and body. */
  readonly isRelay?: true;
  /** Takes any field in its query, as data. */
  readonly isLoose?: true;
  readonly operationId: string;
  /** It adds a method to a resource, beside that of the resource's procedure. */
  readonly isDerived?: true;
  /** See `HttpBinding.isInternal`. */
  readonly isInternal?: true;
  /** The OpenAPI tag, such as `nodes`. */
  readonly tag: string;
  readonly summary: string;
  readonly description?: string | undefined;
  /** Allows requests from pages that another node served, with a bearer token but never a cookie. */
  readonly fromOtherNodes?: true | undefined;
  /** The action in the audit log. Defaults to the route's right. */
  readonly action?: string | undefined;
  readonly params?: z.ZodObject | undefined;
  readonly query?: z.ZodObject | undefined;
  readonly body?: z.ZodType | undefined;
  /** Overrides the default limit on the body's size. */
  readonly maxBodyBytes?: number | undefined;
  /** Returns this caller's limit for a body above `maxBodyBytes`, which is also exempt from the timeout. @throws MeshError */
  readonly maxLargeBodyBytes?: ((caller: Caller, authorization: string | undefined) => number) | undefined;
  /** A missing body counts as an empty object. */
  readonly bodyOptional?: true | undefined;
  /** The body is a file that is streamed: see `RawRequest.openUpload`. */
  readonly upload?: { readonly maxBytes: number };
  /** The request headers that it supports. */
  readonly headers?:
    | readonly ("If-Match" | "If-None-Match" | "Idempotency-Key" | "Client-Epoch")[]
    | undefined;
  readonly answers: Readonly<Record<number, AnswerSpec>>;
  /** Errors specific to this route. Those that any route can have are left out. */
  readonly errors?: readonly ErrorCode[];
  /** Explanations for errors whose codes do not say enough. */
  readonly meanings?: Readonly<Partial<Record<ErrorCode, string>>> | undefined;
}

export interface RouteAnswer {
  readonly status: number;
  /** Sent as JSON, or as text or bytes if the route's spec names a media type. A stream is sent as it is. */
  readonly body?: unknown;
  readonly headers?: Readonly<Record<string, string>>;
  /** Sets the browser's session cookie; null clears it. */
  readonly session?: {
    readonly secret: string;
    readonly principal: Principal;
    readonly keepForMs?: number;
  } | null;
  /** Sets the cookie that binds an OpenID login to the browser; null clears it. */
  readonly oidcState?: string | null;
  /**
   * For the audit log: a failure that the status does not show, such as a redirect to an error page, or a partly refused batch.
   */
  readonly failure?: MeshError;
}

/** An authorized request whose input has not been validated. */
export interface RawRequest {
  readonly method: string;
  readonly params: Readonly<Record<string, string>>;
  readonly query: Readonly<Record<string, unknown>>;
  readonly readBody: () => Promise<unknown>;
  /** Replaces names with ids in a body that `readBody` has not read. @throws MeshError */
  readonly resolveNames?: ((body: unknown) => void) | undefined;
  /** Reads a body of any type, as it was sent. */
  readonly readBytes: (maxBytes: number, hold: HoldBytes) => Promise<Uint8Array>;
  /** Streams the body of a route with `upload`. */
  readonly openUpload: () => UploadedFile;
  readonly ifMatch: string | undefined;
  readonly ifNoneMatch: string | undefined;
  /** The `Idempotency-Key` header, unparsed. */
  readonly idempotencyKey: string | undefined;
  readonly rawHeaders: IncomingHttpHeaders;
  /** Creates a signal that aborts once the response has been sent, or the client has disconnected. */
  readonly closeSignal: () => AbortSignal;
  /** Whether the client has disconnected, and no longer wants the request to run. */
  readonly isAbandoned: () => boolean;
  /** Time since the request arrived. */
  readonly elapsedMs: () => number;
  /** The target from the request line. */
  readonly target: string;
  readonly caller: Caller;
  readonly arrival: Arrival;
  /** For the audit log: names an object that is not in the path, such as the user who logs in. */
  readonly nameTarget: (target: string) => void;
  /** For the audit log: the request changes nothing, however it ends. */
  readonly noteDryRun: () => void;
  /** Set by the route of a resource, for the route of the procedure that does its work. */
  readonly call?: Pick<CallContext, "asSent" | "isDryRun" | "precondition">;
  /** Other changes of its object are waiting for it: see `inTurn`. */
  readonly hasTurn?: true;
}

export interface Route extends RouteSpec {
  readonly identifyService?: RelayImplementation["identifyService"];
  /** Validates the request, and answers it. @throws MeshError */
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
      /** The acting user. Undefined on public routes. */
      readonly acting: Allowed extends "public" ? undefined : Acting;
    },
  ) => RouteAnswer | Promise<RouteAnswer>;
}

/** Builds a route from its description and a handler that receives parsed input. */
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
      const isChange = definition.method !== "GET" && definition.isRelay !== true;
      if (isChange && revisionsOfIfMatch(request.ifMatch) !== undefined) throw noRevision();
      const params = parsed(definition.params, request.params, "path");
      // A read without a query schema ignores the query, so a cache buster such as `?_=1` is harmless.
      const query = parsed(definition.query, request.query, "query");
      const body = parsed(definition.body, definition.body && (await readBody()), "body");
      return handle({ ...rest, params, query, body, acting });
    },
  };
}

/** Defence in depth: even if an earlier check failed, a stranger only reaches public routes. */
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

/** Unlike a spread, this does not evaluate a route's lazy properties. */
export function overlay(route: Route, changes: Partial<Route>): Route {
  const properties = {
    ...Object.getOwnPropertyDescriptors(route),
    ...Object.getOwnPropertyDescriptors(changes),
  };
  return Object.defineProperties({}, properties as PropertyDescriptorMap) as Route;
}
