import type * as z from "zod";
import type { CallContext, Requester } from "./call-context.ts";
import type { Right } from "./procedure.ts";

/** The largest body of a relayed request or response. */
export const MAX_RELAYED_BYTES = 4 * 1024 * 1024;

/**
 * A route that passes bytes to a user's own program, and returns its response. HTTP only. Relays have higher rate limits than
 * procedures, and are audited as counts. The edge filters the headers in both directions.
 */
export interface RelayDefinition<Params extends z.ZodObject = z.ZodObject> {
  readonly name: string;
  readonly summary: string;
  readonly description?: string;
  /** The fields of the path. */
  readonly params: Params;
  /** The fields that name the target in the audit log. Each combination gets a count, so they must have few values. */
  readonly audited: readonly string[];
  readonly right: Right;
  readonly http: {
    readonly method: "GET" | "POST" | "PUT" | "DELETE";
    readonly path: string;
    readonly status: 200 | 204;
    /** Also matches every other method, and every path below this one. */
    readonly isPrefix?: true;
  };
}

export interface RelayRequest {
  readonly method: string;
  /** What follows the route's path, not decoded: empty, or such as `/items/7`. */
  readonly subPath: string;
  /** Not decoded, and without the question mark. */
  readonly query: string;
  /** Names in lower case. Never contains credentials. */
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Uint8Array;
}

export interface RelayResponse {
  /** From 200 to 599. */
  readonly status: number;
  /** Names in lower case. A `location` is relative to the program's own root. */
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Uint8Array;
}

export interface RelayContext extends Pick<CallContext, "correlationId" | "evidence" | "requester"> {
  /** Aborts when the client disconnects. */
  readonly signal: AbortSignal;
}

export interface RelayImplementation {
  readonly definition: RelayDefinition;
  /** @param params already parsed by the definition's schema */
  run(params: unknown, request: RelayRequest, context: RelayContext): Promise<RelayResponse>;
  /**
   * Authenticates a caller that is not a user, such as a pod.
   *
   * @param address the client's, for limiting invalid tokens
   * @returns undefined for a bearer token of another kind
   * @throws MeshError UNAUTHENTICATED
   */
  readonly identifyService?: (bearer: string, address: string) => Promise<Requester> | undefined;
}

/** Binds a relay to its handler, which runs after the right was checked. */
export function implementRelay<Params extends z.ZodObject>(
  definition: RelayDefinition<Params>,
  run: (params: z.infer<Params>, request: RelayRequest, context: RelayContext) => Promise<RelayResponse>,
): RelayImplementation {
  return { definition, run: (params, request, context) => run(params as z.infer<Params>, request, context) };
}

/** A client's request to a relay. */
export interface OutgoingRelayRequest {
  readonly method: string;
  /** With the query, already encoded. */
  readonly path: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body?: Blob | undefined;
}

/** The response of a relay, as a client receives it. */
export interface ReceivedRelayResponse {
  readonly status: number;
  readonly headers: { get(name: string): string | null };
  readonly body: Uint8Array;
}

/** Set on every response of a function, to tell it from an error of the peer. */
export const FUNCTION_STATUS_HEADER = "x-function-status";

/** Port: sends a request to a relay. @throws MeshError for the peer's own errors, but never for a function's status */
export type SendRelayRequest = (
  request: OutgoingRelayRequest,
  options?: { readonly timeoutMs?: number; readonly signal?: AbortSignal },
) => Promise<ReceivedRelayResponse>;
