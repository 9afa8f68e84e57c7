import {
  type EventStreamMessage,
  type EventStreamQuery,
  eventStreamQuerySchema,
  type NodeId,
  parseInput,
} from "@pi-controller/schema";
import { type EventLog, eventFilter } from "@pi-controller/telemetry";
import type { Stream, StreamLine } from "./stream-line.ts";
import type { StreamSource } from "./stream-sockets.ts";

/**
 * Port: this peer's event log, for reading. What a listener of `observe` is told can be read with `after` from within
 * that call. Any of these may throw MeshError UNAVAILABLE or DATA_LOSS.
 */
export type EventReader = Pick<
  EventLog,
  "logId" | "latestSequence" | "oldestSequence" | "query" | "after" | "observe"
>;

/**
 * All who follow the events: one look at the log for all of them, when `wake` says that there is something new in it.
 *
 * @param self this peer, known only after the start
 */
export function eventStreams(events: EventReader, self: () => NodeId): StreamSource & { wake(): void } {
  const streams = new Set<Stream>();
  return {
    path: "/api/v1/events",
    access: { verb: "watch", resource: "events" },
    wake() {
      for (const stream of streams) stream.drained();
    },
    open(line, request) {
      const node = self();
      const query = parseInput(eventStreamQuerySchema, request.query, "query");
      const stream: Stream = {
        ...eventStream(line, events, { node, query }),
        closed: () => void streams.delete(stream),
      };
      streams.add(stream);
      return stream;
    },
  };
}

/** Events in one go. A batch is the most that waits in memory for a client: the log keeps the rest. */
const BATCH = 64;

/**
 * Sends one client what happens. It reads the log at the client's own pace, so that a slow client costs no
 * memory; when the log has moved on beyond it, the client is told how many it missed.
 */
function eventStream(
  line: StreamLine,
  events: EventReader,
  { node, query }: { readonly node: NodeId; readonly query: EventStreamQuery },
): Omit<Stream, "closed"> {
  const filter = eventFilter(query);
  const send = (message: EventStreamMessage) => line.send(message);
  let cursor = 0;
  let isGreeted = false;
  let isReading = false;

  function start(): void {
    const from = startOf(query, events);
    cursor = from.cursor;
    send({ kind: "hello", node, log: events.logId, sequence: events.latestSequence, gap: from.gap });
    isGreeted = true;
    drained();
  }

  /** There may be something new in the log, or room for it on the line. */
  function drained(): void {
    // Reading the log may make it write what waits, and tell of that, before it answers: also while the hello is made.
    if (!isGreeted || isReading || line.unsent > 0 || !line.isOpen) return;
    isReading = true;
    try {
      sendBatch();
    } catch (error) {
      line.fail(error);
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
    // Not until the log has nothing more: a batch may be short because an entry could not be read.
    cursor = batch.at(-1)?.sequence ?? latest;
  }

  return { start, drained, heartbeat: (): EventStreamMessage => ({ kind: "heartbeat", sequence: cursor }) };
}

interface StreamStart {
  /** Events after this sequence number are sent. */
  readonly cursor: number;
  /** True when the client has missed events that cannot be sent. */
  readonly gap: boolean;
}

/**
 * Where a stream begins. Without a position of this log it begins now: to send all that the log has to
 * somebody who did not ask for it would be a surprise.
 */
function startOf({ after, log }: EventStreamQuery, events: EventReader): StreamStart {
  const latest = events.latestSequence;
  if (after === undefined) return { cursor: latest, gap: false };
  if (after > latest || (log !== undefined && log !== events.logId)) return { cursor: latest, gap: true };
  const beforeOldest = lastGone(events);
  return { cursor: Math.max(after, beforeOldest), gap: after < beforeOldest };
}

/** The newest sequence number that is no longer in the log; 0 when all still are. */
function lastGone(events: EventReader): number {
  const { oldestSequence } = events;
  return oldestSequence === undefined ? events.latestSequence : oldestSequence - 1;
}
