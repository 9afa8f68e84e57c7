import {
  backoffMs,
  type Clock,
  errorCode,
  errorMessage,
  type Logger,
  type Random,
  sleep,
} from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import {
  DEFAULT_MAX_LINE_BYTES,
  type ForwarderStatus,
  type ForwardingSettings,
  priorities,
} from "../contract/index.ts";
import { sequenceNumberOf } from "../journal/cursor.ts";
import { isOfUnit, type Journal, type JournalRecord, newestCursor } from "../journal/journal.ts";
import { FrameLimit } from "./frame-limit.ts";
import type { ConnectSyslog, SyslogConnection } from "./syslog-connection.ts";
import { lossNotice, type SyslogMessage, syslogFrame } from "./syslog-format.ts";

export interface ForwarderComponents {
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly journal: Journal;
  readonly connect: ConnectSyslog;
  readonly hostName: () => string;
}

/** The forwarder's position in the journal. */
interface Progress {
  /** The last record that was sent or filtered out; undefined before the first of the journal. */
  readonly cursor: string | undefined;
  readonly sent: number;
  readonly lost: number;
  readonly lastSentMs: number | null;
}

/** One connection, and what was written to it. */
interface Session {
  readonly connection: SyslogConnection;
  readonly signal: AbortSignal;
  progress: Progress;
  bytes: number;
  /** The longest frame since the server was last known to have everything. */
  longestBytes: number;
}

const BACKOFF = { initialMs: 1_000, maximumMs: 60_000, jitterFraction: 0.2 };
/** A server that stays connected this long after it has received a line is taken to have stored it. */
const SETTLE_MS = 2_000;
/** A pause after each small batch saves system calls. A backlog comes in larger ones. */
const SMALL_BATCH = { records: 50, bytes: 8_000 };
const GATHER_MS = 200;
const STALL_MS = 60_000;
const MAX_PROBLEM_CHARACTERS = 500;

/**
 * Sends this node's journal to a syslog server, at least once. The journal is the only queue: one batch is in memory, and a
 * new connection starts after the last line that was confirmed.
 */
export class Forwarder {
  readonly #components: ForwarderComponents;
  readonly #settings: ForwardingSettings;
  readonly #limit: FrameLimit;
  readonly #stopped = new AbortController();
  #running: Promise<void> | undefined;
  #hasPosition: boolean;
  #confirmed: Progress;
  #state: ForwarderStatus["state"] = "connecting";
  #problem: string | null = null;
  /** Failed connections since a line was last confirmed. */
  #failures = 0;

  /** @param cursor where an earlier forwarder stopped; without one, only new lines are sent */
  constructor(components: ForwarderComponents, settings: ForwardingSettings, cursor: string | undefined) {
    this.#components = components;
    this.#settings = settings;
    this.#limit = new FrameLimit(components.clock, settings.maxLineBytes ?? DEFAULT_MAX_LINE_BYTES);
    this.#hasPosition = cursor !== undefined;
    this.#confirmed = { cursor, sent: 0, lost: 0, lastSentMs: null };
  }

  /** The last record that need not be sent again. */
  get cursor(): string | undefined {
    return this.#confirmed.cursor;
  }

