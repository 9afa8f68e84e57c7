import type { Unsubscribe } from "@pi-controller/runtime";
import {
  type EventStreamMessage,
  type EventStreamQuery,
  eventStreamQuerySchema,
  type NodeId,
  parseInput,
} from "@pi-controller/schema";
import { type EventFilter, type EventLog, eventFilter } from "@pi-controller/telemetry";
import { EVENTS_PATH } from "../routes/peer-routes.ts";
import type { Stream, StreamLine } from "./stream-line.ts";
import type { StreamRequest, StreamSource } from "./stream-sockets.ts";

/**
 * Port: this peer's event log, for reading. What a listener of `observe` is told can be read with `after` from within
 * that call. Any of these may throw MeshError UNAVAILABLE or DATA_LOSS.
 */
export type EventReader = Pick<
  EventLog,
  "logId" | "latestSequence" | "oldestSequence" | "query" | "after" | "observe"
>;

/** All who follow the events: one look at the log for all of them. */
export class EventStreams implements StreamSource {
  readonly path = EVENTS_PATH;
  readonly access = { verb: "watch", resource: "events" } as const;
  readonly #events: EventReader;
  readonly #node: () => NodeId;
  readonly #streams = new Set<EventSocket>();
  #unsubscribe: Unsubscribe | undefined;

  /** @param options.node this peer, known only after the start */
  constructor({ events }: { readonly events: EventReader }, options: { readonly node: () => NodeId }) {
    this.#events = events;
    this.#node = options.node;
  }

  start(): void {
    this.#unsubscribe = this.#events.observe(() => {
      for (const stream of this.#streams) stream.drained();
    });
  }

  stop(): void {
    this.#unsubscribe?.();
    this.#unsubscribe = undefined;
  }

  open(line: StreamLine, { query }: StreamRequest): EventSocket {
    const stream = new EventSocket(
      { line, events: this.#events },
      {
        node: this.#node(),
        query: parseInput(eventStreamQuerySchema, query, "query"),
        onClosed: () => this.#streams.delete(stream),
      },
    );
    this.#streams.add(stream);
    return stream;
  }
}

interface SocketComponents {
  readonly line: StreamLine;
  readonly events: EventReader;
}

interface SocketOptions {
  readonly node: NodeId;
  readonly query: EventStreamQuery;
  readonly onClosed: () => void;
}

/** Events in one go. A batch is the most that waits in memory for a client: the log keeps the rest. */
const BATCH = 64;

/**
 * Sends one client what happens. It reads the log at the client's own pace, so that a slow client costs no
 * memory; when the log has moved on beyond it, the client is told how many it missed.
 */
class EventSocket implements Stream {
  readonly #components: SocketComponents;
  readonly #options: SocketOptions;
  readonly #filter: EventFilter;
  #cursor = 0;
  #isGreeted = false;
  #reading = false;

  constructor(components: SocketComponents, options: SocketOptions) {
    this.#components = components;
    this.#options = options;
    this.#filter = eventFilter(options.query);
  }

  start(): void {
    const { events } = this.#components;
    const { node, query } = this.#options;
    const { cursor, gap } = startOf(query, events);
    this.#cursor = cursor;
    this.#send({ kind: "hello", node, log: events.logId, sequence: events.latestSequence, gap });
    this.#isGreeted = true;
    this.drained();
  }

  /** There may be something new in the log, or room for it on the line. */
  drained(): void {
    const { line } = this.#components;
    // Reading the log may make it write what waits, and tell of that, before it answers: also while the hello is made.
    if (!this.#isGreeted || this.#reading || line.unsent > 0 || !line.isOpen) return;
    this.#reading = true;
    try {
      this.#sendBatch();
    } catch (error) {
      line.fail(error);
    } finally {
      this.#reading = false;
    }
  }

  heartbeat(): EventStreamMessage {
    return { kind: "heartbeat", sequence: this.#cursor };
  }

  closed(): void {
    this.#options.onClosed();
  }

  #sendBatch(): void {
    const { events } = this.#components;
    const lost = lastGone(events) - this.#cursor;
    if (lost > 0) {
      this.#cursor += lost;
      this.#send({ kind: "dropped", count: lost });
    }
    const latest = events.latestSequence;
    if (this.#cursor >= latest) return;
    const batch = events.after(this.#cursor, this.#filter, BATCH);
    for (const { sequence, event } of batch) this.#send({ kind: "event", sequence, event });
    // Not until the log has nothing more: a batch may be short because an entry could not be read.
    this.#cursor = batch.at(-1)?.sequence ?? latest;
  }

  #send(message: EventStreamMessage): void {
    this.#components.line.send(message);
  }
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
function startOf(
  query: Pick<EventStreamQuery, "after" | "log">,
  events: Pick<EventReader, "logId" | "latestSequence" | "oldestSequence">,
): StreamStart {
  const latest = events.latestSequence;
  const { after, log } = query;
  if (after === undefined) return { cursor: latest, gap: false };
  if (after > latest || (log !== undefined && log !== events.logId)) return { cursor: latest, gap: true };
  const beforeOldest = lastGone(events);
  return { cursor: Math.max(after, beforeOldest), gap: after < beforeOldest };
}

/** The newest sequence number that is no longer in the log; 0 when all still are. */
function lastGone(events: Pick<EventReader, "latestSequence" | "oldestSequence">): number {
  const { oldestSequence } = events;
  return oldestSequence === undefined ? events.latestSequence : oldestSequence - 1;
}
