import type * as z from "zod";
import { authorizationOf, type ClientCredentials } from "./credentials.ts";
import {
  type EventStream,
  type EventStreamOptions,
  type EventStreamParts,
  eventStream,
} from "./event-stream.ts";
import type { ClientFetch } from "./fetch-types.ts";
import { type CodePrompt, HttpConnection } from "./http.ts";
import { procedureCalls } from "./procedure-client.ts";
import {
  type ProcedureStream,
  type ProcedureStreamHandlers,
  procedureStream,
  type StreamDefinition,
  type StreamQuery,
} from "./procedure-stream.ts";
import type { SocketComponents, SocketLink } from "./reconnecting-socket.ts";
import { type ClientClock, type ClientRandom, hostClock, hostRandom } from "./time.ts";

export interface ClientOptions {
  /** The URL of a peer, such as `http://127.0.0.1:8080`; in a page that the peer served, `location.origin`. */
  readonly baseUrl: string | URL;
  /** For programs. A browser sends its session cookie instead, and its WebSockets cannot send a bearer token. */
  readonly credentials?: ClientCredentials;
  /** Defaults to the global one. */
  readonly fetch?: ClientFetch;
  /** Defaults to the global one. */
  readonly WebSocket?: typeof WebSocket;
  /** The default timeout of a request; 10 s if left out. */
  readonly timeoutMs?: number;
  /** The default timeout of a request that carries a password; `timeoutMs` if that is given, or else 90 s. */
  readonly passwordTimeoutMs?: number;
  /** The longest delay before a stream reconnects; 15 s if left out. */
  readonly retryMaximumMs?: number;
  /** Without it, a change that needs a code of the second factor fails with PERMISSION_DENIED. */
  readonly onCodeNeeded?: CodePrompt;
  readonly clock?: ClientClock;
  readonly random?: ClientRandom;
}

const DEFAULT_TIMEOUT_MS = 10_000;
/** A hash takes seconds on a busy Pi Zero, and a node computes one at a time. */
const PASSWORD_TIMEOUT_MS = 90_000;
const RETRY_INITIAL_MS = 500;
const RETRY_MAXIMUM_MS = 15_000;

/** The requests and streams on which `createClient` and `createCoreClient` are built. */
export function connectionTo(options: ClientOptions) {
  const clock = options.clock ?? hostClock;
  const timeoutMs = options.timeoutMs ?? DEFAULT_TIMEOUT_MS;
  const passwordTimeoutMs = options.passwordTimeoutMs ?? options.timeoutMs ?? PASSWORD_TIMEOUT_MS;
  const http = new HttpConnection(
    // Called as a plain function: a browser's fetch refuses any other `this` than its window.
    {
      fetch: options.fetch ?? ((input, init) => fetch(input, init)),
      clock,
      onCodeNeeded: options.onCodeNeeded,
    },
    { baseUrl: new URL(options.baseUrl), timeoutMs, passwordTimeoutMs, credentials: options.credentials },
  );
  const procedures = procedureCalls(http);
  const sockets = (): SocketComponents => ({
    WebSocket: options.WebSocket ?? WebSocket,
    clock,
    random: options.random ?? hostRandom,
  });
  const linkTo = (path: string): SocketLink => ({
    url: (query) => http.url({ path, query }),
    authorization: () => authorizationOf(options.credentials),
    timing: {
      connectTimeoutMs: timeoutMs,
      retry: { initialMs: RETRY_INITIAL_MS, maximumMs: options.retryMaximumMs ?? RETRY_MAXIMUM_MS },
    },
  });

  function follow<Input extends z.ZodObject, Change>(
    definition: StreamDefinition<Input, Change>,
    query: StreamQuery<Input>,
    handlers: ProcedureStreamHandlers<Change>,
  ): ProcedureStream {
    const link = linkTo(definition.http?.path ?? "");
    return openSoon(procedureStream(sockets(), { definition, query }, { ...handlers, ...link }));
  }

  function followEvents(streamOptions: EventStreamOptions, parts: EventStreamParts = {}): EventStream {
    return openSoon(eventStream(sockets(), { ...streamOptions, ...linkTo("/api/v2/events") }, parts));
  }

  return { follow, followEvents, http, linkTo, procedures, sockets, timeoutMs };
}

/** Opens the stream after the caller has received it, because its callbacks may want to close it. */
export function openSoon<Stream extends { open(): void }>(stream: Stream): Stream {
  queueMicrotask(() => stream.open());
  return stream;
}