  get status(): ForwarderStatus {
    const { lastSentMs, lost, sent } = this.#confirmed;
    const lastSentAt = lastSentMs === null ? null : new Date(lastSentMs).toISOString();
    return { state: this.#state, problem: this.#problem ?? this.#limit.problem, sent, lost, lastSentAt };
  }

  /** Resolves once it is settled which line comes first. A journal that cannot be read is retried like a connection. */
  async start(): Promise<void> {
    await this.#findPosition().catch(() => undefined);
    this.#running = this.#run();
  }

  async stop(): Promise<void> {
    this.#stopped.abort(new MeshError("CANCELLED", "Forwarding was stopped"));
    await this.#running;
  }

  async #run(): Promise<void> {
    const { clock, logger, random } = this.#components;
    const { signal } = this.#stopped;
    while (!signal.aborted) {
      const error = await this.#forward().catch((reason: unknown) => reason);
      if (signal.aborted) return;
      this.#state = "retrying";
      this.#problem = problemOf(error);
      // The peer's log is forwarded too. One line per outage cannot feed the next failure.
      if (++this.#failures === 1) logger.warn({ problem: this.#problem }, "Could not forward logs; retrying");
      await sleep(clock, backoffMs(this.#failures, BACKOFF, random), signal).catch(() => undefined);
    }
  }

  async #findPosition(): Promise<void> {
    if (this.#hasPosition) return;
    const cursor = await newestCursor(this.#components.journal, this.#stopped.signal);
    this.#confirmed = { ...this.#confirmed, cursor };
    this.#hasPosition = true;
  }

  /** Forwards over one connection. Rejects when that ends. */
  async #forward(): Promise<void> {
    const { connect } = this.#components;
    const ended = new AbortController();
    const signal = AbortSignal.any([this.#stopped.signal, ended.signal]);
    const end = (reason: unknown) => ended.abort(reason);
    await this.#findPosition();
    const connection = await connect(this.#settings, signal);
    connection.closed.addEventListener("abort", () => end(connection.closed.reason));
    connection.closed.throwIfAborted();
    this.#state = "forwarding";
    this.#problem = null;
    const session: Session = { connection, signal, progress: this.#confirmed, bytes: 0, longestBytes: 0 };
    await Promise.all([this.#send(session).then(end, end), this.#confirm(session).catch(end)]);
    // A connection that stalls says nothing about the length of lines.
    if (!isStall(signal.reason)) this.#limit.closed(session.longestBytes);
    signal.throwIfAborted();
  }

  async #send(session: Session): Promise<void> {
    const { clock, hostName, journal } = this.#components;
    // Unfiltered, because only then does a gap in the sequence numbers show a loss.
    for await (const batch of journal.scan(
      { direction: "follow", cursor: session.progress.cursor },
      session.signal,
    )) {
      const { cursor, lastSentMs, lost, sent } = session.progress;
      const gap = await this.#gapBefore(batch, cursor, session.signal);
      const wanted = batch.filter((record) => isWanted(record, this.#settings));
      const messages: SyslogMessage[] = gap === 0 ? wanted : [lossNotice(gap, clock.now()), ...wanted];
      const options = { framing: this.#settings.framing, hostName: hostName(), maxBytes: this.#limit.bytes };
      const frames = messages.map((message) => Buffer.from(syslogFrame(message, options)));
      const bytes = Buffer.concat(frames);
      session.longestBytes = frames.reduce(
        (most, { length }) => Math.max(most, length),
        session.longestBytes,
      );
      session.bytes += bytes.length;
      session.progress = {
        cursor: batch.at(-1)?.cursor,
        sent: sent + wanted.length,
        lost: lost + (gap ?? 0),
        lastSentMs: wanted.length > 0 ? clock.now() : lastSentMs,
      };
      if (bytes.length > 0) await session.connection.write(bytes);
      const isSmall = batch.length < SMALL_BATCH.records && bytes.length < SMALL_BATCH.bytes;
      if (isSmall) await sleep(clock, GATHER_MS, session.signal);
    }
  }

  /** @returns how many records left the journal unread; undefined if that is unknown, because the numbers started over */
  async #gapBefore(
    batch: readonly JournalRecord[],
    previous: string | undefined,
    signal: AbortSignal,
  ): Promise<number | undefined> {
    const last = batch.at(-1);
    if (previous === undefined || last === undefined) return 0;
    const missing = sequenceNumberOf(last.cursor) - sequenceNumberOf(previous) - batch.length;
    // The numbers can also jump without a loss, such as at a reboot. The oldest records are always the first to go.
    if (missing === 0 || (await this.#components.journal.has(previous, signal))) return 0;
    return missing > 0 ? missing : undefined;
  }

  /** Syslog has no acknowledgements, so lines count as delivered once TCP has acknowledged them and the connection lasts. */
  async #confirm(session: Session): Promise<never> {
    const { clock, logger } = this.#components;
    for (;;) {
      const { bytes, progress, signal } = session;
      const isNew = progress !== this.#confirmed;
      if (isNew) await this.#acknowledged(session, bytes);
      await sleep(clock, SETTLE_MS, signal);
      if (!isNew) continue;
      this.#confirmed = progress;
      this.#limit.confirmed();
      if (session.bytes === bytes) session.longestBytes = 0;
      if (this.#failures > 0) logger.info({}, "Log forwarding resumed");
      this.#failures = 0;
    }
  }

  /** Waits until the server's machine has the first `bytes`. @throws MeshError DEADLINE_EXCEEDED if it stops taking them */
  async #acknowledged({ connection, signal }: Session, bytes: number): Promise<void> {
    const { clock } = this.#components;
    let most = Number.NEGATIVE_INFINITY;
    let progressMs = clock.monotonic();
    for (;;) {
      const acknowledged = await connection.acknowledgedBytes();
      if (acknowledged >= bytes) return;
      if (acknowledged > most) {
        most = acknowledged;
        progressMs = clock.monotonic();
      } else if (clock.monotonic() - progressMs >= STALL_MS) {
        throw new MeshError("DEADLINE_EXCEEDED", "The server has stopped accepting log lines");
      }
      await sleep(clock, SETTLE_MS, signal);
    }
  }
}

function isStall(error: unknown): boolean {
  return error instanceof MeshError && error.code === "DEADLINE_EXCEEDED";
}

function isWanted(record: JournalRecord, { priority = "debug", units = [] }: ForwardingSettings): boolean {
  const isOfUnits = units.length === 0 || units.some((unit) => isOfUnit(record, unit));
  return isOfUnits && record.severity <= priorities.indexOf(priority);
}

/** The error for a name with several addresses has only a code. */
function problemOf(error: unknown): string {
  return (errorMessage(error).trim() || (errorCode(error) ?? "Unknown error")).slice(
    0,
    MAX_PROBLEM_CHARACTERS,
  );
}
