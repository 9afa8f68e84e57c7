import { type Clock, SingleTimer } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import type { ForeignLeases } from "../protocol/foreign-leases.ts";
import type { PromiseReport, PublicPromise, ReplyOf, RequestOf, Terms } from "../protocol/messages.ts";
import { withDrift } from "../protocol/timing.ts";
import { tokenRange } from "../protocol/tokens.ts";
import type { VoterState } from "./voter-state.ts";

export interface VoterListener {
  /** A lock has changed hands, or was revoked. */
  onChange(): void;
  onExpiry(name: string, terms: Terms): void;
  /** A lock that these peers wait for is free. */
  onFree(name: string, waiters: readonly NodeId[]): void;
}

interface LockVoterComponents {
  readonly clock: Clock;
  readonly foreign: ForeignLeases;
  readonly state: VoterState;
  readonly listener: VoterListener;
}

/** Tokens rise by one a millisecond, so one write reserves them for an hour. */
const TOKEN_RESERVE = 3_600_000;
/** Promises with a longer TTL are written before the reply. This bounds the recovery after a crash. */
const MAX_UNWRITTEN_TTL_MS = 60_000;
const SWEEP_INTERVAL_MS = 1_000;
const NOTE_SWEEP_INTERVAL_MS = 60_000;

/**
 * Answers the operations on locks. Each method changes the state before its first `await`, so a snapshot taken at any time
 * covers every reply that is still to be sent.
 */
export class LockVoter {
  readonly #components: LockVoterComponents;
  readonly #sweeper: SingleTimer;
  readonly #waiters = new Map<string, Set<NodeId>>();
  #notesSweptAtMs = Number.NEGATIVE_INFINITY;
  #wasRecovering = false;

  constructor(components: LockVoterComponents) {
    this.#components = components;
    this.#sweeper = new SingleTimer(components.clock, () => this.sweep());
  }

  async acquire(
    { isWaiting, name, ...terms }: RequestOf<"acquire">,
    from: NodeId,
  ): Promise<ReplyOf<"acquire">> {
    const { clock, foreign, state } = this.#components;
    const nowMs = clock.monotonic();
    this.#requireOwnGeneration(terms.token);
    const present = state.promises.get(name, nowMs);
    if (present !== undefined && present.id !== terms.id) {
      if (isWaiting) this.#waiters.set(name, (this.#waiters.get(name) ?? new Set<NodeId>()).add(from));
      return { result: "held", token: present.token, remainingMs: present.expiresAtMs - nowMs };
    }
    if (present === undefined) {
      const remainingMs = Math.max(state.recoveryMs, foreign.remainingMs);
      if (remainingMs > 0) return { result: "recovering", remainingMs };
      if (state.promises.isFull) return { result: "full" };
      this.#expire(name, nowMs);
      if (!state.promises.grant(name, terms, nowMs)) {
        return { result: "stale", token: state.promises.highestToken(name) };
      }
      this.#promised(name, terms);
    }
    const note = state.notes.get(name, state.uptimeMs);
    // After a crash, the voter must either know this promise, or wait for it to expire without reviving an older one.
    if (terms.ttlMs > state.header.unwrittenTtlMs) await state.writePromise(name);
    else if (state.mayRestorePromise(name)) await state.flush();
    return { result: "promised", note };
  }

  async renew({ id, name }: RequestOf<"renew">): Promise<ReplyOf<"renew">> {
    const { clock, state } = this.#components;
    const nowMs = clock.monotonic();
    const promise = state.promises.renew(name, id, nowMs);
    if (promise === undefined) {
      const isVacant = state.promises.get(name, nowMs) === undefined && state.recoveryMs === 0;
      return isVacant
        ? { result: "vacant", highestToken: state.promises.highestToken(name) }
        : { result: "refused" };
    }
    const { holder, token, ttlMs } = promise;
    const note = state.notes.get(name, state.uptimeMs);
    await state.writePromise(name);
    return { result: "renewed", terms: { id, token, holder, ttlMs }, note };
  }

  async adopt({ highestToken, name, ...terms }: RequestOf<"adopt">): Promise<ReplyOf<"adopt">> {
    const { clock, state } = this.#components;
    this.#requireOwnGeneration(terms.token);
    if (state.recoveryMs > 0 || state.promises.isFull) return {};
    if (state.promises.adopt(name, terms, highestToken, clock.monotonic())) this.#promised(name, terms);
    return {};
  }

