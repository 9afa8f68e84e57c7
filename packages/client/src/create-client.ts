import * as contract from "@pi-controller/nodes/contract";
import type { ProcedureDefinition } from "@pi-controller/procedures/contract";
import {
  type EventQuery,
  healthSchema,
  type NodeId,
  type NodeRegistration,
  type NodeUpdate,
  type nodeQuerySchema,
} from "@pi-controller/schema";
import type * as z from "zod";
import { enrolmentClient, peopleClient, sessionClient } from "./access-client.ts";
import { type EventStream, type EventStreamOptions, eventStream } from "./event-stream.ts";
import { gpioClient } from "./gpio-client.ts";
import { gpioStream } from "./gpio-stream.ts";
import {
  authorizationOf,
  type CallOptions,
  type ClientCredentials,
  type ClientFetch,
  type HttpAnswer,
  httpConnection,
} from "./http.ts";
import { operationsClient, type ProcedureOptions, procedureCalls } from "./procedure-client.ts";
import type { SocketComponents, SocketLink } from "./reconnecting-socket.ts";
import { type ClientClock, type ClientRandom, hostClock, hostRandom } from "./time.ts";

export interface ClientOptions {
  /** Where a peer's API answers, as `http://127.0.0.1:8080`; in a page that the peer served, `location.origin`. */
  readonly baseUrl: string | URL;
  /** Of a program. In a browser the session cookie goes along by itself; its WebSockets take no bearer token. */
  readonly credentials?: ClientCredentials;
  /** The host's own unless given. */
  readonly fetch?: ClientFetch;
  /** The host's own unless given. */
  readonly WebSocket?: typeof WebSocket;
  /** For every request that does not say otherwise. 10 s unless given. */
  readonly timeoutMs?: number;
  /** Longest wait between two attempts of an event stream to connect. 15 s unless given. */
  readonly retryMaximumMs?: number;
  readonly clock?: ClientClock;
  readonly random?: ClientRandom;
}

/** A value with its revision, which `update` and `remove` take as `ifMatch`. */
export interface Revised<T> {
  readonly value: T;
  readonly revision: string;
}

/** As `GET /api/v1/nodes` takes it; what is left out has the server's default. */
export type NodeListQuery = Partial<Omit<z.input<typeof nodeQuerySchema>, "limit">> & {
  readonly limit?: number;
};
/** As `GET /api/v1/events` takes it. */
export type EventListQuery = Partial<EventQuery>;

export interface WriteOptions extends CallOptions {
  /** The revision that the change is based on: fails with FAILED_PRECONDITION when it is another by now. */
  readonly ifMatch?: string;
}

/**
 * Every method throws MeshError: what the peer said, or UNAVAILABLE, DEADLINE_EXCEEDED, CANCELLED.
 *
 * UNAUTHENTICATED means that one has to log in, unless `details.fields` names `password`: then the login stands, and
 * the password that was given to confirm an act is wrong.
 */
export type Client = ReturnType<typeof createClient>;

const DEFAULT_TIMEOUT_MS = 10_000;
const RETRY_INITIAL_MS = 500;
const RETRY_MAXIMUM_MS = 15_000;

/**
 * A client of one peer's API, for browsers and Node. It holds nothing open but the streams that it started.
 *
 * @example
 * const client = createClient({ baseUrl: location.origin });
 * const { items } = await client.nodes.list({ state: "alive,suspect", sort: "-temperature" });
 *
 * @example Change a node, unless somebody else has in the meantime
 * const { value, revision } = await client.nodes.get(id);
 * await client.nodes.update(id, { labels: { ...value.labels, role: "door" } }, { ifMatch: revision });
 *
 * @example Follow what happens
 * const stream = client.events.stream({
 *   filter: { type: "cluster.node.*" },
 *   onEvent: (event) => show(event),
 *   onStatus: (status) => banner(status.state === "live" ? "" : "Connecting to the peer"),
 *   onGap: () => reload(),
 * });
 * addEventListener("online", () => stream.retryNow());
 */
