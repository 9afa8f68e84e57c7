import { callsClient } from "@pi-controller/deployments/calls-client";
import * as contract from "@pi-controller/nodes/contract";
import { openPinChannel, watchPins } from "@pi-controller/pins/contract";
import type { SendRelayRequest } from "@pi-controller/procedures/relay";
import {
  type AuditQuery,
  type EventQuery,
  healthSchema,
  type NodeId,
  pinEventStreamMessageSchema,
} from "@pi-controller/schema";
import { sessionClient } from "./access-client.ts";
import type { CallOptions } from "./call-options.ts";
import { Channel } from "./channel.ts";
import { type ClientOptions, connectionTo, openSoon } from "./connection.ts";
import { EventReplay } from "./event-replay.ts";
import type { EventStreamOptions } from "./event-stream.ts";
import type { MeshEvent, MeshEventPage } from "./event-types.ts";
import { gpioClient } from "./gpio-client.ts";
import { nodesClient } from "./nodes-client.ts";
import { type PinChannel, type PinChannelOptions, pinChannel } from "./pin-channel.ts";

/** The query of `GET /api/v2/audit`. */
export type AuditListQuery = Partial<AuditQuery>;

/** The query of `GET /api/v2/events`. */
export type EventListQuery = Partial<EventQuery>;

/**
 * Every method throws MeshError: the peer's error, or UNAVAILABLE, DEADLINE_EXCEEDED or CANCELLED.
 *
 * UNAUTHENTICATED means that you have to log in, unless `details.fields` names `password`. In that case the login is valid, and
 * the password that confirms the change is wrong.
 */
export type Client = ReturnType<typeof createClient>;

/**
 * A client of one peer's API, for browsers and Node. It keeps no connection open except for its streams.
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
  const { follow, followEvents, http, linkTo, procedures, sockets, timeoutMs } = connectionTo(options);
  const { call, callWithRevision, download, stream, upload } = procedures;
  const relay: SendRelayRequest = (request, callOptions) => http.relay(request, callOptions);

  function connectPins(node: NodeId, channelOptions: PinChannelOptions = {}): PinChannel {
    const link = linkTo(openPinChannel.channel?.path ?? "");
    return pinChannel(openSoon(new Channel(sockets(), { timeoutMs, ...channelOptions, ...link, node })));
  }

  return {
    ...sessionClient(http, procedures),
    call,
    /** Like `call`, and also returns the revision, which a later change takes as `ifMatch`. */
    callWithRevision,
    download,
    stream,
    upload,
    /** Applies `onCodeNeeded` to a request that is sent by other means than this client. */
    withCodePrompt: <Result>(attempt: () => Promise<Result>) => http.withCodePrompt(attempt),
    /** Subscribes to a streaming procedure, such as `watchFlags`. Connects immediately, and reconnects until it is closed. */
    follow,
    ...gpioClient(procedures, (query, handlers) => follow(watchPins, query, handlers), connectPins),
    ...nodesClient(procedures),
    ...callsClient(relay),
    /** Sends a raw request to the routes behind `calls` and `objects`. */
    relay,
    events: {
      /** Newest first. */
      list: (query: EventListQuery = {}, options?: CallOptions) =>
        call(contract.listEvents, query, options) as Promise<MeshEventPage>,
      /** Connects immediately, and reconnects until it is closed. */
      stream: (streamOptions: EventStreamOptions<MeshEvent>) =>
        followEvents(streamOptions as EventStreamOptions, {
          schema: pinEventStreamMessageSchema,
          replay: new EventReplay(),
        }),
    },
    mesh: { get: (options?: CallOptions) => call(contract.getMesh, {}, options) },
    /** Succeeds even if the peer is not ready. */
    async health(options?: CallOptions) {
      const request = { method: "GET", path: "/readyz", alsoAccept: [503] } as const;
      return http.read(request, healthSchema, options);
    },
  };
}
