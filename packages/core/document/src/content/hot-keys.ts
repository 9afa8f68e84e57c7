import type { SharedDocument } from "./shared-document.ts";

/** A client id costs as much space as three tombstones, and slows every Yjs transaction a little. So most keys get none. */
const HOT_AFTER_STRUCTS = 16;
/** Part of the protocol: how many ids after its own a run may write under. */
export const MAX_HOT_KEYS = 1024;

/**
 * Gives each key that one run keeps rewriting a client id of its own, because Yjs merges tombstones only if they have the same key
 * and client, and consecutive clocks. Yjs breaks ties by client id, so ids that directly follow the run's id keep the winner.
 */
export class HotKeys {
  readonly #runClient: number;
  readonly #clients = new Map<string, number>();

  constructor(runClient: number) {
    this.#runClient = runClient;
  }

  /** The client id for the next write of a key. */
  clientFor(document: SharedDocument, collection: string, id: string): number {
    const key = JSON.stringify([collection, id]);
    if (!this.#clients.has(key) && this.#clients.size < MAX_HOT_KEYS) {
      const authors = document.lastAuthors(collection, id, HOT_AFTER_STRUCTS);
      const isHot = authors.filter((author) => author === this.#runClient).length === HOT_AFTER_STRUCTS;
      if (isHot) this.#clients.set(key, this.#runClient + this.#clients.size + 1);
    }
    return this.#clients.get(key) ?? this.#runClient;
  }
}

/** Whether a client id is that of a run, or of one of the run's hot keys. */
export function belongsToRun(client: number, runClient: number): boolean {
  return client >= runClient && client - runClient <= MAX_HOT_KEYS;
}