export function createClient(options: ClientOptions) {
  const clock = options.clock ?? hostClock;
  const timeoutMs = options.timeoutMs ?? DEFAULT_TIMEOUT_MS;
  const http = httpConnection(
    // Called as a plain function: a browser's fetch refuses any other `this` than its window.
    { fetch: options.fetch ?? ((input, init) => fetch(input, init)), clock },
    { baseUrl: new URL(options.baseUrl), timeoutMs, credentials: options.credentials },
  );
  const procedures = procedureCalls(http);
  const { act, ask, call, download, upload } = procedures;
  const callWithRevision = async <Input extends z.ZodObject, Output extends z.ZodType>(
    definition: ProcedureDefinition<Input, Output>,
    input: z.input<Input>,
    options?: ProcedureOptions,
  ): Promise<Revised<z.output<Output>>> => revised(await ask(definition, input, options));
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
      retryInitialMs: RETRY_INITIAL_MS,
      retryMaximumMs: options.retryMaximumMs ?? RETRY_MAXIMUM_MS,
    },
  });

  return {
    ...sessionClient(http, procedures),
    ...peopleClient(procedures),
    ...enrolmentClient(http, procedures),
    call,
    /** Like `call`, and also returns the revision, which a later change takes as `ifMatch`. */
    callWithRevision,
    download,
    upload,
    ...operationsClient(procedures),
    ...gpioClient(procedures, (query, handlers) => {
      const link = linkTo("/api/v1/gpio/changes");
      return opened(gpioStream(sockets(), query, { ...handlers, ...link }));
    }),
    nodes: {
      list: (query: NodeListQuery = {}, options?: CallOptions) => call(contract.listNodes, query, options),
      /** @throws MeshError NOT_FOUND */
      get: (id: NodeId, options?: CallOptions) => callWithRevision(contract.getNode, { id }, options),
      /** `created` is false when the machine was known already. */
      async create(registration: NodeRegistration, options?: CallOptions) {
        const answer = await ask(contract.registerNode, registration, options);
        return { ...revised(answer), created: answer.status === 201 };
      },
      /** @throws MeshError NOT_FOUND, FAILED_PRECONDITION, ALREADY_EXISTS when another node has the name */
      update: (id: NodeId, update: NodeUpdate, options?: WriteOptions) =>
        callWithRevision(contract.updateNode, { ...update, id }, options),
      /** @throws MeshError NOT_FOUND, FAILED_PRECONDITION when the node is alive */
      remove: (id: NodeId, options?: WriteOptions) => act(contract.removeNode, { id }, options),
      /** @throws MeshError NOT_FOUND */
      metrics: (
        id: NodeId,
        query?: { readonly since?: string; readonly limit?: number },
        options?: CallOptions,
      ) => call(contract.getNodeMetrics, { ...query, id }, options),
    },
    events: {
      /** Newest first. */
      list: (query: EventListQuery = {}, options?: CallOptions) => call(contract.listEvents, query, options),
      /** Starts at once and goes on until it is closed. */
      stream(streamOptions: EventStreamOptions): EventStream {
        const link = linkTo("/api/v1/events");
        return opened(eventStream(sockets(), { ...streamOptions, ...link }));
      },
    },
    mesh: { get: (options?: CallOptions) => call(contract.getMesh, {}, options) },
    /** Answers also when the peer is not ready. */
    async health(options?: CallOptions) {
      const request = { method: "GET", path: "/readyz", alsoAccept: [503] } as const;
      return http.read(request, healthSchema, options);
    },
  };
}

/** Not before the caller holds the stream: its callbacks may want to close it. */
function opened<Stream extends { open(): void }>(stream: Stream): Stream {
  queueMicrotask(() => stream.open());
  return stream;
}

function revised<T>({ body, revision }: HttpAnswer<T>): Revised<T> {
  return { value: body, revision };
}
