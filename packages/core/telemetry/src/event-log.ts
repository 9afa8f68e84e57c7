import {
  type DatabaseFile,
  describeFailure,
  describingRejection,
  isDamage,
  isFull,
  moveAside,
  openOrReplace,
  readPage,
} from "@pi-controller/database";
import {
  type Clock,
  Emitter,
  type Logger,
  limitedLogger,
  type Random,
  repeat,
  type Service,
  SingleTimer,
  type Timer,
  type Unsubscribe,
  ulidFactory,
} from "@pi-controller/runtime";
import { type EventGap, MeshError, type MeshEvent, type NodeId } from "@pi-controller/schema";
import type { Span } from "./catch-up/spans.ts";
import type { Stamp, StampedEvent } from "./event-codec.ts";
import type { EventFilter } from "./event-filter.ts";
import {
  type Added,
  type ArrivedEvent,
  EventStore,
  type LoggedEvent,
  type NewStamp,
  type StoredEvent,
} from "./event-store.ts";

export interface EventLogComponents {
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  /** See `NodeClock.retentionNow`. Without it, the wall clock decides which events are old. */
  readonly retentionNow?: () => number;
}

export interface EventLogOptions {
  /** Path of the database in an existing folder, or `:memory:`. */
  readonly file: string;
  /** The oldest events are deleted beyond this count. */
  readonly maxEvents: number;
  /** Events logged longer ago than this are deleted. */
  readonly maxAgeMs: number;
  /**
   * This many of the newest events are kept regardless of age, so that a clock that is years off, as a Pi's
   * may be before it syncs, cannot wipe the log.
   */
  readonly minEvents: number;
  /** Size of the database; when it is reached, the oldest events are deleted. */
  readonly maxBytes: number;
}

export const defaultRetention = {
  maxEvents: 50_000,
  maxAgeMs: 30 * 24 * 3_600_000,
  minEvents: 1_000,
  maxBytes: 64 * 2 ** 20,
} as const;

/** Events that arrive within this time are written in one transaction. */
const WRITE_DELAY_MS = 20;
/** When this many are waiting they are written at once. */
const MAX_WAITING = 500;
const RETENTION_INTERVAL_MS = 10 * 60_000;
/** The pause between two batches of deletions. */
const BACKLOG_PAUSE_MS = 100;
const LOG_PERIOD_MS = 60_000;

/**
 * This peer's event log, in SQLite. Losing events is acceptable, so a damaged log is moved aside with a warning and
 * replaced by one with a new id. A log that is locked or unwritable at start-up stops the peer. If writes fail later,
 * events are dropped with a log message and the peer keeps running.
 */
export class EventLog implements Service {
  readonly name = "event-log";
  readonly #components: EventLogComponents;
  readonly #options: EventLogOptions;
  readonly #file: DatabaseFile;
  readonly #listeners: Emitter<LoggedEvent>;
  readonly #stampListeners: Emitter<NewStamp>;
  readonly #limitedLogger: Logger;
  readonly #writeTimer: SingleTimer;
  readonly #backlogTimer: SingleTimer;
  #store: EventStore | undefined;
  #waiting: ArrivedEvent[] = [];
  #lateCount = 0;
  /** Written, but not yet delivered to listeners. */
  #untold: LoggedEvent[] = [];
  #telling = false;
  #retentionTimer: Timer | undefined;
  #damaged = false;

  constructor(components: EventLogComponents, options: EventLogOptions) {
    this.#components = components;
    this.#options = options;
    this.#file = { path: options.file, name: "event log" };
    this.#writeTimer = new SingleTimer(components.clock, () => this.#flush());
    this.#backlogTimer = new SingleTimer(components.clock, () => this.#retain());
    this.#limitedLogger = limitedLogger(components, LOG_PERIOD_MS);
    const onError = (error: unknown) => components.logger.error({ error }, "An event listener failed");
    this.#listeners = new Emitter(onError);
    this.#stampListeners = new Emitter(onError);
  }

