import type { NodeId } from "@pi-controller/schema";

/** Lifeguard's K: the number of independent confirmations that make a suspicion certain. */
export const CONFIRMATIONS_WANTED = 2;
/** The range of multiples of the timeout for which a peer waits, once one of its own probes has gone unanswered. */
const WITNESS_FACTORS = [1, 1.1] as const;
/** The same for a peer that has only been told. */
const SECOND_HAND_FACTORS = [1.5, 2] as const;

/** How long a member must have been silent before it is declared dead. */
export interface SilenceLimits {
  /** With all wanted confirmations. */
  readonly minimumMs: number;
  /** With no confirmations. */
  readonly maximumMs: number;
}

/**
 * Falls from the maximum to the minimum with the logarithm of the confirmations (Lifeguard, section IV-B).
 *
 * @param wanted the confirmations needed to reach the minimum; 0 if no other peer could confirm
 * @returns how long a member must have been silent, in ms
 */
export function suspicionTimeoutMs(confirmations: number, wanted: number, limits: SilenceLimits): number {
  if (wanted === 0) return limits.minimumMs;
  const share = Math.log(Math.min(confirmations, wanted) + 1) / Math.log(wanted + 1);
  return limits.maximumMs - (limits.maximumMs - limits.minimumMs) * share;
}

/** @param present the number of alive or suspect members, excluding this peer and including the suspect */
export function confirmationsWanted(present: number): number {
  return Math.min(Math.max(present - 1, 0), CONFIRMATIONS_WANTED);
}

/**
 * Tracks one suspect: when it went silent, who noticed, and when the verdict is due. Times are monotonic, in
 * ms.
 */
export class Suspicion {
  readonly suspect: NodeId;
  /** When the first unanswered probe was sent, by this peer or by the first to notice. */
  silentSinceMs: number;
  /** True once one of this peer's own probes has gone unanswered. */
  witnessed = false;
  /** True once the suspect is known to be busy. */
  isSuspectBusy = false;
  /** True once this peer has been busy during the suspicion. */
  isObserverBusy = false;
  /** True once another peer has told the mesh that the suspect is busy. */
  isReportedBusy = false;
  /** True once this peer has found the mesh congested. */
  isCongested = false;
  /** The highest `Lateness` during the suspicion. */
  latenessMs = 0;
  /** How much longer the silence must last because of load, in ms. */
  graceMs = 0;
  verdictAtMs = Infinity;
  /** When to probe the suspect, if confirmations are still missing by then. */
  checkAtMs = Infinity;
  #lastChanceGiven = false;
  #notBeforeMs = -Infinity;
  readonly #stagger: number;
  readonly #witnesses = new Set<NodeId>();

  /**
   * @param stagger 0 for the peer that noticed first, and random up to 1 for the others. All share one deadline, so
   * they would otherwise broadcast the same verdict at the same moment
   */
  constructor(suspect: NodeId, silentSinceMs: number, stagger: number) {
    this.suspect = suspect;
    this.silentSinceMs = silentSinceMs;
    this.#stagger = stagger;
  }

  /** @returns true if the witness is new, and was still needed */
  addWitness(id: NodeId): boolean {
    const before = this.#witnesses.size;
    // Extra witnesses change nothing, so keep the set small.
    if (before <= CONFIRMATIONS_WANTED) this.#witnesses.add(id);
    return this.#witnesses.size > before;
  }

  /** Records an accusation that says that the suspect is busy. */
  reportedBusy(): void {
    this.isSuspectBusy = true;
    this.isReportedBusy = true;
  }

  get isBusy(): boolean {
    return this.isSuspectBusy || this.isObserverBusy || this.latenessMs > 0;
  }

  /** The number of witnesses after the first. */
  get confirmations(): number {
    return Math.max(this.#witnesses.size - 1, 0);
  }

  /**
   * Recomputes the time of the verdict. Call after any change to the suspicion.
   *
   * @param busyMs the minimum silence if `isBusy`
   */
  plan(wanted: number, limits: SilenceLimits, busyMs: number): void {
    const usualMs = suspicionTimeoutMs(this.confirmations, wanted, limits);
    const [least, most] = this.witnessed ? WITNESS_FACTORS : SECOND_HAND_FACTORS;
    const factor = least + (most - least) * this.#stagger;
    this.graceMs = this.isBusy ? factor * Math.max(busyMs - usualMs, 0) : 0;
    const waitMs = factor * usualMs + this.graceMs;
    this.verdictAtMs = Math.max(this.silentSinceMs + waitMs, this.#notBeforeMs);
  }

  /**
   * The action that is due. Returns `check` and `last-chance` once each, and delays the verdict by at least
   * half of `lastChanceMs` after the latter.
   */
  due(nowMs: number, lastChanceMs: number): "check" | "last-chance" | "verdict" | undefined {
    if (nowMs >= this.checkAtMs) {
      this.checkAtMs = Infinity;
      if (!this.witnessed && this.confirmations < CONFIRMATIONS_WANTED) return "check";
    }
    if (!this.#lastChanceGiven && nowMs >= this.verdictAtMs - lastChanceMs) {
      this.#lastChanceGiven = true;
      this.#notBeforeMs = Math.max(this.#notBeforeMs, nowMs + lastChanceMs / 2);
      this.verdictAtMs = Math.max(this.verdictAtMs, this.#notBeforeMs);
      return "last-chance";
    }
    return this.#lastChanceGiven && nowMs >= this.verdictAtMs ? "verdict" : undefined;
  }

  /** When to call `due` next. */
  dueAtMs(lastChanceMs: number): number {
    return Math.min(this.checkAtMs, this.verdictAtMs - (this.#lastChanceGiven ? 0 : lastChanceMs));
  }

  /** Restarts the silence after a sign of life that is not yet a refutation. */
  heard(nowMs: number): void {
    this.silentSinceMs = nowMs;
    this.witnessed = false;
    this.#lastChanceGiven = false;
  }

  /**
   * Discounts the time that this process was stalled, and delays the verdict until queued messages are read.
   */
  discountStall(lostMs: number, notBeforeMs: number): void {
    this.silentSinceMs += lostMs;
    this.#lastChanceGiven = false;
    this.postpone(notBeforeMs);
  }

  /** Postpones the verdict until this time. */
  postpone(notBeforeMs: number): void {
    this.#notBeforeMs = Math.max(this.#notBeforeMs, notBeforeMs);
  }
}

/** A human-readable reason for a verdict. */
export function deathReason(suspicion: Suspicion, silentForMs: number): string {
  const { confirmations, graceMs, isObserverBusy, isSuspectBusy, latenessMs } = suspicion;
  const busy = [
    isSuspectBusy && "the silent node",
    isObserverBusy && "the observer",
    latenessMs > 0 && "other nodes",
  ]
    .filter(Boolean)
    .join(" and ");
  const grace = graceMs > 0 ? ` (${Math.round(graceMs)} ms extra for a busy machine: ${busy})` : "";
  return `no response for ${silentForMs} ms${grace}, confirmed by ${confirmations} other nodes`;
}
