import { senderOf } from "@pi-controller/runtime";

interface Slot {
  /** As from `machineOf`, such as `ip4/192.168.1.7`. */
  readonly host: string;
  /** The hosts that one machine can pose as: its /64 for IPv6. */
  readonly sender: string;
  readonly evict: () => void;
}

/**
 * A limited number of slots for connections whose peer is not trusted yet. A newcomer always gets one, so
 * strangers cannot lock it out by keeping their connections open. A host at its limit loses its own oldest. When all
 * are taken, the sender with the most loses the oldest of its host with the most.
 */
export class HostSlots {
  readonly #limits: { readonly perHost: number; readonly inAll: number };
  /** Oldest first. */
  readonly #slots = new Set<Slot>();

  constructor(limits: { readonly perHost: number; readonly inAll: number }) {
    this.#limits = limits;
  }

  /** Whether the host can take a slot without losing another. */
  hasRoom(host: string): boolean {
    return this.#heldBy(host).length < this.#limits.perHost;
  }

  /**
   * @param evict closes the connection if it loses its slot
   * @returns a function that frees the slot
   */
  take(host: string, evict: () => void): () => void {
    const loser = this.#nextToEvict(host);
    if (loser !== undefined) this.#slots.delete(loser);
    const slot = { host, sender: senderOf(host.replace(/^ip[46]\//, "")), evict };
    this.#slots.add(slot);
    loser?.evict();
    return () => void this.#slots.delete(slot);
  }

  #heldBy(host: string): Slot[] {
    return [...this.#slots].filter((slot) => slot.host === host);
  }

  #nextToEvict(newcomer: string): Slot | undefined {
    if (!this.hasRoom(newcomer)) return this.#heldBy(newcomer)[0];
    if (this.#slots.size < this.#limits.inAll) return undefined;
    return largestGroup(largestGroup(this.#slots, "sender"), "host")[0];
  }
}

/** Of equal groups, the one with the oldest slot. */
function largestGroup(slots: Iterable<Slot>, key: "host" | "sender"): Slot[] {
  const groups = [...Map.groupBy(slots, (slot) => slot[key]).values()];
  return groups.sort((one, other) => other.length - one.length)[0] ?? [];
}