  /**
   * @throws MeshError FAILED_PRECONDITION (another process has it, or a newer version wrote it),
   *   RESOURCE_EXHAUSTED (disk full), UNAVAILABLE (cannot be opened for another reason)
   */
  async start(): Promise<void> {
    this.#store = await this.#openOrReplace();
    this.#retain();
    this.#retentionTimer = repeat(
      this.#components.clock,
      RETENTION_INTERVAL_MS,
      () => this.#retain(),
      (error) => this.#refused(error, "Could not delete old events"),
    );
  }

  /** Flushes pending events, then closes. */
  async stop(): Promise<void> {
    this.#retentionTimer?.cancel();
    this.#backlogTimer.cancel();
    this.#flush();
    const store = this.#store;
    this.#store = undefined;
    await store?.close();
    // Move it now, because the next start might not notice the damage until it reads that page.
    if (this.#damaged) await this.#moveAside();
    this.#damaged = false;
  }

  /** Identifies this log. Sequence numbers from another log are meaningless here. */
  get logId(): string {
    return this.#opened().logId;
  }

  /** Sequence number of the newest event ever logged; 0 if none. */
  get latestSequence(): number {
    return this.#read((store) => store.newest());
  }

  /** Sequence number of the oldest retained event; undefined if the log is empty. */
  get oldestSequence(): number | undefined {
    return this.#read((store) => store.oldest());
  }

  /**
   * Queues an event to be written shortly. Duplicate ids are ignored.
   *
   * @throws MeshError UNAVAILABLE when the log was not started
   */
  append(event: MeshEvent, stamp?: Stamp): void {
    this.#opened();
    this.#waiting.push({ event, stamp, isLate: false });
    if (this.#waiting.length >= MAX_WAITING) this.#flush();
    else this.#writeTimer.ensure(WRITE_DELAY_MS);
  }

  /**
   * Writes events that this node had missed. Only `query` returns them, so they fire no rule or alert, and reach no stream.
   *
   * @throws MeshError UNAVAILABLE when the log was not started
   */
  appendLate(events: readonly StampedEvent[]): void {
    this.#opened();
    this.#waiting.push(...events.map((event) => ({ ...event, isLate: true })));
    this.#flush();
  }

  /** How many late events were written since the start, without those that then arrived live. */
  get lateCount(): number {
    return this.#lateCount;
  }

  /** The numbered events of a node that this log has ever received, oldest first. @throws as `after` */
  spansOf(source: NodeId): Span[] {
    return this.#read((store) => store.spans.of(source));
  }

  /** The retained event with the lowest number in a span. @throws as `after` */
  firstIn(source: NodeId, span: Span): StampedEvent | undefined {
    return this.#read((store) => store.firstIn(source, span));
  }

  /** Calls back whenever `spansOf` a source has changed. */
  observeStamps(listener: (stamp: NewStamp) => void): Unsubscribe {
    return this.#stampListeners.on(listener);
  }

  /**
   * The events that this node knows it lacks, within a period. What happened before the log begins does not count.
   *
   * @returns newest first
   * @throws as `after`
   */
  gaps({
    sinceMs = 0,
    untilMs = Number.MAX_SAFE_INTEGER,
  }: Pick<EventFilter, "sinceMs" | "untilMs">): EventGap[] {
    return this.#read((store) => store.spans.gaps(Math.max(sinceMs, store.startMs() ?? 0), untilMs));
  }

  /** Calls back with every live event once it is written, in the order of the log. */
  observe(listener: (logged: LoggedEvent) => void): Unsubscribe {
    return this.#listeners.on(listener);
  }

  /**
   * @param page `cursor`: from the previous page
   * @returns newest first, by arrival at this peer. A page that has late events is sorted by time
   * @throws MeshError INVALID_ARGUMENT for an invalid cursor, DATA_LOSS or UNAVAILABLE when the log cannot be
   * read
   */
  async query(
    filter: EventFilter,
    page: { readonly limit: number; readonly cursor?: string | undefined },
  ): Promise<{ readonly items: MeshEvent[]; readonly nextCursor: string | null }> {
    const { rows, nextCursor } = await readPage(page, {
      oldest: this.oldestSequence ?? Infinity,
      newest: this.latestSequence,
      prefetch: () => this.#opened().prefetch(),
      read: (range) => this.#read((store) => store.list({ filter, ...range, newestFirst: true })),
    });
    const items = this.#readable(rows).map(({ event }) => event);
    if (rows.some(({ isLate }) => isLate)) {
      items.sort((one, other) => Date.parse(other.timestamp) - Date.parse(one.timestamp));
    }
    return { items, nextCursor };
  }

  /**
   * Reads the live events after a sequence number.
   *
   * @returns oldest first, at most `limit`
   * @throws MeshError DATA_LOSS or UNAVAILABLE when the log cannot be read
   */
  after(sequence: number, filter: EventFilter, limit: number): LoggedEvent[] {
    const range = { after: sequence, before: Number.MAX_SAFE_INTEGER, limit, newestFirst: false };
    return this.#readable(
      this.#read((store) => store.list({ filter: { ...filter, isLiveOnly: true }, ...range })),
    );
  }

  #opened(): EventStore {
    if (this.#store === undefined) throw new MeshError("UNAVAILABLE", "The event log is not open");
    return this.#store;
  }

  #openOrReplace(): Promise<EventStore> {
    const { file, maxBytes } = this.#options;
    const newLogId = ulidFactory(this.#components)();
    const open = () => EventStore.open(this.#file, maxBytes, newLogId);
    const replace = async (error: unknown) => {
      this.#components.logger.warn({ file, error }, "The event log is damaged; starting a new one");
      await this.#moveAside();
    };
    return describingRejection(this.#file, openOrReplace(open, replace));
  }

  async #moveAside(): Promise<void> {
    const { clock, logger } = this.#components;
    const movedTo = await moveAside(this.#options.file, clock.now());
    logger.warn({ movedTo }, "Moved the damaged event log aside");
  }

  /** Writes all pending events in one transaction and notifies the listeners. A failure is logged. */
  #flush(): void {
    this.#writeTimer.cancel();
    const events = this.#waiting;
    if (events.length === 0) return;
    this.#waiting = [];
    try {
      const { lateChange, live, stamps } = this.#addOrMakeRoom(events);
      this.#untold.push(...live);
      this.#lateCount += lateChange;
      for (const stamp of stamps) this.#stampListeners.emit(stamp);
    } catch (error) {
      this.#refused(error, "Could not write events to the event log", { lost: events.length });
    }
    this.#tell();
  }

  #addOrMakeRoom(events: readonly ArrivedEvent[]): Added {
    const store = this.#opened();
    const nowMs = this.#components.clock.now();
    try {
      return store.add(events, nowMs, this.#oldestKeptMs());
    } catch (error) {
      if (!isFull(error)) throw error;
      const present = store.newest() - (store.oldest() ?? store.newest());
      store.retain(Math.floor(present / 2), this.#options.minEvents, this.#oldestKeptMs());
      this.#limitedLogger.warn({}, "The event log was full; deleted its oldest events");
      return store.add(events, nowMs, this.#oldestKeptMs());
    }
  }

  /** Preserves log order, even if a listener reads the log and so triggers another flush. */
  #tell(): void {
    if (this.#telling) return;
    this.#telling = true;
    for (let next = this.#untold.shift(); next !== undefined; next = this.#untold.shift()) {
      this.#listeners.emit(next);
    }
    this.#telling = false;
  }

  /** Events are dated by the machine's clock, which may be behind the node's time. */
  #oldestKeptMs(): number {
    const { clock, retentionNow } = this.#components;
    return Math.min(clock.now(), retentionNow?.() ?? Infinity) - this.#options.maxAgeMs;
  }

  #retain(): void {
    const { maxEvents, minEvents } = this.#options;
    try {
      const isMoreDue = this.#opened().retain(maxEvents, minEvents, this.#oldestKeptMs());
      if (isMoreDue) this.#backlogTimer.set(BACKLOG_PAUSE_MS);
    } catch (error) {
      this.#refused(error, "Could not delete old events");
    }
  }

  #refused(error: unknown, message: string, fields: object = {}): void {
    this.#damaged ||= isDamage(error);
    const failure = describeFailure(error, this.#file);
    this.#limitedLogger.error({ error: failure, ...fields }, message);
  }

  #read<T>(work: (store: EventStore) => T): T {
    this.#flush();
    try {
      return work(this.#opened());
    } catch (error) {
      this.#damaged ||= isDamage(error);
      throw describeFailure(error, this.#file);
    }
  }

  #readable(stored: readonly StoredEvent[]): LoggedEvent[] {
    return stored.flatMap(({ sequence, event }) => {
      if (event !== undefined) return [{ sequence, event }];
      this.#limitedLogger.warn({ sequence }, "Skipped a logged event that cannot be read");
      return [];
    });
  }
}
