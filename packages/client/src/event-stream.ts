import { eventStreamMessageSchema, type MeshEvent, type NodeId } from "@pi-controller/schema";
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

/** Which events to send. All that is given must match. */
export interface EventFilter {
  /** Event types, separated by commas; `cluster.node.*` stands for all that start so. */
  readonly type?: string;
  readonly node?: NodeId;
  readonly correlationId?: string;
}

export interface EventStreamOptions {
  readonly filter?: EventFilter;
  /** Where to go on; without it, the stream starts with what happens from now on. */
  readonly after?: StreamPosition;
  /** Each event once, in the order in which this peer came to know of them. */
  readonly onEvent: (event: MeshEvent, position: StreamPosition) => void;
  readonly onStatus?: (status: StreamStatus) => void;
  readonly onGap?: (gap: StreamGap) => void;
  /** The link is taken for dead when nothing came for so long. The peer sends something every 15 s. */
  readonly deadAfterMs?: number;
}

export interface EventStream {
  /** Ends it; nothing is called after that but `onStatus` with `closed`. */
  close(): void;
  /** Connects at once when it waits: say, as the browser is online again. */
  retryNow(): void;
  readonly status: StreamStatus;
  /** Undefined until the first peer has answered. */
  readonly position: StreamPosition | undefined;
}

/** Follows the events over one WebSocket after the other, each from where the one before had got to, once it is opened. */
export function eventStream(
  components: SocketComponents,
  options: EventStreamOptions & SocketLink,
): EventStream & { open(): void } {
  let position = options.after;
  const socket: ReconnectingSocket<LiveEvents> = new ReconnectingSocket(components, {
    ...options,
    query: () => ({ ...options.filter, after: position?.sequence, log: position?.log }),
    onMessage(data) {
      const message = messageOf(data, eventStreamMessageSchema);
      if (message === undefined) return;
      const { position: next, gap, fresh } = stepOf(position, message);
      position = next;
      if (message.kind === "hello") socket.greeted({ state: "live", node: message.node, log: message.log });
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
