import { MAX_LOCKS } from "../limits.ts";
import type { PromiseReport, Terms } from "../protocol/messages.ts";
import { withDrift } from "../protocol/timing.ts";

/** A voter's promise not to give a lock to another lease before `expiresAtMs`. */
export interface LockPromise extends Terms {
  readonly expiresAtMs: number;
  /** False if the lease was revoked, or a handover could not prove that it is the current one. It then only blocks others. */
  readonly isRenewable: boolean;
}

interface History {
  readonly highestToken: number;
  /** The lease that was released last. Its delayed messages are ignored. */
  readonly releasedId: string | undefined;
}

/** Older names are folded into one floor, so memory stays bounded however many names are used. */
const MAX_HISTORIES = 4_096;

/** The rules by which one voter promises locks. It does no I/O, and times are on the voter's monotonic clock. */
export class PromiseTable {
  readonly #promises = new Map<string, LockPromise>();
  /** Least recently changed first. */
  readonly #histories = new Map<string, History>();
  #floor: number;

  /** @param floor no token up to this one will be promised */
  constructor(floor: number, promises: readonly PromiseReport[], nowMs: number) {
    this.#floor = floor;
    for (const { name, remainingMs, ...promise } of promises) {
      this.#promises.set(name, { ...promise, expiresAtMs: nowMs + withDrift(remainingMs) });
    }
  }

  /** Includes promises that have expired since the last `sweep`. */
  get all(): ReadonlyMap<string, LockPromise> {
    return this.#promises;
  }

  get isFull(): boolean {
    return this.#promises.size >= MAX_LOCKS;
  }

  /** The unexpired promise of a lock. */
  get(name: string, nowMs: number): LockPromise | undefined {
    const promise = this.#promises.get(name);
    return promise !== undefined && nowMs < promise.expiresAtMs ? promise : undefined;
  }

  /** The unexpired promise of a lock, if it is for this lease and may be extended. */
  renewable(name: string, id: string, nowMs: number): LockPromise | undefined {
    const promise = this.get(name, nowMs);
    return promise?.id === id && promise.isRenewable ? promise : undefined;
  }

  /** At least the highest token that was promised for a lock. It rises with every grant. */
  highestToken(name: string): number {
    return this.#histories.get(name)?.highestToken ?? this.#floor;
  }

  highestOfAll(): number {
    return Math.max(this.#floor, ...Array.from(this.#histories.values(), ({ highestToken }) => highestToken));
  }

  /** Promises a free lock to a new lease. @returns false if its token is not the highest yet */
  grant(name: string, terms: Terms, nowMs: number): boolean {
    if (terms.token <= this.highestToken(name)) return false;
    return this.#promise(name, terms, nowMs);
  }

  /**
   * Promises a free lock to a lease that a majority has just renewed without this voter.
   *
   * @param highestToken what this voter reported to that renewal. If it has changed, a newer lease may exist
   */
  adopt(name: string, terms: Terms, highestToken: number, nowMs: number): boolean {
    if (highestToken !== this.highestToken(name)) return false;
    return this.#promise(name, terms, nowMs);
  }

  /** @returns undefined if the promise has ended */
  renew(name: string, id: string, nowMs: number): LockPromise | undefined {
    const promise = this.renewable(name, id, nowMs);
    if (promise === undefined) return undefined;
    const expiresAtMs = Math.max(promise.expiresAtMs, nowMs + withDrift(promise.ttlMs));
    this.#promises.set(name, { ...promise, expiresAtMs });
    return promise;
  }

  /** @returns whether that ended a promise */
  release(name: string, id: string): boolean {
    this.#record(name, { releasedId: id });
    return this.#promises.get(name)?.id === id && this.#promises.delete(name);
  }

  /** Lets the lease with this token run out. */
  revoke(name: string, token: number): void {
    const promise = this.#promises.get(name);
    if (promise?.token === token) this.#promises.set(name, { ...promise, isRenewable: false });
    // This stops an adoption that is under way, and the lease's own request if that is delayed.
    else this.#record(name, { highestToken: Math.max(this.highestToken(name) + 1, token) });
  }

  /** Removes the expired promises. @returns them by name */
  sweep(nowMs: number): ReadonlyMap<string, LockPromise> {
    const expired = new Map([...this.#promises].filter(([, { expiresAtMs }]) => expiresAtMs <= nowMs));
    for (const name of expired.keys()) this.#promises.delete(name);
    return expired;
  }

  /** The unexpired promises of one lock, or of all. */
  report(nowMs: number, only?: string): PromiseReport[] {
    return (only === undefined ? [...this.#promises.keys()] : [only]).flatMap((name) => {
      const promise = this.get(name, nowMs);
      if (promise === undefined) return [];
      const { expiresAtMs, ...rest } = promise;
      return [{ ...rest, name, remainingMs: expiresAtMs - nowMs }];
    });
  }

  #promise(name: string, { holder, id, token, ttlMs }: Terms, nowMs: number): boolean {
    if (this.get(name, nowMs) !== undefined || this.#histories.get(name)?.releasedId === id) return false;
    const expiresAtMs = nowMs + withDrift(ttlMs);
    this.#promises.set(name, { id, token, holder, ttlMs, expiresAtMs, isRenewable: true });
    this.#record(name, { highestToken: Math.max(token, this.highestToken(name)) });
    return true;
  }

  #record(name: string, change: Partial<History>): void {
    const history = this.#histories.get(name) ?? { highestToken: this.#floor, releasedId: undefined };
    this.#histories.delete(name);
    this.#histories.set(name, { ...history, ...change });
    for (const [oldest, { highestToken }] of this.#histories) {
      if (this.#histories.size <= MAX_HISTORIES) break;
      this.#floor = Math.max(this.#floor, highestToken);
      this.#histories.delete(oldest);
    }
  }
}
