interface Slot {
  readonly host: string;
  readonly evict: () => void;
}

/**
 * A limited number of slots for connections whose peer is not trusted yet. A host that holds none always gets one, so
 * strangers cannot lock it out by keeping their connections open: when all are taken, the host with the most loses its oldest.
 */
export class HostSlots {
  readonly #limits: { readonly perHost: number; readonly inAll: number };
  /** Oldest first. */
  readonly #slots = new Set<Slot>();

  constructor(limits: { readonly perHost: number; readonly inAll: number }) {
    this.#limits = limits;
  }

  hasRoom(host: string): boolean {
    return [...this.#slots].filter((slot) => slot.host === host).length < this.#limits.perHost;
  }

  /**
   * @param evict closes the connection if it loses its slot
   * @returns a function that frees the slot; undefined if the host has reached its limit
   */
  take(host: string, evict: () => void): (() => void) | undefined {
    if (!this.hasRoom(host)) return undefined;
    if (this.#slots.size >= this.#limits.inAll) this.#evictOne();
    const slot = { host, evict };
    this.#slots.add(slot);
    return () => void this.#slots.delete(slot);
  }

  #evictOne(): void {
    const byHost = [...Map.groupBy(this.#slots, ({ host }) => host).values()];
    const oldest = byHost.sort((one, other) => other.length - one.length)[0]?.[0];
    if (oldest === undefined) return;
    this.#slots.delete(oldest);
    oldest.evict();
  }
}
