import {
  type Database,
  type DatabaseFile,
  openDatabase,
  ROWS_PER_TURN,
  type Tables,
} from "@pi-controller/database";
import { eventSchema, type MeshEvent, type NodeId, parseJson } from "@pi-controller/schema";
import * as z from "zod";
import { SPANS_TABLE, type Span, SpanTable } from "./catch-up/spans.ts";
import { type SentEvent, type StampedEvent, stampSchema } from "./event-codec.ts";
import { type EventFilter, filterConditions } from "./event-filter.ts";

/** An event with its sequence number in this log. */
export interface LoggedEvent {
  /** Arrival order in this log; meaningless in any other. */
  readonly sequence: number;
  readonly event: MeshEvent;
}

/** A stored row. `event` is undefined if it can no longer be parsed. */
export interface StoredEvent {
  readonly sequence: number;
  readonly event: MeshEvent | undefined;
  readonly isLate: boolean;
}

export interface ArrivedEvent extends SentEvent {
  /** It was fetched after this node had missed it. */
  readonly isLate: boolean;
}

/** A numbered event that is new to the log. */
export interface NewStamp {
  readonly source: NodeId;
  /** It arrived live, and the event before it did not. */
  readonly followsGap: boolean;
}

/** What a write has changed. */
export interface Added {
  readonly live: LoggedEvent[];
  readonly stamps: NewStamp[];
  /** By how much the number of late events has grown. */
  lateChange: number;
}

export interface StoreQuery {
  readonly filter: EventFilter;
  /** `after` and `before` are exclusive bounds on the sequence number. */
  readonly after: number;
  readonly before: number;
  readonly limit: number;
  readonly newestFirst: boolean;
}

const rowsSchema = z.array(z.object({ sequence: z.int(), body: z.string(), is_late: z.int() }));

/** The tables of the event log. Every method throws SQLite's own errors. */
export class EventStore {
  readonly logId: string;
  readonly spans: SpanTable;
  readonly #database: Database;

  private constructor(database: Database) {
    this.#database = database;
    this.spans = new SpanTable(database);
    this.logId = z.string().parse(database.get("SELECT id FROM log")?.["id"]);
  }

  /** @param newLogId the id to use if the log is new. @throws as `openDatabase` */
  static open(file: DatabaseFile, maxBytes: number, newLogId: string): EventStore {
    return openDatabase(file, eventTables(maxBytes, newLogId), (database) => new EventStore(database));
  }

  prefetch(): Promise<void> {
    return this.#database.prefetch();
  }

  close(): Promise<void> {
    return this.#database.close();
  }

  /** The highest sequence number ever assigned; 0 if none. */
  newest(): number {
    return Number(
      this.#database.get("SELECT seq AS sequence FROM sqlite_sequence WHERE name = 'events'")?.["sequence"] ??
        0,
    );
  }

  oldest(): number | undefined {
    const sequence = this.#database.get("SELECT MIN(sequence) AS sequence FROM events")?.["sequence"];
    return typeof sequence === "number" ? sequence : undefined;
  }

  /** The timestamp of the event that was logged first, in ms since 1970, apart from late ones. */
  startMs(): number | undefined {
    const row = this.#database.get("SELECT time_ms FROM events WHERE NOT is_late ORDER BY sequence LIMIT 1");
    return row === undefined ? undefined : Number(row["time_ms"]);
  }

