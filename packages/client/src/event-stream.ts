import type {
  MeshEvent,
  NodeId,
  PinEventStreamMessage,
  pinEventStreamMessageSchema,
} from "@pi-controller/schema";
import type { EventReplay } from "./event-replay.ts";
import {
  messageOf,
  ReconnectingSocket,
  type SocketComponents,
  type SocketLink,
} from "./reconnecting-socket.ts";
import {
  type LiveEvents,
  type StreamGap,
  type StreamPosition,
  type StreamStatus,
  stepOf,
} from "./stream-status.ts";

/** Which events to send. All given fields must match. */
export interface EventFilter {
  /**
   * Event types, separated by commas; `cluster.node.*` matches all types with that prefix. `gpio.state.changed` is sent only if you
   * name it.
   */
  readonly type?: string;
  readonly node?: NodeId;
  /** The id of a Kubernetes cluster. */
  readonly cluster?: string;
  readonly correlationId?: string;
}

export interface EventStreamOptions<Event = MeshEvent> {
  readonly filter?: EventFilter;
  /** Where to resume; by default the stream has only new events. */
  readonly after?: StreamPosition;
  /** Called once for each event, in the order in which this peer learned of them. */
  readonly onEvent: (event: Event, position: StreamPosition) => void;
  readonly onStatus?: (status: StreamStatus) => void;
  readonly onGap?: (gap: StreamGap) => void;
  /** With `gpio.state.changed`: a node's pins cannot be followed at the moment, or are followed again. */
  readonly onInterruption?: (isInterrupted: boolean, reason: string, node: NodeId) => void;
  /** The connection counts as dead after this much silence. The peer sends something every 15 s. */
  readonly deadAfterMs?: number;
}

export interface EventStream {
  /** Ends the stream. The only callback after this is `onStatus` with `closed`. */
  close(): void;
  /** Skips the delay before the next attempt, for example when the browser is back online. */
  retryNow(): void;
  readonly status: StreamStatus;
  /** Undefined until the first peer has answered. */
  readonly position: StreamPosition | undefined;
}

/** What the web UI does without, to load sooner. */
export interface EventStreamParts {
  readonly schema?: typeof pinEventStreamMessageSchema;
  readonly replay?: EventReplay;
}

/** A stream of events that reconnects and resumes at its last position. It starts with `open`. */
export function eventStream(
  components: SocketComponents,
  options: EventStreamOptions & SocketLink,
  { replay, schema }: EventStreamParts,
): EventStream & { open(): void } {
  let position = options.after;
  const socket: ReconnectingSocket<LiveEvents> = new ReconnectingSocket(components, {
    ...options,
    query: () => ({ ...options.filter, after: position?.sequence, log: position?.log, since: replay?.since }),
    onMessage(data) {
      const message = messageOf<PinEventStreamMessage>(data, schema);
      if (message === undefined) return;
      if (message.kind === "interrupted")
        return options.onInterruption?.(message.interrupted, message.reason, message.node);
      const { position: next, gap, fresh } = stepOf(position, message);
      position = next;
      if (replay?.isRepeat(message)) return;
      if (message.kind === "hello") socket.markLive({ state: "live", node: message.node, log: message.log });
      if (gap !== undefined && socket.status.state !== "closed") options.onGap?.(gap);
      if (fresh && message.kind === "event" && next !== undefined) options.onEvent(message.event, next);
    },
  });
  return {
    open: () => socket.open(),
    close: () => socket.close(),
    retryNow: () => socket.retryNow(),
    get status() {
      return socket.status;
    },
    get position() {
      return position;
    },
  };
}
