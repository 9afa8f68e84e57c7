import type { Clock } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import { originOf } from "./lineage.ts";
import type { RequestOf } from "./messages.ts";
import { type LockTiming, withDrift } from "./timing.ts";
import { majorityOf, nodesOf, type SetId } from "./voter-set.ts";

/** Each early image causes one. Beyond this, the oldest is forgotten. */
const MAX_LOSERS = 32;

interface Loser {
  /** When its leases are over at the latest, on the monotonic clock. Undefined until it is seen to be a rival. */
  untilMs?: number;
  /** The voters that have conceded, with the epochs of their sets. */
  readonly conceded: Map<NodeId, number>;
  /** Whether a majority of its voters has conceded, and so every lease is reported. */
  isSettled: boolean;
}

/** The leases of sets that have lost to the current one without a handover. No lock is granted while one of them may be valid. */
export class ForeignLeases {
  readonly #clock: Clock;
  readonly #timing: LockTiming;
  /** By origin. */
  readonly #losers = new Map<string, Loser>();
  #reportedUntilMs = Number.NEGATIVE_INFINITY;
  #highestToken = 0;

  constructor(clock: Clock, timing: LockTiming) {
    this.#clock = clock;
    this.#timing = timing;
  }

  /** For how long some may still be valid. */
  get remainingMs(): number {
    let untilMs = this.#reportedUntilMs;
    for (const loser of this.#losers.values())
      if (!loser.isSettled) untilMs = Math.max(untilMs, loser.untilMs ?? untilMs);
    return Math.max(untilMs - this.#clock.monotonic(), 0);
  }

  /** The highest token that their voters have reported. */
  get highestToken(): number {
    return this.#highestToken;
  }

  /** Assumes that a set that has lost has leases of the longest TTL, until its voters say otherwise. */
  noteRival(set: SetId): void {
    this.#loser(set).untilMs ??= this.#clock.monotonic() + withDrift(this.#timing.maxTtlMs);
  }

  noteConcession({ highestToken, remainingMs, set }: RequestOf<"concede">, from: NodeId): void {
    if (!nodesOf(set.voters).includes(from)) return;
    const loser = this.#loser(set);
    loser.conceded.set(from, set.epoch);
    const count = [...loser.conceded.values()].filter((epoch) => epoch === set.epoch).length;
    if (count >= majorityOf(set.voters.length)) loser.isSettled = true;
    if (remainingMs > 0) {
      const untilMs = this.#clock.monotonic() + withDrift(remainingMs);
      this.#reportedUntilMs = Math.max(this.#reportedUntilMs, untilMs);
    }
    this.#highestToken = Math.max(this.#highestToken, highestToken);
  }

  #loser(set: SetId): Loser {
    const loser = this.#losers.get(originOf(set)) ?? { conceded: new Map(), isSettled: false };
    this.#losers.set(originOf(set), loser);
    const [oldest = ""] = this.#losers.keys();
    if (this.#losers.size > MAX_LOSERS) this.#losers.delete(oldest);
    return loser;
  }
}
