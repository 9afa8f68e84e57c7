import type { Collection, WritableDocument } from "@pi-controller/document";
import { defineCollection } from "@pi-controller/document/definitions";
import {
  backoffMs,
  type Clock,
  type Logger,
  limitedLogger,
  type Random,
  repeat,
  type Service,
  SingleTimer,
  Subscriptions,
  sleep,
} from "@pi-controller/runtime";
import { HOUR_MS, MeshError } from "@pi-controller/schema";
import { keptRecordId } from "../migrations/kept-records.ts";
import { credentialsInUse, isInUse, isOver, isPropagated } from "./retention.ts";
import { readEnvelope, type SignedStatement, sameEnvelope } from "./signed-statement.ts";
import { type Envelope, envelopeSchema } from "./statements.ts";
import type { Trust } from "./trust.ts";

/** Statements in the mesh document, by key. The records are untrusted: each peer verifies them. */
export const trustCollection = defineCollection({
  name: "trust",
  backup: { part: "users" },
  schema: envelopeSchema,
  isEssential: true,
});

/** Maximum records merged or rewritten in one step. */
const BATCH = 500;
/** Maximum unknown records examined per pass, because a hostile member may write many. Later passes handle the rest. */
const MAX_LOOKED_AT = 500;
const NEXT_PASS_MS = 250;
/** The document may wait for other peers before accepting writes, but the publisher should not wait that long. */
const PUBLISH_WITHIN_MS = 2_000;
const TAKE_WITHIN_MS = 50;
const LOG_PERIOD_MS = 60_000;
const NONE: ReadonlyMap<string, Envelope> = new Map();

/**
 * Delayed because every peer wants to restore the same record, and backed off against a member that keeps deleting it.
 */
const PUT_BACK = { initialMs: 1_000, maximumMs: 60_000, jitterFraction: 0.8 };
/** With more peers than this, the delay grows in proportion, so that about as few of them write. */
const WRITERS_PER_DELAY = 4;
/** The backoff resets after this long without a rewrite. */
const QUIET_MS = 120_000;

export interface TrustReplicatorComponents {
  readonly trust: Pick<
    Trust,
    "clock" | "statement" | "statements" | "merge" | "observe" | "onPublish" | "now" | "rememberTime" | "tidy"
  >;
  readonly document: Pick<WritableDocument, "collection" | "transact">;
  /** How many peers may want to restore the same record. Defaults to 1. */
  readonly memberCount?: () => number;
  /** Resolves once the document has the others' records. A new member knows their statements first, and must not write them all again. */
  readonly caughtUp?: Promise<void>;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

/** A key whose record has to be written, and the record that was there when that was found. */
interface Missing {
  readonly key: string;
  readonly seen: Envelope | undefined;
}

/**
 * Copies statements to and from the mesh document. The document is only a transport: any peer rewrites a record that
 * is missing, outdated or forged.
 */
export class TrustReplicator implements Service {
  readonly name = "trust replicator";
  readonly #components: TrustReplicatorComponents;
  readonly #limitedLogger: Logger;
  readonly #subscriptions = new Subscriptions();
  readonly #readRecords = new WeakMap<Envelope, SignedStatement | null>();
  /** Ids of records that have changed since they were last read. */
  readonly #changed = new Set<string>();
  /**
   * How many records remain to be reread, and a rotating start index so that the same ones do not always come first.
   */
  #toReread = 0;
  #place = 0;
  readonly #takeTimer: SingleTimer;
  #taking: Promise<void> = Promise.resolve();
  #stopped = false;
  readonly #putBackTimer: SingleTimer;
  #rounds = 0;
  #lastWriteMs = Number.NEGATIVE_INFINITY;

  constructor(components: TrustReplicatorComponents) {
    this.#components = components;
    this.#limitedLogger = limitedLogger(components, LOG_PERIOD_MS);
    this.#takeTimer = new SingleTimer(components.clock, () => void this.#takeNext());
    this.#putBackTimer = new SingleTimer(components.clock, () => void this.#putBack());
  }

