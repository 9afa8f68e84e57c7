import type { Gateway } from "@pi-controller/access";
import type { PinEvents } from "@pi-controller/pins";
import type { CallContext } from "@pi-controller/procedures";
import type { Clock } from "@pi-controller/runtime";
import {
  type EventStreamQuery,
  eventStreamQuerySchema,
  type NodeId,
  type PinEventStreamMessage,
  parseInput,
} from "@pi-controller/schema";
import { type EventFilter, type EventLog, eventFilter, matchesFilter } from "@pi-controller/telemetry";
import type { Stream, StreamSocket } from "./stream-socket.ts";
import type { OneWaySource } from "./stream-sockets.ts";

/**
 * Port: read access to this peer's event log. A listener of `observe` can already read the new event with `after`. Every method
 * may throw MeshError UNAVAILABLE or DATA_LOSS.
 */
export type EventReader = Pick<
  EventLog,
  "logId" | "latestSequence" | "oldestSequence" | "query" | "after" | "observe"
>;

export const EVENTS_PATH = "/api/v2/events";

export interface EventSources {
  readonly events: EventReader;
  readonly pinEvents: PinEvents;
}

/**
 * The source of event streams. Call `wake` when the log has a new event.
 *
 * @param self this node's id, which is known only after the start
 */
export function eventStreams(
  sources: EventSources & {
    readonly gateway: Pick<Gateway, "contextOf">;
    readonly clock: Pick<Clock, "now">;
  },
  self: () => NodeId,
): OneWaySource & { wake(): void } {
  const streams = new Set<Stream>();
  return {
    path: EVENTS_PATH,
    access: { verb: "watch", resource: "events" },
    query: eventStreamQuerySchema,
    wake() {
      for (const stream of streams) stream.drained();
    },
    open(socket, request) {
      const node = self();
      const query = parseInput(eventStreamQuerySchema, request.query, "query");
      const context = () => sources.gateway.contextOf(request.caller);
      const stream = eventStream(socket, sources, {
        node,
        query,
        context,
        time: new Date(sources.clock.now()).toISOString(),
      });
      streams.add(stream);
      return {
        ...stream,
        closed() {
          streams.delete(stream);
          stream.closed();
        },
      };
    },
  };
}

/** Where an event stream writes: an `Outlet`, or a gRPC call. */
interface EventSocket extends Pick<StreamSocket, "fail" | "isOpen" | "unsent"> {
  send(message: PinEventStreamMessage): void;
}

interface EventStreamOptions {
  readonly node: NodeId;
  readonly query: EventStreamQuery;
  /** For the hello. */
  readonly time?: string;
  /** The subscriber, whose rights decide which pins it sees. */
  readonly context: () => CallContext;
}

/** Events per read, and so the most that waits in memory for one client. */
const BATCH = 64;
/** How many of the newest events are searched for a time. The search blocks the main thread. */
const MAX_SEARCHED = 1_000;

/**
 * Sends events to one client. It reads the log at the client's pace, so a slow client costs no memory. If events are deleted
 * before they are sent, the client is told how many it missed.
 */
export function eventStream(
  socket: EventSocket,
  { events, pinEvents }: EventSources,
  { context, node, query, time }: EventStreamOptions,
): Stream {
  // `since` only says where to begin: a new event from a node whose clock is behind must still pass.
  const filter = eventFilter({ ...query, since: undefined });
  const send = (message: PinEventStreamMessage) => socket.send(message);
  let cursor = 0;
  let isGreeted = false;
  let isReading = false;
  let isClosed = false;
  let pins: Awaited<ReturnType<PinEvents>> | undefined;

  function start(): void {
    if (asksForPins(filter)) followPins().catch((error: unknown) => socket.fail(error));
    else greet();
  }

  /** The hello waits for the pins, so that a client can rely on getting every change after it. */
  async function followPins(): Promise<void> {
    const isResuming = query.after !== undefined || query.since !== undefined;
    pins = await pinEvents({ node: query.node, isResuming, context: context(), onAvailable: drained });
    if (!isClosed) await pins.start();
    if (!isClosed) greet();
  }

  function greet(): void {
    const from = startOf(query, events);
    const { gap, sequence = events.latestSequence } = from;
    cursor = from.cursor;
    send({ kind: "hello", node, log: events.logId, sequence, gap, ...(time !== undefined && { time }) });
    isGreeted = true;
    drained();
  }

  /** Called when the log has new events, or the socket has room for more. */
  function drained(): void {
    // Reading can flush the log, which calls this function again, even before the hello is sent.
    if (!isGreeted || isReading || socket.unsent > 0 || !socket.isOpen) return;
    isReading = true;
    try {
      sendBatch();
      sendPinEvents();
    } catch (error) {
      socket.fail(error);
    } finally {
      isReading = false;
    }
  }

  function sendBatch(): void {
    const lost = lastGone(events) - cursor;
    if (lost > 0) {
      cursor += lost;
      send({ kind: "dropped", count: lost });
    }
    const latest = events.latestSequence;
    if (cursor >= latest) return;
    const batch = events.after(cursor, filter, BATCH);
    for (const { sequence, event } of batch) send({ kind: "event", sequence, event });
    // A short batch is not the end of the log: an entry may have been unreadable.
    cursor = batch.at(-1)?.sequence ?? latest;
  }

  function sendPinEvents(): void {
    for (const message of pins?.take() ?? []) {
      if (message.kind !== "event") send(message);
      else if (matchesFilter(filter, message.event)) send({ ...message, sequence: cursor, transient: true });
    }
  }

  return {
    start,
    drained,
    heartbeat: () => send({ kind: "heartbeat", sequence: cursor }),
    closed() {
      isClosed = true;
      pins?.close();
    },
  };
}

/** Wider patterns, such as `gpio.*`, select only logged events: their subscribers do not expect every edge. */
export function asksForPins({ types = [] }: EventFilter): boolean {
  return types.includes("gpio.state.changed") || types.includes("gpio.state.*");
}

interface StreamStart {
  /** Events after this sequence number are sent. */
  readonly cursor: number;
  /** True when the client has missed events that cannot be sent. */
  readonly gap: boolean;
  /** The position for a client that has none in this log. */
  readonly sequence?: number;
}

/** Finds where a stream begins. Without a position in this log it begins now, unless the client asks for history. */
function startOf({ after, log, since }: EventStreamQuery, events: EventReader): StreamStart {
  const latest = events.latestSequence;
  if (after === undefined || after > latest || (log !== undefined && log !== events.logId)) {
    const cursor = since === undefined ? latest : lastBefore(Date.parse(since), events);
    return { cursor, sequence: cursor, gap: after !== undefined };
  }
  const beforeOldest = lastGone(events);
  return { cursor: Math.max(after, beforeOldest), gap: after < beforeOldest };
}

/** The sequence number after which the recent events since a time begin. */
export function lastBefore(sinceMs: number, events: EventReader): number {
  const latest = events.latestSequence;
  const [next] = events.after(Math.max(0, latest - MAX_SEARCHED), { sinceMs }, 1);
  return next === undefined ? latest : next.sequence - 1;
}

/** The newest sequence number that has been deleted from the log, or 0. */
function lastGone(events: EventReader): number {
  const { oldestSequence } = events;
  return oldestSequence === undefined ? events.latestSequence : oldestSequence - 1;
}