  /**
   * Writes events atomically.
   *
   * @param keptFromMs a late event from before this time is only noted as received
   */
  add(events: readonly ArrivedEvent[], loggedMs: number, keptFromMs: number): Added {
    return this.#database.transaction(() => {
      const added: Added = { live: [], stamps: [], lateChange: 0 };
      for (const arrived of events) {
        const { event, isLate, stamp } = arrived;
        const timeMs = Date.parse(event.timestamp);
        const place = stamp === undefined ? undefined : this.spans.add(event.source, stamp, timeMs);
        if (place === "next" || place === "after-gap") {
          added.stamps.push({ source: event.source, followsGap: place === "after-gap" && !isLate });
        }
        if (isLate && (place === "known" || timeMs < keptFromMs)) continue;
        // A fetch can overtake gossip. The event is live all the same, so it moves to where streams will find it.
        if (!isLate && place === "known") added.lateChange -= this.#deleteLate(event);
        const sequence = this.#insert(arrived, loggedMs);
        if (sequence === undefined) continue;
        if (isLate) added.lateChange++;
        else added.live.push({ sequence, event });
      }
      return added;
    });
  }

  /** The readable event with the lowest number in a span. */
  firstIn(source: NodeId, [run, first, last]: Span): StampedEvent | undefined {
    const row = this.#database.get(
      `SELECT run, number, signature, body FROM events
       WHERE run = ? AND number BETWEEN ? AND ? AND CASE WHEN json_valid(body) THEN body ->> '$.source' = ? END
       ORDER BY number LIMIT 1`,
      ...[run, first, last, source],
    );
    if (row === undefined) return undefined;
    const event = eventSchema.safeParse(parseJson(String(row["body"]))).data;
    const stamp = stampSchema.parse(row);
    return event === undefined ? this.firstIn(source, [run, stamp.number + 1, last]) : { event, stamp };
  }

  #deleteLate({ id, source }: MeshEvent): number {
    const sql = "DELETE FROM events WHERE id = ? AND is_late AND body ->> '$.source' = ?";
    return Number(this.#database.run(sql, id, source).changes);
  }

  /** @returns undefined if the id is known */
  #insert({ event, isLate, stamp }: ArrivedEvent, loggedMs: number): number | undefined {
    // Not ON CONFLICT, which would use up a sequence number for every duplicate.
    const { changes, lastInsertRowid } = this.#database.run(
      `INSERT INTO events (id, type, node, correlation_id, time_ms, logged_ms, body, is_late, run, number, signature)
       SELECT ?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9, ?10, ?11
       WHERE NOT EXISTS (SELECT 1 FROM events WHERE id = ?1)`,
      ...[event.id, event.type, event.node, event.correlationId],
      ...[Date.parse(event.timestamp), Math.floor(loggedMs), JSON.stringify(event), Number(isLate)],
      ...[stamp?.run ?? null, stamp?.number ?? null, stamp?.signature ?? null],
    );
    return changes === 0 ? undefined : Number(lastInsertRowid);
  }

  list({ filter, after, before, limit, newestFirst }: StoreQuery): StoredEvent[] {
    const { sql, parameters } = filterConditions(filter);
    const rows = this.#database.all(
      `SELECT sequence, body, is_late FROM events WHERE ${sql} AND sequence > ? AND sequence < ?
         ORDER BY sequence ${newestFirst ? "DESC" : "ASC"} LIMIT ?`,
      ...parameters,
      after,
      before,
      limit,
    );
    return rowsSchema.parse(rows).map(({ sequence, body, is_late }) => ({
      sequence,
      event: eventSchema.safeParse(parseJson(body)).data,
      isLate: is_late === 1,
    }));
  }

  /**
   * Keeps only the newest `maxEvents`, and deletes events logged before `loggedBeforeMs` unless they are
   * among the newest `minEvents`. One call considers only the oldest `ROWS_PER_TURN` events.
   *
   * @returns whether more may be due
   */
  retain(maxEvents: number, minEvents: number, loggedBeforeMs: number): boolean {
    // Sequence numbers have next to no gaps, so their difference is an event count.
    const [oldest = 0, newest] = [this.oldest(), this.newest()];
    const { changes } = this.#database.run(
      "DELETE FROM events WHERE sequence < ? AND (sequence <= ? OR (logged_ms < ? AND sequence <= ?))",
      ...[oldest + ROWS_PER_TURN, newest - maxEvents, Math.floor(loggedBeforeMs), newest - minEvents],
    );
    return changes === ROWS_PER_TURN;
  }
}

/**
 * The tables of the event log.
 *
 * @param newLogId the id to use if the log is new
 */
function eventTables(maxBytes: number, newLogId: string): Tables {
  return {
    sync: "later",
    maxBytes,
    cacheBytes: 2 ** 20,
    create: (database) => {
      // AUTOINCREMENT never reuses a sequence number, even after the newest event is deleted.
      database.exec(`
        CREATE TABLE log (id TEXT NOT NULL) STRICT;
        CREATE TABLE events (
          sequence INTEGER PRIMARY KEY AUTOINCREMENT,
          id TEXT NOT NULL UNIQUE,
          type TEXT NOT NULL,
          node TEXT NOT NULL,
          correlation_id TEXT NOT NULL,
          time_ms INTEGER NOT NULL,
          logged_ms INTEGER NOT NULL,
          body TEXT NOT NULL
        ) STRICT;
        CREATE INDEX events_by_node ON events (node, sequence);
      `);
      database.prepare("INSERT INTO log (id) VALUES (?)").run(newLogId);
    },
    migrations: [
      {
        name: "number events by their source",
        apply: (database) =>
          database.exec(`
            ALTER TABLE events ADD COLUMN is_late INTEGER NOT NULL DEFAULT 0;
            ALTER TABLE events ADD COLUMN run TEXT;
            ALTER TABLE events ADD COLUMN number INTEGER;
            ALTER TABLE events ADD COLUMN signature TEXT;
            CREATE INDEX events_by_number ON events (run, number) WHERE run IS NOT NULL;
            ${SPANS_TABLE};
          `),
      },
    ],
  };
}
