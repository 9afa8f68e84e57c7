import type { Gateway } from "@pi-controller/access";
import type { PinEvents } from "@pi-controller/pins";
import type { CallContext } from "@pi-controller/procedures";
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
  sources: EventSources & { readonly gateway: Pick<Gateway, "contextOf"> },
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
      const stream = eventStream(socket, sources, { node, query, context });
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
  /** The subscriber, whose rights decide which pins it sees. */
  readonly context: () => CallContext;
}

/** Events per read, and so the most that waits in memory for one client. */
const BATCH = 64;

/**
 * Sends events to one client. It reads the log at the client's pace, so a slow client costs no memory. If events are deleted
 * before they are sent, the client is told how many it missed.
 */
export function eventStream(
  socket: EventSocket,
  { events, pinEvents }: EventSources,
  { context, node, query }: EventStreamOptions,
): Stream {
  const filter = eventFilter(query);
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
    const isResuming = query.after !== undefined;
    pins = await pinEvents({ node: query.node, isResuming, context: context(), onAvailable: drained });
    if (!isClosed) await pins.start();
    if (!isClosed) greet();
  }

  function greet(): void {
    const from = startOf(query, events);
    cursor = from.cursor;
    send({ kind: "hello", node, log: events.logId, sequence: events.latestSequence, gap: from.gap });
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
}

/** Finds where a stream begins. Without a position in this log it begins now, because the client did not ask for history. */
function startOf({ after, log }: EventStreamQuery, events: EventReader): StreamStart {
  const latest = events.latestSequence;
  if (after === undefined) return { cursor: latest, gap: false };
  if (after > latest || (log !== undefined && log !== events.logId)) return { cursor: latest, gap: true };
  const beforeOldest = lastGone(events);
  return { cursor: Math.max(after, beforeOldest), gap: after < beforeOldest };
}

/** The newest sequence number that has been deleted from the log, or 0. */
function lastGone(events: EventReader): number {
  const { oldestSequence } = events;
  return oldestSequence === undefined ? events.latestSequence : oldestSequence - 1;
}
