import type { NodeId } from "@pi-controller/schema";

/** Keeps the order of the requests that wait for a path to a peer, so that an "on" does not arrive after a later "off". */
export class WaitingRequests {
  readonly #hasPath: (peer: NodeId) => boolean;
  /** Oldest first. */
  readonly #byPeer = new Map<NodeId, Set<() => void>>();

  constructor(hasPath: (peer: NodeId) => boolean) {
    this.#hasPath = hasPath;
  }

  has(peer: NodeId): boolean {
    return this.#byPeer.has(peer);
  }

  /**
   * Resolves once the request's own search has ended, or earlier if it is released.
   *
   * @throws the error of `search`
   */
  async wait(peer: NodeId, search: Promise<unknown>): Promise<void> {
    const { promise, reject, resolve } = Promise.withResolvers<void>();
    const waiting = this.#byPeer.get(peer) ?? new Set();
    this.#byPeer.set(peer, waiting.add(resolve));
    search.finally(() => this.release(peer)).then(() => resolve(), reject);
    try {
      await promise;
    } finally {
      waiting.delete(resolve);
      if (waiting.size === 0) this.#byPeer.delete(peer);
    }
  }

  /** Lets all requests to a peer go on, if there is a path to it now. */
  release(peer: NodeId): void {
    if (this.has(peer) && this.#hasPath(peer)) for (const resume of this.#byPeer.get(peer) ?? []) resume();
  }
}
