import { type Random, randomInteger, shuffle } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";

/**
 * Randomised round-robin: each member is probed once per round, reshuffled every round, which bounds the time
 * until it is probed (SWIM, section 4.3). Amortised O(1) per turn.
 */
export class ProbeOrder {
  #round: NodeId[] = [];
  #next = 0;
  readonly #random: Random;

  constructor(random: Random) {
    this.#random = random;
  }

  /** Inserts a new member at a random position in the rest of this round. */
  add(id: NodeId): void {
    const place = this.#next + randomInteger(this.#random, this.#round.length - this.#next + 1);
    const displaced = this.#round[place];
    this.#round.push(displaced ?? id);
    if (displaced !== undefined) this.#round[place] = id;
  }

  /**
   * @param all the members for a new round
   * @param eligible whether a member may be probed now; one that left during the round may not
   * @returns undefined if no member is eligible
   */
  take(all: () => Iterable<NodeId>, eligible: (id: NodeId) => boolean): NodeId | undefined {
    // The rest of this round, then at most one whole new one.
    for (let rounds = 0; rounds < 2; rounds++) {
      while (this.#next < this.#round.length) {
        const id = this.#round[this.#next++] as NodeId;
        if (eligible(id)) return id;
      }
      this.#round = shuffle(this.#random, [...all()]);
      this.#next = 0;
    }
    return undefined;
  }

  /** Picks up to `count` distinct random members, without using up their turns. */
  sample(count: number, eligible: (id: NodeId) => boolean): NodeId[] {
    const chosen = new Set<NodeId>();
    if (this.#round.length <= count * 4) {
      for (const id of shuffle(this.#random, this.#round)) {
        if (chosen.size < count && eligible(id)) chosen.add(id);
      }
      return [...chosen];
    }
    for (let tries = 0; tries < count * 4 && chosen.size < count; tries++) {
      const id = this.#round[randomInteger(this.#random, this.#round.length)] as NodeId;
      if (eligible(id)) chosen.add(id);
    }
    return [...chosen];
  }
}
