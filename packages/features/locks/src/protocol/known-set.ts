import type { Collection } from "@pi-controller/document";
import { Emitter, type Logger, type Unsubscribe } from "@pi-controller/runtime";
import type { ForeignLeases } from "./foreign-leases.ts";
import { areRivals } from "./lineage.ts";
import { isNewer, type SetId, type VoterSet } from "./voter-set.ts";

interface KnownSetComponents {
  readonly sets: Collection<VoterSet>;
  readonly logger: Logger;
  readonly foreign: ForeignLeases;
}

/** The newest set of voters that this peer has heard of. Only sets that have been decided get here. */
export class KnownSet {
  readonly #components: KnownSetComponents;
  readonly #changes: Emitter<void>;
  #current: VoterSet | undefined;

  constructor(components: KnownSetComponents) {
    this.#components = components;
    this.#changes = new Emitter((error) => components.logger.error({ error }, "A listener failed"));
  }

  get current(): VoterSet | undefined {
    return this.#current;
  }

  learn(set: VoterSet | undefined): void {
    const current = this.#current;
    const isNews = isNewer(set, current);
    if (set !== undefined && current !== undefined && areRivals(set, current))
      this.#components.foreign.noteRival(isNews ? current : set);
    if (!isNews) return;
    this.#current = set;
    this.#changes.emit();
  }

  observe(listener: () => void): Unsubscribe {
    return this.#changes.on(listener);
  }

  /** Learns the sets in the mesh document, now and whenever it changes. */
  follow(): Unsubscribe {
    const { sets } = this.#components;
    const read = () => {
      for (const set of sets.all()) this.learn(set);
    };
    read();
    return sets.observe(read);
  }

  /** Writes the current set into the mesh document unless it is there, and removes older ones. Never rejects. */
  async publish(): Promise<void> {
    const { foreign, logger, sets } = this.#components;
    const set = this.#current;
    if (set === undefined) return;
    try {
      if (sets.get(keyOf(set)) === undefined) await sets.put(keyOf(set), set);
      // A rival's record makes a peer wait even if it restarts meanwhile.
      if (foreign.remainingMs > 0) return;
      for (const other of sets.all()) if (isNewer(set, other)) await sets.delete(keyOf(other));
    } catch (error) {
      logger.warn({ error }, "Could not publish the lock voters");
    }
  }
}

function keyOf({ epoch, lineage }: SetId): string {
  return `${lineage}/${epoch}`;
}
