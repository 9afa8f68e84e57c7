interface Message {
  readonly kind: string;
  readonly time?: string | undefined;
  readonly event?: { readonly id: string };
  readonly transient?: boolean | undefined;
}

/** More than a node replays. */
const MAX_IDS = 2_000;

/**
 * Lets a stream of events go on at another node. Each node logs events in its own order, so no position fits them all. The new
 * node replays its recent events instead, and those that were delivered before are recognized by their ids.
 */
export class EventReplay {
  /** For the query: when the stream began, by its first node's clock. */
  since: string | undefined;
  readonly #ids = new Set<string>();

  /** Call it with every message. @returns whether it has an event that was delivered before */
  isRepeat({ event, kind, time, transient }: Message): boolean {
    if (kind === "hello") this.since ??= time;
    // Transient events are never replayed, and would push out the ids of those that are.
    if (event === undefined || transient === true) return false;
    if (this.#ids.has(event.id)) return true;
    this.#ids.add(event.id);
    if (this.#ids.size > MAX_IDS) this.#ids.delete(this.#ids.values().next().value as string);
    return false;
  }
}