  async release({ id, name }: RequestOf<"release">): Promise<ReplyOf<"release">> {
    if (this.#components.state.promises.release(name, id)) this.#ended(name);
    return {};
  }

  async revoke({ name, token }: RequestOf<"revoke">): Promise<ReplyOf<"revoke">> {
    const { listener, state } = this.#components;
    state.promises.revoke(name, token);
    state.promiseChanged(name);
    listener.onChange();
    await state.flush();
    return {};
  }

  async setNote({ id, keepMs, name, sequence, text }: RequestOf<"setNote">): Promise<ReplyOf<"setNote">> {
    const { clock, state } = this.#components;
    const promise = state.promises.renewable(name, id, clock.monotonic());
    if (promise === undefined) return { result: "refused" };
    this.#sweepNotes();
    const version: [number, number, number] = [promise.token, ...sequence];
    if (!state.notes.hasRoomFor(name, { text, version })) return { result: "full" };
    state.notes.set(name, { text, version, keepUntilMs: Math.ceil(state.uptimeMs) + withDrift(keepMs) });
    state.noteChanged(name);
    await state.flush();
    return { result: "stored" };
  }

  async read({ name }: RequestOf<"read">): Promise<ReplyOf<"read">> {
    const { clock, state } = this.#components;
    return {
      promises: state.promises.report(clock.monotonic(), name).map(withoutId),
      note: name === undefined ? undefined : state.notes.get(name, state.uptimeMs),
      isRecovering: state.recoveryMs > 0,
    };
  }

  /** Removes expired promises, and repeats that while there are any left. Call it when the state was loaded or replaced. */
  sweep(): void {
    const { clock, listener, state } = this.#components;
    for (const [name, promise] of state.promises.sweep(clock.monotonic())) {
      this.#ended(name);
      if (promise.isRenewable) listener.onExpiry(name, promise);
    }
    const isRecovering = state.recoveryMs > 0;
    // The next reply then stores that the recovery is over, so that a crash does not repeat it.
    if (this.#wasRecovering && !isRecovering) state.updateHeader({});
    this.#wasRecovering = isRecovering;
    if (state.promises.all.size > 0 || isRecovering) this.#sweeper.ensure(SWEEP_INTERVAL_MS);
  }

  stop(): void {
    this.#sweeper.cancel();
  }

  /** Reports an expiry that a waiter has noticed before the sweeper. */
  #expire(name: string, nowMs: number): void {
    const expiresAtMs = this.#components.state.promises.all.get(name)?.expiresAtMs;
    if (expiresAtMs !== undefined && expiresAtMs <= nowMs) this.sweep();
  }

  #promised(name: string, { token, ttlMs }: Terms): void {
    const { listener, state } = this.#components;
    const { tokenCeiling, unwrittenTtlMs } = state.header;
    if (token > tokenCeiling) state.updateHeader({ tokenCeiling: token + TOKEN_RESERVE });
    if (ttlMs > unwrittenTtlMs && ttlMs <= MAX_UNWRITTEN_TTL_MS)
      state.updateHeader({ unwrittenTtlMs: ttlMs });
    state.promiseMade(name);
    this.#sweeper.ensure(SWEEP_INTERVAL_MS);
    listener.onChange();
  }

  #ended(name: string): void {
    const { listener, state } = this.#components;
    state.promiseChanged(name);
    listener.onChange();
    const waiters = this.#waiters.get(name);
    this.#waiters.delete(name);
    if (waiters !== undefined) listener.onFree(name, [...waiters]);
  }

  #sweepNotes(): void {
    const { state } = this.#components;
    if (state.uptimeMs - this.#notesSweptAtMs < NOTE_SWEEP_INTERVAL_MS) return;
    this.#notesSweptAtMs = state.uptimeMs;
    for (const name of state.notes.sweep(state.uptimeMs)) state.noteChanged(name);
  }

  #requireOwnGeneration(token: number): void {
    const { first, last } = tokenRange(this.#components.state.header.set?.generation ?? 0);
    if (token < first || token > last - TOKEN_RESERVE) {
      throw new MeshError("OUT_OF_RANGE", "The fencing token is out of range for this set of voters");
    }
  }
}

function withoutId(promise: PromiseReport): PublicPromise {
  const { id: _, ...rest } = promise;
  return rest;
}
