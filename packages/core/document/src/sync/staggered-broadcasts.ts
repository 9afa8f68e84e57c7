import { FULL_MESH_SIZE } from "@pi-controller/mesh";
import { type Clock, type Random, SingleTimer } from "@pi-controller/runtime";
import * as Y from "yjs";
import type { Broadcast } from "./broadcaster.ts";

/** Each peer then receives about two updates a second, whatever the size of the mesh. */
const SPREAD_PER_NODE_MS = 500;

/**
 * Broadcasts of this node's document, which can be held back for a random time. If every node of a large mesh broadcast at
 * the same moment, each would be busy for seconds with the updates of all others.
 */
export class StaggeredBroadcasts {
  readonly #broadcast: Broadcast;
  readonly #random: Random;
  readonly #timer: SingleTimer;
  #held: { readonly guid: string; readonly updates: Uint8Array[] } | undefined;

  constructor(components: { readonly clock: Clock; readonly random: Random }, broadcast: Broadcast) {
    this.#broadcast = broadcast;
    this.#random = components.random;
    this.#timer = new SingleTimer(components.clock, () => this.#release());
  }

  /** Holds back the coming updates, unless the mesh is small. A further call does not extend the wait. */
  hold(nodeCount: number): void {
    if (nodeCount > FULL_MESH_SIZE) this.#timer.ensure(nodeCount * SPREAD_PER_NODE_MS * this.#random.next());
  }

  readonly send: Broadcast = (header, update) => {
    if (header.kind !== "node" || !this.#timer.isSet) this.#broadcast(header, update);
    else if (this.#held?.guid === header.guid) this.#held.updates.push(update);
    // A generation begins with the whole document, so it replaces the updates of the one before.
    else this.#held = { guid: header.guid, updates: [update] };
  };

  /** Other peers fetch whatever was still held. */
  stop(): void {
    this.#timer.cancel();
  }

  #release(): void {
    const held = this.#held;
    this.#held = undefined;
    if (held !== undefined) this.#broadcast({ kind: "node", guid: held.guid }, Y.mergeUpdates(held.updates));
  }
}
