import { setImmediate } from "node:timers/promises";
import {
  BoundedCache,
  type Clock,
  Emitter,
  type Logger,
  limitedLogger,
  type Unsubscribe,
} from "@pi-controller/runtime";
import { type AccessModel, MeshError } from "@pi-controller/schema";
import { newTokenId } from "../crypto/index.ts";
import { type Edit, hasSeen, nextLineage, type StatementLineage } from "./lineage.ts";
import { MajorityClock, type MajorityClockOptions } from "./majority-clock.ts";
import { nextParts, nextResetFactor } from "./merge.ts";
import {
  keyOf,
  readEnvelope,
  type SignedStatement,
  sameEnvelope,
  signStatement,
} from "./signed-statement.ts";
import { checkSignatures, MAX_VERSION_OF_OTHERS } from "./signer-rules.ts";
import {
  type Addition,
  addTo,
  defaultSetLimits,
  type SetLimits,
  type StatementSet,
  statementSet,
} from "./statement-set.ts";
import {
  type Envelope,
  type SigningKey,
  type Statement,
  type StatementDraft,
  type StatementOf,
} from "./statements.ts";
import type { TrustStore } from "./trust-store.ts";
import { type RejectedStatement, type TrustView, viewOf } from "./view.ts";

const LOG_PERIOD_MS = 60_000;
/** Statements verified before yielding to the event loop: about 30 ms on a Pi. */
const READ_IN_ONE_TURN = 100;
const MAX_REFUSED_BYTES = 4 * 1024 * 1024;

const KINDS_WITH_LINEAGE = ["user", "role", "credential", "second-factor"] as const;
type WithLineage = StatementOf<(typeof KINDS_WITH_LINEAGE)[number]>;

export interface MergeResult {
  /** Keys of statements that were new. */
  readonly accepted: readonly string[];
  /** The refused statements with reasons, excluding those already known. */
  readonly rejected: readonly RejectedStatement[];
}

export interface TrustComponents {
  readonly store: Pick<
    TrustStore,
    "meshId" | "statements" | "change" | "lastSeenMs" | "rememberTime" | "sync" | "close"
  >;
  readonly clock: Clock;
  readonly logger: Logger;
}

export interface TrustOptions extends MajorityClockOptions {
  readonly limits?: SetLimits;
  /** By default, only the resources of core exist. */
  readonly accessModel?: AccessModel;
}

/**
 * The statements that this peer has verified about its mesh. It works without the network or documents, which only
 * transport statements (see `TrustReplicator` and `trustIntroduction`).
 */
export class Trust {
  readonly #components: TrustComponents;
  readonly #limits: SetLimits;
  readonly #changed: Emitter<TrustView>;
  readonly #publishers = new Set<(keys: readonly string[]) => Promise<void>>();
  /** Recently refused statements by envelope JSON, so that resending one does not repeat its signature checks. */
  readonly #refused = new BoundedCache<string, SignedStatement>({ maxBytes: MAX_REFUSED_BYTES });
  readonly #limitedLogger: Logger;
  /** The last edit that this run has signed for each key. */
  readonly #ownEdits = new Map<string, Edit>();
  /** The clock for all timestamps and expiry checks. */
  readonly clock: MajorityClock;
  /** Keys of changes that could not be saved. They still apply, and are written with the next change. */
  #unsaved: ReadonlySet<string> = new Set();
  #set: StatementSet;
  #view: TrustView;

  private constructor(components: TrustComponents, options: TrustOptions, set: StatementSet) {
    const { clock, logger, store } = components;
    this.#components = components;
    this.#limits = options.limits ?? defaultSetLimits;
    this.#limitedLogger = limitedLogger({ clock, logger }, LOG_PERIOD_MS);
    this.#changed = new Emitter((error) => logger.error({ error }, "A trust listener failed"));
    this.#set = set;
    this.#view = viewOf(set.resolution, store.meshId, options.accessModel);
    this.clock = new MajorityClock({ clock, lastSeenMs: store.lastSeenMs() }, options);
    this.clock.noteIssued(set.resolution.standing.values());
  }

  /**
   * Loads and verifies the stored statements. Damaged or invalid ones are skipped, and recovered from other peers.
   *
   * @throws MeshError DATA_LOSS if the mesh's genesis is missing; also the store's errors
   */
  static load(components: TrustComponents, options: TrustOptions): Trust {
    const { store, logger } = components;
    const { statements, damaged } = store.statements();
    if (damaged.length > 0) logger.error({ keys: damaged }, "Skipped damaged statements");
    try {
      const set = statementSet(statements, store.meshId);
      for (const { signed, reason } of set.resolution.rejected) {
        logger.warn({ key: signed.key, reason }, "Skipped an invalid stored statement");
      }
      return new Trust(components, options, set);
    } catch (error) {
      if (!(error instanceof MeshError) || error.code !== "FAILED_PRECONDITION") throw error;
      throw new MeshError("DATA_LOSS", `The trust database is damaged: ${error.message}`, { cause: error });
    }
  }