  async start(): Promise<void> {
    const { trust, clock, logger } = this.#components;
    this.#subscriptions.add(
      this.#records().observe((changes) => {
        for (const { id } of changes) this.#changed.add(id);
        this.#scheduleTake();
        this.#schedulePutBack();
      }),
      // Records may have become verifiable, and new statements may be missing from the document.
      trust.observe(() => {
        this.#rereadAll();
        this.#scheduleTake();
        this.#schedulePutBack();
      }),
      trust.onPublish((keys) => this.#carry(keys)),
      repeat(
        clock,
        HOUR_MS,
        () => this.#keepHouse(),
        (error) => logger.error({ error }, "Failed to remove expired statements"),
      ),
    );
    this.#rereadAll();
    await this.#take();
    this.#schedulePutBack();
  }

  async stop(): Promise<void> {
    this.#stopped = true;
    this.#subscriptions.end();
    this.#takeTimer.cancel();
    this.#putBackTimer.cancel();
    await this.#taking;
  }

  #records(): Collection<Envelope> {
    return this.#components.document.collection(trustCollection);
  }

  /** Parses a record, with a cache by object identity. Returns undefined if it is not a statement. */
  #read(envelope: Envelope): SignedStatement | undefined {
    let read = this.#readRecords.get(envelope);
    if (read === undefined) {
      read = readOrNull(envelope);
      this.#readRecords.set(envelope, read);
    }
    return read ?? undefined;
  }

  #rereadAll(): void {
    this.#toReread = this.#records().all().length;
  }

  /** Batches verification, because each run takes several milliseconds in a large mesh. */
  #scheduleTake(withinMs = TAKE_WITHIN_MS): void {
    if (!this.#stopped) this.#takeTimer.ensure(withinMs);
  }

  #takeNext(): Promise<void> {
    this.#taking = this.#taking.then(() => this.#take());
    return this.#taking;
  }

  /** Never rejects. */
  async #take(): Promise<void> {
    const unknown = this.#nextUnknown();
    if (this.#changed.size > 0 || this.#toReread > 0) this.#scheduleTake(NEXT_PASS_MS);
    await this.#takeIn(unknown);
  }

  /** The records for the next pass: changed ones, and those that are due to be read again. */
  #nextUnknown(): Envelope[] {
    const records = this.#records();
    const unknown: Envelope[] = [];
    const { trust } = this.#components;
    const add = (envelope: Envelope | undefined, held: Envelope | undefined): void => {
      if (envelope === undefined || (held !== undefined && sameEnvelope(held, envelope))) return;
      if (!this.#isHeld(envelope)) unknown.push(envelope);
    };
    for (const id of this.#changed) {
      // Leave room for other records, so that a member that keeps changing many cannot starve them.
      if (unknown.length >= MAX_LOOKED_AT / 2) break;
      this.#changed.delete(id);
      add(records.get(id), trust.statement(id)?.envelope);
    }
    const all = this.#toReread > 0 ? records.all() : [];
    // Nearly all records are current, and comparing their text avoids parsing them again.
    const standing = this.#toReread > 0 ? byText(trust.statements()) : NONE;
    for (; this.#toReread > 0 && unknown.length < MAX_LOOKED_AT; this.#toReread--) {
      const envelope = all[this.#place % all.length];
      add(envelope, envelope && standing.get(envelope.statement));
      this.#place = (this.#place + 1) % Math.max(1, all.length);
    }
    return unknown;
  }

  /** Never rejects. */
  async #takeIn(envelopes: readonly Envelope[]): Promise<void> {
    if (envelopes.length === 0) return;
    try {
      await this.#components.trust.merge(envelopes);
    } catch (error) {
      this.#report(error, "Statements could not be stored");
    }
  }

  /** Compares by key only, without verifying anything. */
  #isHeld(envelope: Envelope): boolean {
    const key = this.#read(envelope)?.key;
    // A record that is not a statement is useless too.
    if (key === undefined) return true;
    const held = this.#components.trust.statement(key);
    return held !== undefined && sameEnvelope(held.envelope, envelope);
  }

  #schedulePutBack(): void {
    const { clock, memberCount, random } = this.#components;
    if (this.#putBackTimer.isSet || this.#stopped) return;
    if (clock.monotonic() - this.#lastWriteMs > QUIET_MS) this.#rounds = 0;
    const factor = Math.max(1, (memberCount?.() ?? 1) / WRITERS_PER_DELAY);
    this.#putBackTimer.set(factor * backoffMs(this.#rounds + 1, PUT_BACK, random));
  }

  async #putBack(): Promise<void> {
    await this.#components.caughtUp;
    await this.#takeNext();
    if (this.#stopped) return;
    const { trust } = this.#components;
    const different = this.#missing(trust.statements()).slice(0, BATCH);
    // The record in the document may be newer, and not verified yet.
    await this.#takeIn(different.flatMap(({ seen }) => seen ?? []));
    const missing = this.#missingOf(different.map(({ key }) => key));
    if (missing.length === 0) return;
    this.#rounds++;
    this.#lastWriteMs = this.#components.clock.monotonic();
    await this.#write(missing);
    this.#schedulePutBack();
  }

  /** The statements that are missing from the document, or differ there. */
  #missing(statements: Iterable<SignedStatement>): Missing[] {
    const { trust } = this.#components;
    const records = this.#records();
    const find = (key: string) => trust.statement(key);
    const context = { find, inUse: credentialsInUse(trust.statements()), nowMs: trust.now() };
    return [...statements].flatMap(({ envelope, key, statement }) => {
      if (!isPropagated(statement, context)) return [];
      const seen = records.get(key);
      return seen !== undefined && sameEnvelope(seen, envelope) ? [] : [{ key, seen }];
    });
  }

  #missingOf(keys: readonly string[]): Missing[] {
    return this.#missing(keys.flatMap((key) => this.#components.trust.statement(key) ?? []));
  }

  /** Writes local statements to the document at once. They are already on disk, so a failed write is retried later. */
  async #carry(keys: readonly string[]): Promise<void> {
    const writing = this.#writeAll(this.#missingOf(keys));
    await Promise.race([writing, sleep(this.#components.clock, PUBLISH_WITHIN_MS)]);
  }

  async #writeAll(missing: readonly Missing[]): Promise<void> {
    for (let start = 0; start < missing.length; start += BATCH) {
      await this.#write(missing.slice(start, start + BATCH));
    }
  }

  async #write(missing: readonly Missing[]): Promise<void> {
    const { document, trust } = this.#components;
    try {
      await document.transact((transaction) => {
        for (const { key, seen } of missing) {
          // Verify a concurrent write first, because it may be newer than our statement.
          if (transaction.get(trustCollection, key) !== seen) continue;
          const envelope = trust.statement(key)?.envelope;
          if (envelope !== undefined) transaction.put(trustCollection, key, envelope);
        }
      });
    } catch (error) {
      this.#report(error, "Statements could not be written to the mesh document");
    }
  }

  async #keepHouse(): Promise<void> {
    const { trust, document } = this.#components;
    trust.rememberTime();
    trust.tidy();
    const nowMs = trust.clock.retentionNow();
    const isDeleted = (user: string) => {
      const known = trust.statement(`user/${user}`)?.statement;
      return known?.kind === "user" && known.deleted;
    };
    const inUse = credentialsInUse(trust.statements());
    const records = this.#records();
    const all = records.all().flatMap((envelope) => this.#read(envelope) ?? []);
    const formerRivals = all
      .map(({ rivalKey }) => rivalKey)
      .filter((id) => records.get(id) !== undefined && trust.statement(id) === undefined);
    const over = all
      .filter(
        ({ key, statement }) => trust.statement(key) === undefined && isOver(statement, nowMs, isDeleted),
      )
      // The node that needs it would only put it back.
      .filter(({ statement }) => !isInUse(statement, inUse))
      .slice(0, BATCH);
    const ids = [...over.flatMap(({ key }) => [key, keptRecordId(key)]), ...formerRivals.slice(0, BATCH)];
    if (ids.length === 0) return;
    await document.transact((transaction) => {
      for (const id of ids) transaction.delete(trustCollection, id);
    });
  }

  #report(error: unknown, message: string): void {
    // Errors are expected at shutdown, because the document stops too.
    if (this.#stopped) return;
    this.#limitedLogger.error({ error }, message);
  }
}

function byText(statements: Iterable<SignedStatement>): ReadonlyMap<string, Envelope> {
  return new Map([...statements].map(({ envelope }) => [envelope.statement, envelope]));
}

function readOrNull(envelope: Envelope): SignedStatement | null {
  try {
    return readEnvelope(envelope);
  } catch (error) {
    if (error instanceof MeshError) return null;
    throw error;
  }
}
