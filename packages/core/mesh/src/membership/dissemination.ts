import type { NodeId } from "@pi-controller/schema";
import type { MemberUpdate } from "./member.ts";

/** Each update is sent this many times log2 of the member count (memberlist's RetransmitMult). */
const RETRANSMIT_FACTOR = 4;
/** Transmissions of an update that all peers probably know already. */
const REPETITIONS_OF_COMMON = 2;

/**
 * The queue of updates piggybacked on probes and their responses. Each is sent a number of times that grows
 * with the logarithm of the mesh size, as epidemic dissemination requires (SWIM, section 4.1). The least
 * transmitted go first.
 */
export class DisseminationQueue {
  /** Indexed by transmit count. Holds at most one update per member overall. */
  readonly #byCount: Map<NodeId, MemberUpdate>[] = [];
  readonly #countOf = new Map<NodeId, number>();

  get isEmpty(): boolean {
    return this.#countOf.size === 0;
  }

  /** Replaces any older update about the same member. */
  add(update: MemberUpdate): void {
    this.remove(update.id);
    this.#put(update, 0);
  }

  /**
   * Like `add`, for an update that is probably new only to this peer. It is sent last, and only a few times.
   */
  addCommon(update: MemberUpdate, members: number): void {
    this.remove(update.id);
    this.#put(update, Math.max(0, repetitionsIn(members) - REPETITIONS_OF_COMMON));
  }

  remove(id: NodeId): void {
    const count = this.#countOf.get(id);
    if (count === undefined) return;
    this.#byCount[count]?.delete(id);
    this.#countOf.delete(id);
  }

  /** Returns the next updates to send, and increments their transmit counts. */
  take(limit: number, members: number): MemberUpdate[] {
    if (this.isEmpty) return [];
    const taken = this.#leastRepeated(limit);
    const repetitions = repetitionsIn(members);
    for (const { update, count } of taken) {
      this.remove(update.id);
      if (count + 1 < repetitions) this.#put(update, count + 1);
    }
    return taken.map(({ update }) => update);
  }

  #leastRepeated(limit: number): { readonly update: MemberUpdate; readonly count: number }[] {
    const taken: { update: MemberUpdate; count: number }[] = [];
    for (const [count, updates] of this.#byCount.entries()) {
      for (const update of updates.values()) {
        if (taken.length === limit) return taken;
        taken.push({ update, count });
      }
    }
    return taken;
  }

  #put(update: MemberUpdate, count: number): void {
    while (this.#byCount.length <= count) this.#byCount.push(new Map());
    this.#byCount[count]?.set(update.id, update);
    this.#countOf.set(update.id, count);
  }
}

function repetitionsIn(members: number): number {
  return RETRANSMIT_FACTOR * Math.ceil(Math.log2(members + 2));
}