  get view(): TrustView {
    return this.#view;
  }

  get meshId(): string {
    return this.#view.meshId;
  }

  /** Equal on two peers if they have the same statements. */
  get hash(): string {
    return this.#set.hash;
  }

  /** Calls back after the view has changed. */
  observe(listener: (view: TrustView) => void): Unsubscribe {
    return this.#changed.on(listener);
  }

  /** Calls back with the keys of locally published statements. `publish` waits for the listener. */
  onPublish(listener: (keys: readonly string[]) => Promise<void>): Unsubscribe {
    this.#publishers.add(listener);
    return () => void this.#publishers.delete(listener);
  }

  /**
   * Signs a draft. Its version defaults to the next one for its key, and its time to now. Whatever differs from the current
   * user or role counts as a deliberate edit, so do not wait between reading one and signing its change.
   */
  sign(draft: StatementDraft, keys: readonly SigningKey[]): Envelope {
    const key = keyOf({ version: 1, issuedAt: "", ...draft });
    const isByAuthority = keys.some(({ signer }) => signer.kind === "authority");
    const highest = isByAuthority ? Number.POSITIVE_INFINITY : MAX_VERSION_OF_OTHERS;
    const version = draft.version ?? Math.min(this.nextVersion(key), highest);
    const issuedAt = draft.issuedAt ?? new Date(this.now()).toISOString();
    // The schemas of other kinds drop it.
    const changedBy = keys.find(({ unsealedBy }) => unsealedBy !== undefined)?.unsealedBy;
    const statement = { ...draft, version, issuedAt, changedBy } as Statement;
    if (!hasLineage(statement)) return signStatement(statement, keys);
    return signStatement({ ...statement, lineage: this.#lineageOf(statement, key) }, keys);
  }

  /** The version that the next statement of a key should have. */
  nextVersion(key: string): number {
    return (this.statement(key)?.statement.version ?? 0) + 1;
  }

  /** The current statement for a key as it was signed, including revoked members and tombstones. */
  statement(key: string): SignedStatement | undefined {
    return this.#set.resolution.standing.get(key);
  }

  statements(): Iterable<SignedStatement> {
    return this.#set.resolution.standing.values();
  }

  /**
   * Merges statements from other peers. They are on disk when this resolves, unless the disk refuses them.
   *
   * @throws only for unexpected storage errors
   */
  async merge(envelopes: readonly Envelope[]): Promise<MergeResult> {
    const incoming: SignedStatement[] = [];
    const rejected: RejectedStatement[] = [];
    // Yield to the event loop, because a peer may send thousands of statements, valid or not.
    for (const _turn of this.#read(envelopes, incoming, rejected)) await setImmediate();
    // Most merges bring nothing new, and adding takes time in proportion to all statements.
    if (incoming.length === 0 && rejected.length === 0 && this.#unsaved.size === 0) {
      return { accepted: [], rejected };
    }
    const addition = this.#add(incoming);
    this.#commit(addition, { mustLast: false });
    for (const [signed, reason] of addition.refused) {
      this.#refused.set(JSON.stringify(signed.envelope), signed);
      rejected.push({ key: signed.key, reason });
    }
    for (const { key, reason } of rejected) {
      this.#limitedLogger.debug({ key, reason }, "Rejected a statement");
    }
    if (addition.changed.length > 0) {
      await this.#components.store.sync().catch((error: unknown) => this.#warnUnsaved(error));
    }
    return { accepted: addition.changed.map(({ key }) => key), rejected };
  }

  /**
   * Adds locally created statements and propagates them through the mesh document.
   *
   * @throws MeshError FAILED_PRECONDITION if any fails verification, in which case none is added
   */
  async publish(envelopes: readonly Envelope[]): Promise<void> {
    const incoming: SignedStatement[] = [];
    const rejected: RejectedStatement[] = [];
    for (const _turn of this.#read(envelopes, incoming, rejected)) await setImmediate();
    const addition = this.#add(incoming);
    // It may invalidate earlier statements, as a reset does. That is not an error.
    const refused = [...addition.refused].filter(([signed]) => incoming.includes(signed));
    const [problem] = [...rejected, ...refused.map(([{ key }, reason]) => ({ key, reason }))];
    if (problem !== undefined) {
      throw new MeshError(
        "FAILED_PRECONDITION",
        `${problem.key ?? "A statement"} cannot be published: ${problem.reason}`,
      );
    }
    this.#commit(addition, { mustLast: true });
    await this.#components.store.sync();
    const keys = incoming.map(({ key }) => key);
    await Promise.all([...this.#publishers].map((publish) => publish(keys)));
  }

  /** Every statement that a new member needs, or that another peer asks for by key. */
  envelopes(keys?: readonly string[]): readonly Envelope[] {
    const found = keys === undefined ? [...this.statements()] : keys.map((key) => this.statement(key));
    return found.filter((signed) => signed !== undefined).map(({ envelope }) => envelope);
  }

  /** The statements that apply, although the disk has refused them. Every `merge` tries to save them again. */
  unsavedEnvelopes(): readonly Envelope[] {
    return this.envelopes([...this.#unsaved]);
  }

  /** The current time by `clock`. */
  now(): number {
    return this.clock.now();
  }

  /** Set while this machine's own clock is wrong; negative when it is ahead. */
  clockStatus(): { readonly behindByMs: number } | null {
    const { behindByMs } = this.clock.status();
    return behindByMs === 0 ? null : { behindByMs };
  }

  /** Saves the current time, in case the clock is reset before the next start. */
  rememberTime(): void {
    this.#components.store.rememberTime(this.clock.remember());
  }

  /** Drops long-expired statements and retries failed saves. */
  tidy(): void {
    this.#commit(this.#add([]), { mustLast: false });
  }

  close(): Promise<void> {
    return this.#components.store.close();
  }

  #lineageOf(statement: WithLineage, key: string): StatementLineage | undefined {
    const merged = this.#set.resolution.merged.get(key);
    const replaced = merged?.sources ?? [this.statement(key)?.statement ?? []].flat();
    const { version } = statement;
    if (replaced.some((each) => each.version >= version)) return undefined;
    // A writer's edits must form a chain, which breaks if its last one is still unpublished.
    const last = this.#ownEdits.get(key);
    const isChained = last !== undefined && replaced.some((each) => hasSeen(each, last));
    const own = { writer: isChained ? last.writer : newTokenId(), version };
    this.#ownEdits.set(key, own);
    const lineage = nextLineage(replaced, own);
    if (statement.kind !== "user" && statement.kind !== "role") return lineage;
    // The author of a role has seen it without the grants that have ended.
    const shown = statement.kind === "role" ? this.#view.roles.get(statement.name) : undefined;
    const contested = this.#view.contested?.find((each) => keyOf(each.statement) === key);
    const before = merged && { edits: (contested ?? merged).edits, statement: shown ?? merged.statement };
    const parts = nextParts(statement, before, own);
    if (statement.kind === "role") return { ...lineage, parts };
    const factorVersion = this.#view.secondFactors.get(statement.id)?.version ?? 0;
    const resetFactor = nextResetFactor(statement, merged?.sources ?? [], factorVersion);
    return { ...lineage, parts, ...(resetFactor !== undefined && { resetFactor }) };
  }

  /** Parses new envelopes and checks their signatures, yielding periodically. */
  *#read(
    envelopes: readonly Envelope[],
    incoming: SignedStatement[],
    rejected: RejectedStatement[],
  ): Generator<undefined, void> {
    for (const [index, envelope] of envelopes.entries()) {
      if (index > 0 && index % READ_IN_ONE_TURN === 0) yield;
      try {
        const signed = this.#refused.get(JSON.stringify(envelope)) ?? readEnvelope(envelope);
        const held = (this.statement(signed.rivalKey) ?? this.statement(signed.key))?.envelope;
        if (held !== undefined && sameEnvelope(held, signed.envelope)) continue;
        checkSignatures(signed, this.#set.resolution);
        incoming.push(signed);
      } catch (error) {
        if (!(error instanceof MeshError)) throw error;
        rejected.push({ key: undefined, reason: error.message });
      }
    }
  }

  #add(incoming: readonly SignedStatement[]): Addition {
    const { meshId } = this.#view;
    return addTo(this.#set, incoming, { meshId, nowMs: this.clock.retentionNow(), limits: this.#limits });
  }

  /**
   * @param mustLast true for local statements, which must be saved. Others' statements apply even on a full disk,
   *   because a node that ignored them would accept revoked peers and be cut off by the rest
   */
  #commit({ set, changed, dropped }: Addition, { mustLast }: { readonly mustLast: boolean }): void {
    if (set === this.#set && this.#unsaved.size === 0) return;
    const keys = new Set([...this.#unsaved, ...changed.map(({ key }) => key), ...dropped]);
    this.#unsaved = this.#save(set, keys, mustLast) ? new Set() : keys;
    if (set === this.#set) return;
    this.#set = set;
    this.#view = viewOf(set.resolution, this.#view.meshId, this.#view.accessModel);
    this.clock.noteIssued(changed);
    this.#changed.emit(this.#view);
  }

  /** @returns whether the save succeeded */
  #save({ resolution: { standing } }: StatementSet, keys: ReadonlySet<string>, mustLast: boolean): boolean {
    const { store } = this.#components;
    const changed = [...keys].flatMap((key) => standing.get(key) ?? []);
    const dropped = [...keys].filter((key) => !standing.has(key));
    try {
      store.change(changed, dropped);
      return true;
    } catch (error) {
      if (mustLast || !(error instanceof MeshError)) throw error;
      this.#warnUnsaved(error);
      return false;
    }
  }

  #warnUnsaved(error: unknown): void {
    this.#limitedLogger.warn(
      { error },
      "Failed to save other members' statements to disk; keeping them in memory",
    );
  }
}

function hasLineage(statement: Statement): statement is WithLineage {
  return KINDS_WITH_LINEAGE.some((kind) => kind === statement.kind);
}
